package io.tributary.common.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.job.JobSpec;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RouteTest {
  @Test
  void theFileWinsOverTheEnvironmentWhichSparesLoopbackAndNoProxy() {
    Map<String, String> environment =
        Map.of("https_proxy", "p:1", "NO_PROXY", "a.org, .example.org");
    assertThat(Route.to("data.org").through(null, environment))
        .hasToString("data.org:7443 through p:1");
    assertThat(Route.to("a.org").through("q:2", environment).proxy()).isEqualTo("q:2");
    assertThat(Route.to("b.org").through("none", environment).proxy()).isNull();
    assertThat(Stream.of("a.org", "fed.example.org:1", "[::1]", "127.0.0.1"))
        .allMatch(host -> Route.to(host).through(null, environment).proxy() == null);
  }

  @Test
  void aPasswordReachesTheProxyAndNoMessage() {
    Route route = new Route("a", 1, "http://me:p@ss%2F+%@127.0.0.1:3128/");
    assertThat(route.tunnel().password()).isEqualTo("p@ss/+%");
    assertThat(route).hasToString("a:1 through http://me:***@127.0.0.1:3128/");
    assertThatThrownBy(() -> new Route("a", 1, "socks5://me:secret@p:1"))
        .hasMessageNotContaining("secret");
    assertThatThrownBy(() -> JobSpec.fromYaml("proxy: \"http://me:secret@p:1"))
        .hasMessageNotContaining("secret")
        .hasMessageContaining("me:******@");
  }
}
