package io.tributary.cli.serve;

import io.netty.handler.ssl.SslContext;
import io.tributary.cli.Verb;
import io.tributary.cli.model.ModelCaveats;
import io.tributary.cli.model.ModelHome;
import io.tributary.cli.model.ModelPath;
import io.tributary.cli.options.Int8Option;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.predict.AskedModel;
import io.tributary.common.config.OneLine;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.usage.Require;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tributary serve}: answers requests with a model until the process is stopped. */
@Command(
    name = "serve",
    description = {
      "Serve a model over HTTP, with OpenAI's API for a language model.",
      "Every model has /predict, /health and /metrics, and a page at / to try it. Ctrl-C or SIGTERM lets the running answers end."
    },
    footer = {
      "",
      "If TRIBUTARY_API_KEY is set, requests must send it as their bearer token.",
      "Any address but loopback needs that key, and a certificate or --no-tls.",
      "",
      "Examples:",
      "  tributary serve --model run",
      "  tributary serve --model HuggingFaceTB/SmolLM2-135M-Instruct --port 8080",
      "  tributary serve --model run --host 0.0.0.0 --certificate a.pem --key a-key.pem"
    })
final class ServeCommand extends Verb {
  private static final String KEY_VARIABLE = "TRIBUTARY_API_KEY";
  private static final int MIN_KEY_LENGTH = 16;

  @Option(
      names = "--model",
      converter = ModelPath.class,
      paramLabel = "DIR",
      required = true,
      description = ModelPath.HELP + " Or a Hugging Face model, by its name or directory.")
  private Path model = Path.of("");

  @Option(
      names = "--host",
      paramLabel = "HOST",
      description = "The address to listen on. Default: ${DEFAULT-VALUE}, for this machine alone.")
  private String host = "127.0.0.1";

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description = "0 takes a free one. Default: ${DEFAULT-VALUE}.")
  private int port = 8000;

  @Option(
      names = "--certificate",
      paramLabel = "FILE",
      description = "Serve HTTPS with this PEM certificate, which its intermediates follow.")
  private @Nullable Path certificate;

  @Option(
      names = "--key",
      paramLabel = "FILE",
      description = "The certificate's private key, as PEM.")
  private @Nullable Path key;

  @Option(
      names = "--no-tls",
      description = "Serve other machines without encryption, as behind a proxy that adds it.")
  private boolean noTls;

  @Mixin private Int8Option int8 = new Int8Option();

  @Override
  public Integer call() throws InterruptedException {
    Access access = access();
    AskedModel asked = int8.appliedTo(AskedModel.at(model));
    ModelHome.warnIfUnfinished(model, asked.description(), err());
    ModelCaveats.print(asked, err());
    LiveLine.show("loading the model");
    ModelServer server = new ModelServer(asked, access);
    LiveLine.finish();
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {
                  err().println("Stopping when the running answers have ended.");
                  server.close();
                },
                "serve-shutdown"));
    out().println("Serving " + OneLine.of(server.name()) + ". Try it at " + server.url() + "/");
    out().println(server.usage());
    out().flush();
    new CountDownLatch(1).await(); // only a signal ends the process
    return 0;
  }

  private Access access() {
    Require.range("--port", port, 0, 65_535);
    InetSocketAddress address = new InetSocketAddress(host, port);
    Require.that(
        !address.isUnresolved(),
        "--host is " + OneLine.of(host) + ", which has no address: name one of this machine");
    String apiKey = System.getenv(KEY_VARIABLE);
    Require.that(
        apiKey == null || apiKey.matches("[!-~]{" + MIN_KEY_LENGTH + ",}"),
        "%s must have at least %d characters of ASCII, and no space: take the output of `openssl rand -hex 16`"
            .formatted(KEY_VARIABLE, MIN_KEY_LENGTH));
    Require.that(
        (certificate == null) == (key == null), "--certificate and --key go together: give both");
    Require.that(
        certificate == null || !noTls, "--certificate does not go with --no-tls: leave one out");
    if (!address.getAddress().isLoopbackAddress()) {
      Require.that(
          apiKey != null,
          "other machines can reach %s: set %s to a secret of at least %d characters that they must send%s"
              .formatted(
                  host,
                  KEY_VARIABLE,
                  MIN_KEY_LENGTH,
                  certificate != null || noTls
                      ? ""
                      : ", and give --certificate and --key, or decline TLS by --no-tls"));
      Require.that(
          certificate != null || noTls,
          "other machines can reach %s: give --certificate and --key, or decline TLS by --no-tls"
              .formatted(host));
    }
    return new Access(
        address, certificate == null || key == null ? null : tls(certificate, key), apiKey);
  }

  private static SslContext tls(Path certificateFile, Path keyFile) {
    List<X509Certificate> chain = PemFiles.certificates(certificateFile);
    PublicKey certified = chain.get(0).getPublicKey();
    PrivateKey secret = PemFiles.privateKey(keyFile, certified.getAlgorithm());
    Require.that(
        TlsMaterial.belongTogether(secret, certified),
        keyFile + " is not the key of " + certificateFile + ": check --key");
    return TlsContexts.forBrowsers(chain, secret, false);
  }
}
