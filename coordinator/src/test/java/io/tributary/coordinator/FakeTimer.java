package io.tributary.coordinator;

import io.tributary.common.time.VirtualTime;
import io.tributary.coordinator.job.Timer;

/** A clock that moves when a test says so. */
public final class FakeTimer extends VirtualTime implements Timer {}
