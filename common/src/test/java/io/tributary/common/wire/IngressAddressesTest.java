package io.tributary.common.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.CharRange;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

/** The URL of an ingress, the addresses of its proxies, and those of its callers. */
class IngressAddressesTest {
  private static Optional<InetAddress> caller(String header, String... proxies) {
    return ForwardedAddress.in(
            new DefaultHttpHeaders().add("x-forwarded-for", header),
            new TrustedProxies(List.of(proxies)))
        .map(address -> address.ip);
  }

  private static InetAddress ip(int bits) throws UnknownHostException {
    return InetAddress.getByAddress(ByteBuffer.allocate(Integer.BYTES).putInt(bits).array());
  }

  @Property(seed = "1", tries = 100)
  void nothingThatACallerWritesChangesItsAddress(
      @ForAll @CharRange(from = '!', to = '~') String forged, @ForAll int bits)
      throws UnknownHostException {
    String real = ip(bits).getHostAddress();
    for (String added : List.of(real, real + ":4711", "::ffff:" + real)) {
      assertThat(caller(forged + ", " + added))
          .contains(ip(bits))
          .containsInstanceOf(Inet4Address.class);
    }
  }

  @Test
  void aLastEntryThatIsNoAddressNamesNobody() {
    assertThat(caller("[2001:db8::1]:443")).isEqualTo(caller("2001:db8::1")).isPresent();
    assertThat(
            List.of(
                "",
                "192.0.2.1,",
                "localhost",
                "192.0.2.256",
                "192.0.2.1 192.0.2.2",
                "[",
                "[]:1",
                "unix:"))
        .allMatch(header -> caller(header).isEmpty());
  }

  @Property(seed = "1", tries = 100)
  void aRangeIncludesTheAddressesWithItsPrefix(
      @ForAll int network,
      @ForAll @IntRange(min = 1, max = 32) int prefix,
      @ForAll @IntRange(max = 31) int flipped)
      throws UnknownHostException {
    TrustedProxies proxies =
        new TrustedProxies(List.of("::/1", ip(network).getHostAddress() + "/" + prefix));
    assertThat(proxies.include(new InetSocketAddress(ip(network ^ (1 << flipped)), 1)))
        .isEqualTo(flipped < 32 - prefix);
  }

  @Test
  void aProxyIsNeitherANameNorEveryAddress() {
    for (String entry : List.of("localhost", "0.0.0.0/0", "::/0", "10.0.0.0/33", "10.0.0", "")) {
      assertThatThrownBy(() -> new TrustedProxies(List.of(entry)))
          .hasMessageStartingWith("ingress.proxies has");
    }
  }

  @Test
  void aUrlKeepsItsPathAndTakesTheOutgoingProxy() {
    assertThat(
            Route.to("HTTPS://fed.example.org:443/a/b/")
                .through(null, Map.of("HTTPS_PROXY", "p:1")))
        .isEqualTo(new Route("fed.example.org", 443, "p:1", "/a/b/", null))
        .hasToString("https://fed.example.org/a/b/ through p:1");
    assertThat(Route.to("https://[::1]:8443").address()).isEqualTo("https://[::1]:8443/");
  }

  @Test
  void anyOtherUrlIsRefusedWithoutItsPassword() {
    for (String url :
        List.of(
            "http://a/b",
            "wss://a",
            "https://",
            "https://a/b?c",
            "https://a/b+c",
            "https://a/b c",
            "https://me:secret@a/")) {
      assertThatThrownBy(() -> Route.to(url))
          .hasMessageContaining("must be https://HOST[:PORT][/PATH]")
          .hasMessageNotContaining("secret");
    }
    assertThatThrownBy(() -> Route.to("a:7443").trusting(Path.of("ca.pem")))
        .hasMessageContaining("--https-ca is for an https:// address");
  }

  @Property(seed = "1", tries = 100)
  void theCallerStandsBeforeTheChainOfTrustedProxies(
      @ForAll @CharRange(from = '!', to = '~') String forged) {
    assertThat(
            caller(
                forged + ", 198.51.100.2, 192.0.2.7,198.51.100.1, [2001:db8::1]:80",
                "198.51.100.0/24",
                "2001:db8::1"))
        .isEqualTo(caller("192.0.2.7"));
    assertThat(caller(forged + ", unknown, 198.51.100.1", "198.51.100.0/24"))
        .isEqualTo(caller("198.51.100.1"));
  }
}
