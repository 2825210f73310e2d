package io.tributary.common.system;

import static org.assertj.core.api.Assertions.assertThat;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Chars;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NoProxyTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "10.0.0.0/8 | 10.200.3.4 | true",
        "172.16.0.0/12 | 172.32.0.1 | false",
        "10.0.0.0/8:7443 | 10.0.0.1 | true",
        "10.0.0.0/8 | 10.example.org | false",
        "10.0.0.1/33, 10.0.0.1/, /8, :, [ | 10.0.0.1 | false",
        "0.1 | 10.0.0.1 | false",
        "10.0.0.1:7443 | 10.0.0.1 | true",
        "fd00::/8 | [FD12::1] | true",
        "::/0 | 10.0.0.1 | false",
        "fd00:0::7443 | [fd00::7443] | true",
        "[fd00::1]:7443 | fd00::1 | true",
        "[fd00::1]:443 | fd00::1 | false",
        "a.org, .Example.org:7443 | fed.example.org. | true",
        "example.org:443 | example.org | false",
        "example.org,, | badexample.org | false",
        "* | 10.0.0.1 | true",
        "a.org | 127.8.0.1 | true",
      })
  void anEntryExemptsWhatItNamesAndNoMore(String entries, String host, boolean exempt) {
    assertThat(NoProxy.exempts(entries, host, 7443)).isEqualTo(exempt);
  }

  @Property(seed = "1")
  void anAddressLeavesARangeWhenABitOfThePrefixChanges(
      @ForAll int network,
      @ForAll @IntRange(max = 32) int prefix,
      @ForAll @IntRange(max = 31) int bit) {
    String host = dotted(network ^ (1 << (31 - bit)));
    assertThat(NoProxy.exempts(dotted(network) + "/" + prefix, host, 1))
        .isEqualTo(bit >= prefix || host.startsWith("127."));
  }

  @Property(seed = "2")
  void noOtherEntrySpoilsAGoodOne(
      @ForAll @Chars({'1', 'f', ':', '.', '/', '[', ']', '%', ','}) String other) {
    assertThat(NoProxy.exempts(other + ",fd00::/8", "fd00::1", 1)).isTrue();
  }

  private static String dotted(int address) {
    return (address >>> 24)
        + "."
        + ((address >> 16) & 255)
        + "."
        + ((address >> 8) & 255)
        + "."
        + (address & 255);
  }
}
