package io.tributary.common.wire;

import io.netty.handler.ipfilter.IpFilterRuleType;
import io.netty.handler.ipfilter.IpSubnetFilterRule;
import io.netty.util.NetUtil;
import io.tributary.common.config.OneLine;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The reverse proxies from which a coordinator takes connections, and their callers' addresses. */
public final class TrustedProxies {
  /** A proxy on the coordinator's machine. */
  public static final List<String> LOOPBACK = List.of("127.0.0.1", "::1");

  private static final Pattern RANGE = Pattern.compile("([^/]+)(?:/(\\d{1,3}))?");

  private final List<IpSubnetFilterRule> ranges;

  /**
   * Reads IP addresses and CIDR ranges.
   *
   * @throws IllegalArgumentException for any other entry
   */
  public TrustedProxies(List<String> entries) {
    this.ranges = entries.stream().map(String::valueOf).map(TrustedProxies::range).toList();
  }

  private static IpSubnetFilterRule range(String entry) {
    Matcher parts = RANGE.matcher(entry);
    InetAddress network =
        parts.matches() ? NetUtil.createInetAddressFromIpAddressString(parts.group(1)) : null;
    if (network != null) {
      int maxBits = Byte.SIZE * network.getAddress().length;
      int bits = parts.group(2) == null ? maxBits : Integer.parseInt(parts.group(2));
      if (bits >= 1 && bits <= maxBits) {
        return new IpSubnetFilterRule(network, bits, IpFilterRuleType.ACCEPT);
      }
    }
    throw new IllegalArgumentException(
        "ingress.proxies has %s, but each entry must be an IP address, or a range such as 10.0.1.0/24 that does not cover every address"
            .formatted(OneLine.of(entry)));
  }

  boolean include(InetSocketAddress peer) {
    return ranges.stream().anyMatch(range -> range.matches(peer));
  }
}
