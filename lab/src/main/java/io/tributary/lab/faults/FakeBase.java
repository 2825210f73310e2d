package io.tributary.lab.faults;

import io.tributary.common.job.ModelSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import io.tributary.coordinator.store.HomeBases;
import io.tributary.lab.faults.disk.DiskFaults;
import io.tributary.lab.faults.disk.FakeDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * The base model of the schedules that fine-tune: a dozen chunks of random bytes, since {@link
 * FakeTrainer} computes nothing with them.
 */
final class FakeBase {
  private static final byte[] CONTENT = content();
  private static final BaseModel BASE =
      new BaseModel("fake", null, Sha256.hex(CONTENT), CONTENT.length, false, false);

  /** Adapters of 512 values. */
  static final ModelSpec MODEL =
      ModelSpec.of(
          new TransformerConfig(256, 16, 1, 1, 2, 4)
              .edit()
              .tuning(TuningRules.lora(8, 16, "attention.input"))
              .base(BASE)
              .build());

  private FakeBase() {}

  private static byte[] content() {
    byte[] bytes = new byte[12_000];
    new SplittableRandom(1).nextBytes(bytes);
    return bytes;
  }

  /** Puts it into a coordinator's home, before anything goes wrong. */
  static void install(FakeDisk disk) {
    FileSystem installer = disk.mount(DiskFaults.NONE);
    try {
      Path file = new HomeBases(installer.getPath(SimulatedHost.HOME)).file(BASE);
      DurableFiles.createOwnerOnlyDirectories(file.getParent());
      DurableFiles.write(file, CONTENT);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      FakeDisk.unmount(installer);
    }
  }

  /** Whether a site's disk has it, byte for byte. */
  static boolean isOn(FakeDisk disk) {
    return disk.content(SimulatedHost.HOME + "/bases/" + BASE.digest() + BaseModel.SUFFIX)
        .filter(bytes -> Arrays.equals(bytes, CONTENT))
        .isPresent();
  }
}
