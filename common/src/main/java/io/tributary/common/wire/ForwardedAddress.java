package io.tributary.common.wire;

import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.util.AttributeKey;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The address of a caller behind a reverse proxy. Its port is not known. */
final class ForwardedAddress extends SocketAddress {
  private static final long serialVersionUID = 1L;
  private static final AttributeKey<ForwardedAddress> KEY =
      AttributeKey.valueOf(ForwardedAddress.class, "caller");

  /** Some load balancers add the caller's port. */
  private static final Pattern WITH_PORT = Pattern.compile("([\\d.]+|\\[.+]):\\d{1,5}");

  final InetAddress ip;

  private ForwardedAddress(InetAddress ip) {
    this.ip = ip;
  }

  /**
   * Reads X-Forwarded-For from its end, past the trusted proxies, each of which vouches for the
   * entry before its own. The caller may have written all earlier ones. No name is looked up.
   */
  static Optional<ForwardedAddress> in(HttpHeaders headers, TrustedProxies proxies) {
    String[] entries = String.join(",", headers.getAll("X-Forwarded-For")).split(",", -1);
    Optional<ForwardedAddress> caller = Optional.empty();
    for (int i = entries.length - 1; i >= 0; i--) {
      Optional<ForwardedAddress> entry = parse(entries[i].strip());
      caller = entry.isPresent() ? entry : caller;
      if (entry.isEmpty() || !proxies.include(new InetSocketAddress(entry.get().ip, 0))) {
        break;
      }
    }
    return caller;
  }

  private static Optional<ForwardedAddress> parse(String entry) {
    Matcher withPort = WITH_PORT.matcher(entry);
    byte[] ip =
        NetUtil.createByteArrayFromIpAddressString(withPort.matches() ? withPort.group(1) : entry);
    try {
      // This makes ::ffff:a.b.c.d an IPv4 address. As IPv6, all such callers would share one /64.
      return Optional.of(new ForwardedAddress(InetAddress.getByAddress(ip)));
    } catch (UnknownHostException noAddress) {
      return Optional.empty();
    }
  }

  void attachTo(Channel channel) {
    channel.attr(KEY).set(this);
  }

  /** The other end of a channel: the caller behind the proxy, if there is one. */
  static SocketAddress orRemote(Channel channel) {
    return channel.hasAttr(KEY) ? channel.attr(KEY).get() : channel.remoteAddress();
  }

  /** The same for logs and the audit. */
  static String describe(Channel channel) {
    SocketAddress peer = orRemote(channel);
    return peer instanceof InetSocketAddress direct
        ? WireClient.hostAndPort(direct)
        : String.valueOf(peer);
  }

  @Override
  public String toString() {
    return NetUtil.toAddressString(ip);
  }
}
