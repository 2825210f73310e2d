package io.tributary.common.wire;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.runtime.Logs;
import io.tributary.common.time.Durations;
import io.tributary.common.tls.PeerGate;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.wire.v1.CertificateAnswer;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Refusal;
import io.tributary.common.wire.v1.RefusalCode;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The life of one connection, the same at both ends but for its {@link Greeting}. Last handler of
 * the pipeline {@code SslHandler → PeerGate → FrameDecoder → WireSession}.
 *
 * <pre>
 *   SECURING --TLS, ALPN, certificate--> GREETING --hello, welcome--> OPEN
 *      |                                    |                          |
 *      +------- handshake timeout, violation, silence, refusal --------+--> CLOSING --> CLOSED
 * </pre>
 *
 * CLOSING lasts at most {@link WireLimits#closeTimeoutMillis}: this side has said its last word and
 * drops what still comes, so that the peer can read that word before the socket dies. State is
 * owned by the event loop; what other threads ask for is handed to it.
 */
final class WireSession extends ChannelInboundHandlerAdapter implements WireConnection {
  private static final int MAX_SOFTWARE_CHARACTERS = 100;

  private static final Logger LOG = LoggerFactory.getLogger(WireSession.class);

  private enum State {
    SECURING,
    GREETING,
    OPEN,
    CLOSING,
    CLOSED
  }

  private final WireLimits limits;
  private final Greeting greeting;
  private final FrameDecoder decoder;
  private final SendingBudget budget;
  private final String address; // of the peer, for messages
  private volatile long bytesReceived;
  private volatile long heardNanos = System.nanoTime();
  private volatile State state = State.SECURING;

  private ChannelHandlerContext context;
  private Outbound outbound;
  private volatile PeerIdentity peer; // from GREETING on; a guest has none
  private volatile String software = ""; // from OPEN on
  private Greeting.Agreement agreement; // from OPEN on
  private java.util.concurrent.ScheduledFuture<?>
      timer; // handshake timeout, then heartbeat, then close timeout
  private String endReason; // the first reason is the true one
  private RefusalCode endCode; // of the refusal that was sent or received, else null
  private boolean certificateAtFault;
  private boolean judging; // the peer's first message
  private boolean refusing;
  private int silentTicks;
  private long bytesAtLastTick; // that had arrived
  private boolean paused;
  private boolean slowed; // the peer is beyond its rate of messages
  private Future<?> slowedUntil;
  private boolean answered; // a request about a certificate

  WireSession(
      WireLimits limits,
      Greeting greeting,
      FrameDecoder decoder,
      SendingBudget budget,
      String address) {
    this.limits = limits;
    this.greeting = greeting;
    this.decoder = decoder;
    this.budget = budget;
    this.address = address;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
    outbound = new Outbound(added, limits, budget);
    startHandshakeTimer();
  }

  private void startHandshakeTimer() {
    long millis = limits.handshakeTimeoutMillis();
    Runnable late = () -> end("did not finish TLS and hello within " + Durations.ofMillis(millis));
    timer = context.executor().schedule(late, millis, TimeUnit.MILLISECONDS);
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof PeerGate.Opened opened && state == State.SECURING) {
      peer = opened.peer();
      state = State.GREETING;
      try {
        greeting.identified(peer);
        greeting.first().ifPresent(outbound::write);
      } catch (RuntimeException e) {
        refuse(e);
      }
    } else if (event instanceof PeerGate.Guest && state == State.SECURING) {
      state = State.GREETING;
      long usedMillis = limits.handshakeTimeoutMillis() - timer.getDelay(TimeUnit.MILLISECONDS);
      timer.cancel(false);
      Runnable late =
          () ->
              end(
                  "has no certificate, and did not ask for one within "
                      + Durations.ofMillis(WireLimits.GUEST_MILLIS));
      timer =
          ctx.executor()
              .schedule(late, WireLimits.GUEST_MILLIS - usedMillis, TimeUnit.MILLISECONDS);
    } else if (event instanceof AdminHttp.InUse && state == State.SECURING) {
      timer.cancel(false);
      startHandshakeTimer();
    } else if (event instanceof PeerGate.Refused refused) {
      certificateAtFault = refused.ofCertificate();
      end(refused.reason());
    } else if (event instanceof SslCloseCompletionEvent) {
      end("the peer closed the connection");
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    try {
      if (state != State.CLOSING && state != State.CLOSED) {
        silentTicks = 0;
        bytesAtLastTick = decoder.bytesArrived();
        bytesReceived = decoder.bytesReceived();
        heardNanos = System.nanoTime();
        receive((Frame) message);
      }
    } catch (RuntimeException e) {
      refuse(e);
    } finally {
      if (message instanceof Frame.Chunk chunk) {
        chunk.data().release();
      }
    }
  }

  private void refuse(Throwable failure) {
    if (failure instanceof ProtocolException broken) {
      refuse(broken.code(), broken.getMessage());
    } else {
      LOG.error("{}: internal error, closing this connection only", this, failure);
      refuse(RefusalCode.REFUSAL_CODE_PROTOCOL_ERROR, "internal error while handling a message");
    }
  }

  private void receive(Frame frame) {
    if (frame instanceof Frame.Violation violation) {
      throw violation.cause();
    } else if (frame instanceof Frame.Control control) {
      receive(control.message());
    } else if (frame instanceof Frame.Chunk chunk) {
      // The decoder lets chunks through only once the session is open.
      agreement.listener().chunk(this, chunk.task(), chunk.index(), chunk.data());
    }
  }

  private void receive(Envelope message) {
    if (message.getMessageCase() == Envelope.MessageCase.REFUSAL) {
      Refusal refusal = message.getRefusal();
      endCode = refusal.getCode();
      end(
          endCode == RefusalCode.REFUSAL_CODE_SHUTTING_DOWN
              ? "the peer has left: " + OneLine.of(refusal.getReason())
              : "the peer refused: " + refusal(endCode, refusal.getReason()));
      return;
    }
    if (state == State.GREETING) {
      if (judging) {
        throw new ProtocolException(message.getMessageCase() + " came before hello was answered");
      }
      judging = true;
      if (message.hasCertificateRequest()) {
        var unused =
            greeting
                .answer(peer, message.getCertificateRequest())
                .whenComplete(
                    (answer, failure) -> onEventLoop(() -> judged(() -> part(answer), failure)));
        return;
      }
      software =
          message.hasHello()
              ? message.getHello().getSoftware()
              : message.getWelcome().getSoftware();
      var unused =
          greeting
              .check(peer, message)
              .whenComplete(
                  (agreed, failure) -> onEventLoop(() -> judged(() -> open(agreed), failure)));
      return;
    }
    slowDown(greeting.pauseMillis(peer, message));
    switch (message.getMessageCase()) {
      case HELLO, WELCOME ->
          throw new ProtocolException(message.getMessageCase() + " came a second time");
      case HEARTBEAT -> {
        if (message.getHeartbeat().getAnswer()) {
          send(Outbound.HEARTBEAT);
        }
      }
      default -> agreement.listener().control(this, message);
    }
  }

  private void slowDown(long millis) {
    if (millis > 0) {
      if (slowed) {
        slowedUntil.cancel(false);
      }
      slowed = true;
      setPaused(paused);
      slowedUntil =
          context
              .executor()
              .schedule(
                  () -> {
                    slowed = false;
                    setPaused(paused);
                  },
                  millis,
                  TimeUnit.MILLISECONDS);
    }
  }

  private void part(CertificateAnswer answer) {
    answered = true;
    outbound.write(Envelope.newBuilder().setCertificateAnswer(answer).build());
    leave("answered");
    linger();
  }

  private void judged(Runnable agreed, Throwable failure) {
    if (state != State.GREETING) {
      return; // the peer is gone
    }
    try {
      if (failure == null) {
        agreed.run();
      } else {
        refuse(failure instanceof CompletionException ? failure.getCause() : failure);
      }
    } catch (RuntimeException e) {
      refuse(e);
    }
  }

  private void open(Greeting.Agreement agreed) {
    agreement = agreed;
    outbound.agree(agreed);
    decoder.admit();
    agreed.answer().ifPresent(outbound::write);
    timer.cancel(false);
    long millis = agreed.heartbeatIntervalMillis();
    timer =
        context
            .executor()
            .scheduleWithFixedDelay(this::tick, millis, millis, TimeUnit.MILLISECONDS);
    state = State.OPEN;
    SslHandler tls = TlsContexts.innermost(context.pipeline());
    LOG.info(
        "{}: connected{}",
        this,
        tls == null ? "" : ", TLS group " + TlsContexts.group(tls.engine().getSession()));
    try {
      agreed.listener().opened(this);
    } finally {
      greeting.opened(this);
    }
  }

  /**
   * Counts silence in ticks, not by the clock: when this process itself was stopped or swapped out,
   * that is one tick, and what the peer sent meanwhile is read before the next.
   */
  private void tick() {
    // Over a slow link one chunk may take longer than the timeout: its bytes are a life sign too.
    long arrived = decoder.bytesArrived();
    silentTicks++;
    if (paused || slowed || arrived - bytesAtLastTick >= WireLimits.LIFE_SIGN_BYTES) {
      silentTicks = 0;
      bytesAtLastTick = arrived;
    }
    if (silentTicks * agreement.heartbeatIntervalMillis() > limits.idleTimeoutMillis()) {
      end("sent nothing for more than " + Durations.ofMillis(limits.idleTimeoutMillis()));
      return;
    }
    outbound.beat();
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    outbound.writabilityChanged();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    if (cause instanceof IOException) {
      end("the connection broke: " + OneLine.of(cause));
    } else {
      LOG.error("{}: internal error, closing this connection only", this, cause);
      end("internal error");
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    if (state == State.CLOSED) {
      return;
    }
    String reason = endReason == null ? "the peer closed the connection" : endReason;
    state = State.CLOSED;
    timer.cancel(false);
    outbound.close(new IOException(this + ": " + reason));
    if (agreement != null) {
      Logs.at(
          LOG,
          refusing && endCode != RefusalCode.REFUSAL_CODE_SHUTTING_DOWN ? Level.WARN : Level.INFO,
          "{}: disconnected: {}",
          this,
          reason);
      try {
        agreement.listener().closed(this, reason);
      } catch (RuntimeException e) {
        LOG.error("{}: the listener failed to take the end of the connection", this, e);
      }
    } else if (!answered) {
      greeting.failed(peer, toString(), reason, endCode, certificateAtFault);
    }
  }

  /** Breaks the connection off: the peer is gone, or no word would reach it. */
  private void end(String reason) {
    if (state == State.CLOSING || state == State.CLOSED) {
      return;
    }
    leave(reason);
    disconnect();
  }

  private void disconnect() {
    var unused = context.close();
  }

  /** Tells the peer why, where it could understand, then closes. */
  private void refuse(RefusalCode code, String reason) {
    if (state == State.CLOSING || state == State.CLOSED) {
      return;
    }
    refusing = true;
    endCode = code;
    if (state == State.SECURING) {
      end(refusal(code, reason)); // no TLS yet: nothing to say it through
      return;
    }
    Refusal refusal = Refusal.newBuilder().setCode(code).setReason(reason).build();
    outbound.write(Envelope.newBuilder().setRefusal(refusal).build());
    leave(
        code == RefusalCode.REFUSAL_CODE_SHUTTING_DOWN
            ? OneLine.of(reason)
            : "refused the peer: " + refusal(code, reason));
    linger();
  }

  /** Returns for example {@code LIMIT_EXCEEDED: control frame announces ...}. */
  private static String refusal(RefusalCode code, String reason) {
    return code.name().replace("REFUSAL_CODE_", "") + ": " + OneLine.of(reason);
  }

  private void leave(String reason) {
    endReason = reason;
    state = State.CLOSING;
    decoder.discard();
    outbound.close(new IOException(this + ": " + reason));
  }

  /**
   * Closes this side's half, then the socket once the peer has closed its own or taken too long.
   */
  private void linger() {
    timer.cancel(false);
    long millis =
        endCode == RefusalCode.REFUSAL_CODE_REVOKED
            ? WireLimits.REVOKED_CLOSE_MILLIS
            : limits.closeTimeoutMillis();
    timer = context.executor().schedule(this::disconnect, millis, TimeUnit.MILLISECONDS);
    context.channel().config().setAutoRead(true);
    SslHandler tls = TlsContexts.innermost(context.pipeline());
    if (tls == null) {
      context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    } else {
      tls.setCloseNotifyFlushTimeoutMillis(millis);
      var unused = tls.closeOutbound();
    }
  }

  @Override
  public PeerIdentity peer() {
    return peer;
  }

  @Override
  public void send(Envelope message) {
    int bytes = outbound.checkedBytes(message);
    if (!isOpen()) {
      return;
    }
    try {
      agreement.listener().sending(message);
    } catch (UserErrorException e) {
      close(e.getMessage());
      return;
    }
    if (outbound.reserve(bytes)) {
      onEventLoop(() -> outbound.writeReserved(message, bytes, isOpen()));
      return;
    }
    String reason =
        "does not read: more than %d bytes of control messages wait for it"
            .formatted(limits.maxPendingControlBytes());
    onEventLoop(() -> end(reason));
  }

  @Override
  public CompletableFuture<Void> sendChunks(TaskId task, ChunkSource source, ChunkSet lacking) {
    Manifest manifest = Objects.requireNonNull(source.manifest(), "manifest");
    if (lacking.size() != manifest.chunkCount()) {
      throw new IllegalArgumentException(
          "the lacking set speaks of %d chunks but the manifest has %d"
              .formatted(lacking.size(), manifest.chunkCount()));
    }
    CompletableFuture<Void> done = new CompletableFuture<>();
    ChunkSet chunks = lacking.copy();
    if (!onEventLoop(() -> outbound.sendChunks(task, source, chunks, done))) {
      done.completeExceptionally(new IOException(this + ": the connection is closed"));
    }
    return done;
  }

  @Override
  public void close(Refusal refusal) {
    onEventLoop(() -> refuse(refusal.getCode(), refusal.getReason()));
  }

  @Override
  public void close(String reason) {
    onEventLoop(() -> {
      if (state == State.OPEN) {
        leave(reason);
        linger();
      } else {
        end(reason);
      }
    });
  }

  /** Waits until the channel has closed and the listener has heard of it; not on the event loop. */
  void awaitClosed(long millis) {
    context.channel().closeFuture().awaitUninterruptibly(millis);
  }

  @Override
  public void pauseReading() {
    onEventLoop(() -> setPaused(true));
  }

  @Override
  public void resumeReading() {
    onEventLoop(() -> setPaused(false));
  }

  private void setPaused(boolean pause) {
    if (state == State.OPEN) {
      paused = pause;
      silentTicks = 0;
      context.channel().config().setAutoRead(!pause && !slowed);
    }
  }

  /** Returns false when the event loop is gone, and with it the connection. */
  private boolean onEventLoop(Runnable action) {
    if (context.executor().inEventLoop()) {
      action.run();
      return true;
    }
    try {
      context.executor().execute(action);
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  @Override
  public boolean brokeProtocol() {
    return refusing
        && (endCode == RefusalCode.REFUSAL_CODE_PROTOCOL_ERROR
            || endCode == RefusalCode.REFUSAL_CODE_LIMIT_EXCEEDED);
  }

  @Override
  public String software() {
    return OneLine.of(software, MAX_SOFTWARE_CHARACTERS);
  }

  @Override
  public long silentMillis() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - heardNanos);
  }

  @Override
  public boolean isOpen() {
    return state == State.OPEN;
  }

  @Override
  public SocketAddress remoteAddress() {
    return ForwardedAddress.orRemote(context.channel());
  }

  @Override
  public long bytesReceived() {
    return bytesReceived;
  }

  @Override
  public long bytesSent() {
    return outbound.bytesSent();
  }

  @Override
  public long chunkBytesMoved() {
    return decoder.chunkBytesArrived() + outbound.chunkBytesGone();
  }

  /** Returns for example {@code site aumc at 10.1.2.3:4711}: for log lines. */
  @Override
  public String toString() {
    if (peer instanceof PeerIdentity.Site site) {
      return "site " + site.name() + " at " + address;
    }
    return (peer instanceof PeerIdentity.Coordinator
            ? "coordinator"
            : Objects.toString(peer, "peer"))
        + " at "
        + address;
  }
}
