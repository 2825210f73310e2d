package io.tributary.training.hub;

import io.tributary.common.system.HttpAddresses;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.Optional;
import java.util.Set;

/** An HTTP response whose headers have come and whose body has not been read. */
record Response(URI address, int status, HttpURLConnection connection) implements AutoCloseable {
  Optional<String> header(String name) {
    return Optional.ofNullable(connection.getHeaderField(name)).map(String::strip);
  }

  Optional<Long> number(String name) {
    return header(name).filter(text -> text.matches("\\d{1,18}")).map(Long::valueOf);
  }

  InputStream body() throws IOException {
    return connection.getInputStream();
  }

  boolean redirects() {
    return Set.of(301, 302, 303, 307, 308).contains(status);
  }

  /** Where a redirect leads. Its escapes stay as they are: a signature may cover them. */
  URI location() throws IOException {
    Optional<URI> next;
    try {
      next =
          header("Location").flatMap(text -> HttpAddresses.parse(address.resolve(text).toString()));
    } catch (IllegalArgumentException malformed) {
      next = Optional.empty();
    }
    if (next.isEmpty()) {
      throw new IOException("a redirect leads to no HTTP address");
    }
    if (address.getScheme().equals("https") && !next.get().getScheme().equals("https")) {
      throw new IOException("a redirect leads from HTTPS to plain HTTP");
    }
    return next.get();
  }

  @Override
  public void close() {
    connection.disconnect();
  }
}
