package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.agent.ClientHost;
import io.tributary.common.job.JobSpec;
import io.tributary.common.page.PageServer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@NullMarked
@Timeout(60)
class MisspeltClassesTest extends ExampleFederation {
  @Test
  void theSitesPageNamesItsLabelsWhileAPrivateJobHasCostNothing() throws Exception {
    federate("patients");
    change("job.yaml", "healthy, ill", "healthy, il");
    change(
        "job.yaml",
        "rounds: 15",
        "rounds: 5\nprivacy: {protect: record, epsilon: 3, delta: 1.0e-5}");
    change("north.yaml", "7443", Integer.toString(coordinator.port()));
    ClientHost site = ClientHost.open(List.of(directory.resolve("north.yaml")), false);
    open.push(site);
    new Thread(site::run).start();
    var unusedWaitsForSouth = coordinator.run(JobSpec.read(directory.resolve("job.yaml")));

    Path home = directory.resolve("north-home");
    HttpRequest events =
        HttpRequest.newBuilder(URI.create(PageServer.address(home) + "v1/events"))
            .header("Authorization", "Bearer " + Files.readString(home.resolve("view-token")))
            .build();
    try (HttpClient http = HttpClient.newHttpClient();
        Stream<String> pages = http.send(events, HttpResponse.BodyHandlers.ofLines()).body()) {
      assertThat(pages.filter(page -> page.contains("Labels that a private job lacks")).findFirst())
          .get()
          .asString()
          .contains("ill=");
    }
    assertThat(home.resolve("privacy/spend")).isEmptyFile();
  }
}
