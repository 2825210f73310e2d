package io.tributary.common.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.tributary.common.tls.PeerGate;
import io.tributary.common.tls.SiteName;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ConnectionQuotaTest {
  private final ConnectionQuota quota =
      new ConnectionQuota(
          Limits.with(l -> {
            l.connections = 6;
            l.handshakes = 4;
          }));

  private static EmbeddedChannel from(String address) {
    return new EmbeddedChannel() {
      @Override
      protected SocketAddress remoteAddress0() {
        return new InetSocketAddress(address, 4711);
      }
    };
  }

  @Test
  void closesTheOldestUnfinishedHandshakeInFavourOfANewOne() {
    List<EmbeddedChannel> strangers = new ArrayList<>();
    for (int i = 1; i <= 4; i++) {
      strangers.add(from("10.0.0." + i));
      assertThat(quota.take(strangers.get(i - 1))).isNotNull();
    }
    EmbeddedChannel site = from("10.0.1.1");
    ConnectionQuota.Share share = quota.take(site);
    assertThat(share).isNotNull();
    assertThat(strangers.get(0).isOpen()).isFalse();
    assertThat(strangers.subList(1, 4)).allMatch(EmbeddedChannel::isOpen);
    share.opened();
    for (int i = 0; i < 10; i++) {
      assertThat(quota.take(from("10.0.2." + i))).isNotNull();
    }
    assertThat(site.isOpen()).isTrue();
    assertThat(quota)
        .hasToString("5 of at most 6 connections, 4 of at most 4 unfinished handshakes");
  }

  @Test
  void tellsTheSessionOfAHandshakeThatMakesRoomWhyItEnds() {
    List<Object> told = new ArrayList<>();
    EmbeddedChannel first = from("10.0.0.1");
    first
        .pipeline()
        .addLast(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
                told.add(event);
              }
            });
    quota.take(first);
    quota.take(from("10.0.0.1"));
    quota.take(from("10.0.0.1"));
    assertThat(told)
        .containsExactly(
            new PeerGate.Refused(
                "its handshake was the oldest of too many; "
                    + "3 of at most 6 connections, 2 of at most 4 unfinished handshakes"));
  }

  @Test
  void oneAddressHoldsHalfOfTheHandshakesAtMost() {
    EmbeddedChannel site = from("10.0.1.1");
    quota.take(site);
    EmbeddedChannel first = from("10.0.0.1");
    quota.take(first);
    for (int i = 0; i < 10; i++) {
      assertThat(quota.take(from("10.0.0.1"))).isNotNull();
    }
    assertThat(first.isOpen()).isFalse();
    assertThat(site.isOpen()).isTrue();
    assertThat(quota)
        .hasToString("3 of at most 6 connections, 3 of at most 4 unfinished handshakes");
  }

  @Test
  void loopbackIsManyPeers() {
    List<EmbeddedChannel> sites = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      sites.add(from("127.0.0.1"));
      quota.take(sites.get(i));
    }
    assertThat(sites).allMatch(EmbeddedChannel::isOpen);
  }

  @Test
  void turnsAwayWhoComesWhenAllConnectionsAreTaken() {
    for (int i = 0; i < 6; i++) {
      ConnectionQuota.Share share = quota.take(new EmbeddedChannel());
      share.opened();
      share.opened(); // counted once
    }
    assertThat(quota.take(new EmbeddedChannel())).isNull();
    assertThat(quota)
        .hasToString("6 of at most 6 connections, 0 of at most 4 unfinished handshakes");
  }

  @Test
  void givesBackWhatAClosedChannelHeld() {
    EmbeddedChannel shaking = new EmbeddedChannel();
    EmbeddedChannel open = new EmbeddedChannel();
    quota.take(shaking);
    quota.take(open).opened();
    shaking.finishAndReleaseAll();
    open.finishAndReleaseAll();
    assertThat(quota)
        .hasToString("0 of at most 6 connections, 0 of at most 4 unfinished handshakes");
  }

  @Test
  void anAddressThatKeepsFailingWaitsAndIsThenTurnedAwayAlone() {
    AtomicLong now = new AtomicLong();
    ConnectionQuota paced = new ConnectionQuota(WireLimits.DEFAULT, now::get);
    for (int i = 0; i < 356; i++) {
      assertThat(paced.take(from("2001:db8::" + i)).waitMillis())
          .isEqualTo(Math.max(0, i - 255) * 50L);
      ConnectionQuota.Share honest = paced.take(from("2001:db8:1::1"));
      assertThat(honest.waitMillis()).isZero();
      honest.opened();
    }
    assertThat(paced.take(from("2001:db8::1"))).isNull();
    now.set(6_000);
    assertThat(paced.take(from("2001:db8::1")).waitMillis()).isZero();
  }

  @Test
  void wrongSecretsAndConnectionsOfOneSiteHaveRates() {
    ConnectionQuota.Share share =
        new ConnectionQuota(WireLimits.DEFAULT, () -> 0).take(from("10.0.0.1"));
    for (int i = 0; i < 100; i++) {
      share.identified(new SiteName("north"));
      share.triesSecret();
      if (i < 90) {
        share.enrolled();
      }
    }
    assertThatThrownBy(share::triesSecret).hasMessageContaining("too many");
    assertThatThrownBy(() -> share.identified(new SiteName("north")))
        .hasMessageContaining("more often");
    share.identified(new SiteName("south"));
  }
}
