package io.tributary.cli;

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
  @Tag("heavy")
  void pythonSimulatesAndSubmitsJobsThatNameAModel(@TempDir Path directory) throws Exception {
    new PythonTests(TrainersIT.python("numpy"), Path.of("../examples/python"), directory)
        .unittest("test_fine_tuning");
  }
}
