package io.tributary.common.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProxiesTest {
  @ParameterizedTest
  @CsvSource({
    "HTTPS_PROXY, '', true",
    "all_proxy, '', true",
    "HTTP_PROXY, '', false",
    "HTTPS_PROXY, *, false",
    "HTTPS_PROXY, 'a, .invalid', false",
    "HTTPS_PROXY, hub.invalid:443, false",
    "HTTPS_PROXY, ub.invalid, true"
  })
  void theSchemeAndTheExemptionsChooseTheProxy(String variable, String exempt, boolean used)
      throws IOException {
    Proxies proxies = new Proxies(Map.of(variable, "proxy.invalid:3128", "NO_PROXY", exempt));
    assertThat(proxies.proxyFor(URI.create("https://hub.invalid/x")).isPresent()).isEqualTo(used);
  }

  @Test
  void anUnusableProxyIsNeitherBypassedNorQuoted() {
    Proxies proxies = new Proxies(Map.of("ALL_PROXY", "socks5://me:secret@proxy.invalid"));
    assertThatThrownBy(() -> proxies.proxyFor(URI.create("https://hub.invalid")))
        .hasMessageContaining("ALL_PROXY")
        .hasMessageNotContaining("secret");
  }
}
