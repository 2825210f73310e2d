package io.tributary.common.system;

import io.netty.util.NetUtil;
import java.math.BigInteger;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads {@code NO_PROXY}: {@code *}, domains, addresses and CIDR ranges, each perhaps with a port.
 * No name is looked up, so a range exempts only hosts that are given as addresses.
 */
public final class NoProxy {
  private static final String LOOPBACK = "127.0.0.0/8,::1,";
  private static final Pattern WITH_PORT = Pattern.compile("([^:]+|\\[.+]|.+/\\d+):(\\d{1,5})");
  private static final Pattern RANGE = Pattern.compile("([^/]+)(?:/(\\d{1,3}))?");

  private NoProxy() {}

  /**
   * Whether a host is reached directly; this machine always is. Other programs read the variable
   * too, so an entry of another form is no error. It exempts nothing.
   */
  public static boolean exempts(String entries, String host, int port) {
    String name = plain(host);
    return name.equals("localhost")
        || Stream.of((LOOPBACK + entries).split("[,\\s]+", -1))
            .anyMatch(entry -> {
              Matcher parts = WITH_PORT.matcher(entry);
              return parts.matches()
                  ? Integer.parseInt(parts.group(2)) == port && covers(plain(parts.group(1)), name)
                  : covers(plain(entry), name);
            });
  }

  private static String plain(String host) {
    return host.toLowerCase(Locale.ROOT).replaceAll("[\\[\\]]|\\.$", "");
  }

  private static boolean covers(String entry, String host) {
    if (entry.equals("*")) {
      return true;
    }
    byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
    return address == null
        ? ("." + host).endsWith("." + entry.replaceFirst("^\\*?\\.", ""))
        : contains(entry, address);
  }

  private static boolean contains(String range, byte[] address) {
    Matcher parts = RANGE.matcher(range);
    byte[] network =
        parts.matches() ? NetUtil.createByteArrayFromIpAddressString(parts.group(1)) : null;
    if (network == null || network.length != address.length) {
      return false;
    }
    int freeBits =
        parts.group(2) == null ? 0 : Byte.SIZE * address.length - Integer.parseInt(parts.group(2));
    return new BigInteger(1, network).xor(new BigInteger(1, address)).bitLength() <= freeBits;
  }
}
