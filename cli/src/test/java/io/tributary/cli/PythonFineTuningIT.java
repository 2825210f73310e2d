package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs test_fine_tuning.py against the distribution. */
@Tag("slow")
@Timeout(600)
class PythonFineTuningIT {
  @Test
  void pythonSimulatesAndSubmitsJobsThatNameAModel(@TempDir Path directory) throws Exception {
    Path said = directory.resolve("said");
    ProcessBuilder builder =
        new ProcessBuilder(TrainersIT.python("numpy"), "src/test/python/test_fine_tuning.py")
            .redirectErrorStream(true)
            .redirectOutput(said.toFile());
    builder.environment().put("PYTHONPATH", Path.of("../examples/python").toRealPath().toString());
    builder.environment().put("TRIBUTARY", System.getProperty("tributary.dist") + "/bin/tributary");
    Process process = builder.start();
    try {
      assertThat(process.waitFor()).as("%s", Files.readString(said)).isZero();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}
