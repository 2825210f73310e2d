package io.tributary.common.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.access.Accounts;
import io.tributary.common.access.Passes;
import io.tributary.common.access.Role;
import io.tributary.common.access.Visitor;
import io.tributary.common.audit.Audit;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class DownloadsTest {
  @TempDir Path home;
  private final HttpClient http = HttpClient.newHttpClient();
  private final byte[] bytes = new byte[3 << 20];
  private volatile Download.Content content = out -> out.write(bytes);
  private PageServer server;
  private String pass = "none";

  private record Offering(Audit audit, List<Route> routes) implements PageServer.Subject {
    @Override
    public Sheet sheet(String job) {
      return new Sheet(List.of());
    }

    @Override
    public void measure(Metrics into, boolean siteNames) {}

    @Override
    public boolean isReady() {
      return true;
    }
  }

  @BeforeEach
  void start() throws Exception {
    new Random(1).nextBytes(bytes);
    Route file =
        Route.download(
            "/v1/file",
            call -> new Download("a\"\r\n.zip", "application/zip", -1, content),
            Role.OPERATOR);
    server =
        PageServer.start(
            home,
            0,
            Optional.empty(),
            new Offering(new Audit(home, null, null, Clock.systemUTC()), List.of(file)));
    pass =
        post(
                "v1/pass",
                Passes.code(
                    home,
                    new Accounts(home)
                        .admit("ada", new Visitor("operator ada", Role.OPERATOR, null, null), "")))
            .asText();
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private HttpRequest.Builder to(String path) {
    return HttpRequest.newBuilder(URI.create(PageServer.address(home) + path));
  }

  private JsonNode post(String path, String body) throws Exception {
    return Json.MAPPER.readTree(
        http.send(
                to(path)
                    .header("Authorization", "Bearer " + pass)
                    .POST(HttpRequest.BodyPublishers.ofString(body))
                    .build(),
                HttpResponse.BodyHandlers.ofString())
            .body());
  }

  private String ticket() throws Exception {
    return post("v1/tickets", "/v1/file").asText();
  }

  private HttpResponse<byte[]> get(String path) throws Exception {
    return http.send(to(path).build(), HttpResponse.BodyHandlers.ofByteArray());
  }

  @Test
  void aTicketFetchesItsFileOnceAndTheAuditHasNoSecret() throws Exception {
    String ticket = ticket();
    HttpResponse<byte[]> got = get(ticket);
    assertThat(got.body()).isEqualTo(bytes);
    assertThat(got.headers().firstValue("Content-Disposition"))
        .contains("attachment; filename=\"a___.zip\"");
    assertThat(get(ticket).statusCode()).isEqualTo(401);
    assertThat(home.resolve("audit/000001.jsonl"))
        .content()
        .containsOnlyOnce("operator ada\",\"did\":\"downloaded")
        .doesNotContain(pass, ticket.replaceFirst(".*=", ""));
  }

  @Test
  void aTicketNeedsTheRoleAndEndsWithItsPass() throws Exception {
    String ticket = ticket();
    post("v1/sign-out", "");
    assertThat(get(ticket).statusCode()).isEqualTo(401);
    pass = Files.readString(home.resolve("view-token"));
    assertThat(post("v1/tickets", "/v1/file").path("error").asText()).contains("viewer may not");
  }

  @Test
  @Tag("slow")
  void aRevocationCutsADownloadOffSoThatItDoesNotLookWhole() throws Exception {
    content =
        out -> {
          try (out) {
            out.write(bytes);
            new Accounts(home).remove("ada");
            out.write(bytes);
          }
        };
    String ticket = ticket();
    assertThatThrownBy(() -> get(ticket)).isInstanceOf(IOException.class);
    assertThat(home.resolve("audit/000001.jsonl")).content().contains("download-failed");
  }

  @Test
  void nothingLeavesWithoutItsLineInTheAudit() throws Exception {
    Files.delete(home.resolve("audit/lock"));
    Files.createDirectory(home.resolve("audit/lock"));
    assertThat(get(ticket()).body())
        .asString(StandardCharsets.UTF_8)
        .contains("the audit cannot be written");
  }
}
