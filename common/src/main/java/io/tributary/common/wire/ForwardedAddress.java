package io.tributary.common.wire;

import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.util.AttributeKey;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.List;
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
   * Reads the last entry of X-Forwarded-For, which the proxy has added. The caller may have written
   * all entries before it. No name is looked up.
   */
  static Optional<ForwardedAddress> in(HttpHeaders headers) {
    List<String> lines = headers.getAll("X-Forwarded-For");
    String line = lines.isEmpty() ? "" : lines.get(lines.size() - 1);
    String last = line.substring(line.lastIndexOf(',') + 1).strip();
    Matcher withPort = WITH_PORT.matcher(last);
    byte[] ip =
        NetUtil.createByteArrayFromIpAddressString(withPort.matches() ? withPort.group(1) : last);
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
