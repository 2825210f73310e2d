package io.tributary.common.runtime;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import org.jspecify.annotations.NullMarked;

/**
 * Makes Netty's threads in the way that both 4.1 and 4.2 know, because a host chooses its version.
 */
@NullMarked
public final class EventLoops {
  private EventLoops() {}

  /** Returns a group of daemon threads. */
  @SuppressWarnings("deprecation")
  public static EventLoopGroup named(String name, int threads) {
    return new io.netty.channel.nio.NioEventLoopGroup(
        threads, new DefaultThreadFactory(name, true));
  }
}
