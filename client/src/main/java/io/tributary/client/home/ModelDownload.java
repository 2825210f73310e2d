package io.tributary.client.home;

import io.netty.buffer.ByteBuf;
import io.tributary.common.wire.ChunkSet;
import java.io.IOException;

/**
 * A model on its way in: chunks are verified and kept on the connection's event loop, which holds
 * back a coordinator that sends faster than this client writes, while the agent's thread may give
 * the task up at any instant.
 */
public interface ModelDownload extends AutoCloseable {
  /**
   * Takes a chunk in; one that comes after {@link #close} is dropped.
   *
   * @return whether it was lacking
   * @throws io.tributary.common.wire.ProtocolException if it is not a chunk of the model
   * @throws IOException if it cannot be kept
   */
  boolean accept(int index, ByteBuf data) throws IOException;

  /** The chunks that the coordinator is to send. */
  ChunkSet lacking();

  /** Whether the whole model is here. */
  boolean complete();

  /**
   * The whole model's parameters, never to be changed.
   *
   * @throws Outbox.ChangedException if the disk has changed them since they were verified
   */
  float[] weights() throws IOException;

  /** Takes no more chunks; what is here stays for the next task. */
  @Override
  void close() throws IOException;
}
