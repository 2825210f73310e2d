package io.tributary.training.hub;

import io.tributary.common.config.OneLine;
import io.tributary.common.store.Json;
import io.tributary.common.time.Durations;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** One model on the hub: the requests of a fetch, and what their responses mean. */
final class Repository {
  private static final int MOST_ATTEMPTS = 3;
  private static final int MOST_INFO_BYTES = 8 << 20;

  private final String name;
  private final HubSettings settings;
  private final URI endpoint;
  private final Optional<String> token;
  private final Web web;
  private final Backoff backoff;
  private boolean answered;

  Repository(String name, HubSettings settings, Web web, Backoff backoff) {
    this.name = name;
    this.settings = settings;
    this.endpoint = settings.endpoint();
    this.token = settings.token();
    this.web = web;
    this.backoff = backoff;
  }

  /** Asks for a file's commit, hash and size; empty if there is no such file. */
  Optional<RemoteFile> describe(String revision, String file) throws HubException {
    Facts facts = new Facts();
    try (Response response = request(Web.Method.HEAD, address(revision, file), 0, facts::gather)) {
      if (response.status() == 404 && Set.of("", "EntryNotFound").contains(errorCode(response))) {
        return Optional.empty();
      }
      if (response.status() != 200 && !response.redirects()) {
        throw refusal(response, revision);
      }
      String hash =
          facts
              .tag
              .map(tag -> tag.replaceAll("^W/|\"", ""))
              .filter(RemoteFile::isHash)
              .orElseThrow(() -> noHub("hash of " + file));
      String commit = RemoteFile.isCommit(revision) ? revision : facts.commit.orElse(null);
      return Optional.of(
          new RemoteFile(
              file,
              commit != null ? commit : commitOf(revision),
              hash,
              facts.size.orElse(RemoteFile.UNKNOWN_SIZE)));
    } catch (IOException e) {
      throw HubException.unavailable(
          "%s cannot be reached (%s). Check the network, HTTPS_PROXY and HF_ENDPOINT"
              .formatted(endpoint, OneLine.of(e)));
    }
  }

  /**
   * Asks for a file's content. Each call begins at the hub, and so gets a fresh signed address.
   *
   * @return 206 with the bytes from {@code offset}, or 200 with all
   * @throws IOException if another attempt may succeed
   */
  Response open(RemoteFile file, long offset) throws IOException, HubException {
    Response response =
        request(Web.Method.GET, address(file.commit(), file.name()), offset, hop -> false);
    int status = response.status();
    if (status == 200
        || (status == 206
            && response.header("Content-Range").orElse("").startsWith("bytes " + offset + "-"))) {
      return response;
    }
    try (response) {
      if (offset > 0 && (status == 206 || status == 416)) {
        return open(file, 0);
      }
      if (status == 429 || !errorCode(response).isEmpty()) {
        throw refusal(response, file.commit());
      }
      throw new IOException(response.address().getHost() + " answers with HTTP " + status);
    }
  }

  /** For a mirror that does not name the commit in a header. */
  private String commitOf(String revision) throws IOException, HubException {
    URI info = URI.create(endpoint + "/api/models/" + name + "/revision/" + encoded(revision));
    try (Response response = request(Web.Method.GET, info, 0, hop -> false)) {
      String commit =
          response.status() != 200
              ? ""
              : Json.MAPPER
                  .readTree(response.body().readNBytes(MOST_INFO_BYTES))
                  .path("sha")
                  .asText();
      if (!RemoteFile.isCommit(commit)) {
        throw noHub("commit of " + revision);
      }
      return commit;
    }
  }

  private Response request(Web.Method method, URI address, long offset, Predicate<Response> enough)
      throws IOException {
    for (int failures = 0; ; ) {
      Duration deadline = answered ? settings.silence() : settings.firstAnswer();
      Response response =
          web.follow(method, address, hop -> headers(hop, offset), enough, deadline);
      answered = true;
      boolean again =
          response.status() == 429
              ? backoff.await(Backoff.asked(response))
              : response.status() >= 500
                  && ++failures < MOST_ATTEMPTS
                  && backoff.await(Duration.ofSeconds(failures));
      if (!again) {
        return response;
      }
      response.close();
    }
  }

  private Map<String, String> headers(URI address, long offset) {
    Map<String, String> headers = new HashMap<>();
    if (Web.sameOrigin(address, endpoint)) {
      token.ifPresent(secret -> headers.put("Authorization", "Bearer " + secret));
    }
    if (offset > 0) {
      headers.put("Range", "bytes=" + offset + "-");
    }
    return headers;
  }

  private URI address(String revision, String file) {
    return URI.create(endpoint + "/" + name + "/resolve/" + encoded(revision) + "/" + file);
  }

  private static String encoded(String revision) {
    return URLEncoder.encode(revision, StandardCharsets.UTF_8);
  }

  private static String errorCode(Response response) {
    return response.header("X-Error-Code").orElse("");
  }

  private HubException refusal(Response response, String revision) {
    String page = endpoint + "/" + name;
    String access =
        token.isPresent()
            ? "check that your token (HF_TOKEN) is valid and may read it"
            : "set HF_TOKEN to your access token";
    int status = response.status();
    return switch (errorCode(response)) {
      case "RevisionNotFound" ->
          HubException.invalid(
              "it has no revision %s. Name a branch, tag or commit of %s"
                  .formatted(revision, page));
      case "GatedRepo" ->
          HubException.unavailable(
              "it is gated. Accept its terms at %s, and %s".formatted(page, access));
      default ->
          HubException.unavailable(
              switch (status) {
                case 401, 403, 404 ->
                    ("%s has no such model, or does not give it to you (HTTP %d). Check the name;"
                            + " if the model is private, %s")
                        .formatted(endpoint, status, access);
                case 407 ->
                    "the proxy wants a valid login. Write it as http://USER:PASSWORD@HOST:PORT";
                case 429 ->
                    "%s throttles these requests. Try again in %s"
                        .formatted(endpoint, Durations.of(Backoff.asked(response)));
                default -> "%s answers with HTTP %d. Try again later".formatted(endpoint, status);
              });
    };
  }

  private HubException noHub(String missing) {
    return HubException.unavailable(
        "%s gives no %s. Check that HF_ENDPOINT names a hub or its mirror"
            .formatted(endpoint, missing));
  }

  /** What the responses on the way to a file say of it; the first to say a thing is right. */
  private final class Facts {
    private Optional<String> commit = Optional.empty();
    private Optional<String> tag = Optional.empty();
    private Optional<Long> size = Optional.empty();

    /** Returns whether enough is known. */
    boolean gather(Response hop) {
      commit = commit.or(() -> hop.header("X-Repo-Commit").filter(RemoteFile::isCommit));
      tag = tag.or(() -> hop.header("X-Linked-ETag"));
      size = size.or(() -> hop.number("X-Linked-Size"));
      if (hop.status() == 200) {
        size = size.or(() -> hop.number("Content-Length"));
        // A CDN's tag looks like a SHA-256 but is not the file's.
        if (Web.sameOrigin(hop.address(), endpoint) || hop.header("X-Repo-Commit").isPresent()) {
          tag = tag.or(() -> hop.header("ETag"));
        }
      }
      return tag.isPresent() && size.isPresent();
    }
  }
}
