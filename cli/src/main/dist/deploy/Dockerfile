# In the unpacked archive for linux-x86_64:  docker build -f deploy/Dockerfile -t tributary:0.6.0 .
# The project builds and publishes no image: this file has never been run.
# A site whose file has no policy.require takes it from -e TRIBUTARY_REQUIRE=..., or else requires differential privacy.
FROM debian:12-slim
RUN useradd --uid 10001 --create-home --home-dir /var/lib/tributary tributary
# By name: keys that lie in this directory must not get into an image.
COPY bin /opt/tributary/bin
COPY lib /opt/tributary/lib
COPY runtime /opt/tributary/runtime
ENV PATH=/opt/tributary/bin:$PATH LANG=C.UTF-8
USER 10001
WORKDIR /var/lib/tributary
VOLUME /var/lib/tributary
EXPOSE 7443
ENTRYPOINT ["tributary"]
CMD ["--help"]
