package io.tributary.common.signon;

import com.nimbusds.oauth2.sdk.http.HTTPRequest;
import com.nimbusds.oauth2.sdk.http.HTTPResponse;
import io.tributary.common.config.OneLine;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.system.Proxies;
import io.tributary.common.system.TrustedRoots;
import io.tributary.common.time.Durations;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Sends Nimbus's requests, with bounds on time and size that its own sender lacks. It follows no
 * redirect, which could carry the client's secret elsewhere.
 */
@SuppressWarnings("deprecation") // Spring Security 6 brings a Nimbus without the newer names.
final class ProviderHttp {
  static final int MAX_BYTES = 512 << 10;

  private final Proxies proxies;
  private final @Nullable SSLSocketFactory tls;
  private final Duration limit;

  /**
   * Makes no connection yet.
   *
   * @param roots the only ones to trust; empty for Java's
   * @param limit of one request
   */
  ProviderHttp(Proxies proxies, List<X509Certificate> roots, Duration limit) {
    this.proxies = proxies;
    this.tls = roots.isEmpty() ? null : TrustedRoots.socketFactory(roots);
    this.limit = limit;
  }

  /** The answer, whatever its status. A failure's message is for people. */
  HTTPResponse send(HTTPRequest request) throws IOException {
    HttpURLConnection connection = proxies.connection(request.getURI());
    if (tls != null && connection instanceof HttpsURLConnection secure) {
      secure.setSSLSocketFactory(tls);
    }
    connection.setRequestMethod(request.getMethod().name());
    connection.setInstanceFollowRedirects(false);
    connection.setConnectTimeout((int) limit.toMillis());
    connection.setReadTimeout((int) limit.toMillis());
    connection.setRequestProperty("Accept", "application/json");
    connection.setRequestProperty("Connection", "close");
    request.getHeaderMap().forEach((name, all) -> connection.setRequestProperty(name, all.get(0)));

    // A socket's timeout begins anew with each byte, so it does not end an answer that drips. Even
    // disconnecting can wait for such an answer, so only other threads touch the connection.
    CompletableFuture<HTTPResponse> answer =
        new CompletableFuture<HTTPResponse>().orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS);
    Daemons.start(
        "sign-on-request",
        () -> {
          try {
            HTTPResponse response =
                exchange(
                    connection,
                    request.getMethod() == HTTPRequest.Method.POST ? request.getQuery() : null,
                    answer);
            connection.disconnect();
            answer.complete(response);
          } catch (IOException | RuntimeException e) { // a connection that is cut may throw either
            answer.completeExceptionally(e);
          }
        });
    try {
      return answer.join();
    } catch (CompletionException e) {
      Daemons.start("sign-on-cut", connection::disconnect);
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      throw new IOException(explain(cause), cause);
    }
  }

  private static HTTPResponse exchange(
      HttpURLConnection connection, @Nullable String body, CompletableFuture<?> answer)
      throws IOException {
    if (body != null) {
      connection.setDoOutput(true);
      try (OutputStream out = connection.getOutputStream()) {
        out.write(body.getBytes(StandardCharsets.UTF_8));
      }
    }
    HTTPResponse response = new HTTPResponse(connection.getResponseCode());
    response.setHeader("Content-Type", connection.getContentType());
    InputStream in =
        response.getStatusCode() < HttpURLConnection.HTTP_BAD_REQUEST
            ? connection.getInputStream()
            : connection.getErrorStream();
    ByteArrayOutputStream received = new ByteArrayOutputStream();
    byte[] piece = new byte[8 << 10];
    for (int length = 0; in != null && length >= 0; length = in.read(piece)) {
      received.write(piece, 0, length);
      if (answer.isDone()) {
        throw new SocketTimeoutException();
      }
      if (received.size() > MAX_BYTES) {
        throw new IOException("its answer has more than " + MAX_BYTES + " bytes");
      }
    }
    response.setContent(received.toString(StandardCharsets.UTF_8));
    return response;
  }

  private String explain(Throwable failure) {
    if (failure instanceof SocketTimeoutException || failure instanceof TimeoutException) {
      return tooSlow();
    }
    if (failure instanceof UnknownHostException) {
      return "unknown host " + OneLine.of(failure);
    }
    return failure instanceof SSLHandshakeException
        ? "TLS failed, perhaps because admin.sign-on.ca lacks its root: " + innermost(failure)
        : OneLine.of(failure);
  }

  /** The outer messages only add the names of Java's classes. */
  private static String innermost(Throwable failure) {
    return failure.getCause() == null ? OneLine.of(failure) : innermost(failure.getCause());
  }

  private String tooSlow() {
    return "no answer within " + Durations.of(limit);
  }
}
