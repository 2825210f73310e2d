package io.tributary.lab.faults;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.WireListener;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.coordinator.scheduling.CoordinatorCore;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The coordinator's listener for a site that says all capabilities. The fake network has no
 * greeting, so what comes before the admission is held back here.
 */
@NullMarked
final class AdmittedListener implements WireListener {
  private final Queue<Consumer<WireListener>> held = new ArrayDeque<>();
  private @Nullable WireListener admitted;

  AdmittedListener(CoordinatorCore core, SiteName site) {
    var unused =
        core.admit(
                new Caller(
                    site,
                    ByteString.copyFrom(new byte[Caller.HOME_ID_BYTES]),
                    "simulated",
                    Caller.KNOWN))
            .thenAccept(listener -> {
              admitted = listener;
              held.forEach(call -> call.accept(listener));
              held.clear();
            });
  }

  private void pass(Consumer<WireListener> call) {
    if (admitted == null) {
      held.add(call);
    } else {
      call.accept(admitted);
    }
  }

  @Override
  public void opened(WireConnection connection) {
    pass(listener -> listener.opened(connection));
  }

  @Override
  public void control(WireConnection connection, Envelope message) {
    pass(listener -> listener.control(connection, message));
  }

  /** A site sends chunks only when it was asked to, so after its admission. */
  @Override
  public void chunk(WireConnection connection, TaskId task, int index, ByteBuf data) {
    Objects.requireNonNull(admitted).chunk(connection, task, index, data);
  }

  @Override
  public void closed(WireConnection connection, String reason) {
    pass(listener -> listener.closed(connection, reason));
  }
}
