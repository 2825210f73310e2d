package io.tributary.lab.finetune;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.runtime.ResidentMemory;
import io.tributary.common.store.Json;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** A child process that prints JSON objects, one to a line, and whose memory is watched. */
public final class MeasuredProcess implements AutoCloseable {
  private final String name;
  private final Path log;
  private final Process process;
  private long peakBytes;

  public MeasuredProcess(String name, ProcessBuilder builder, Path directory) throws IOException {
    this.name = name;
    log = Files.createTempFile(directory, "errors", ".log");
    process = builder.redirectError(log.toFile()).start();
  }

  /** Writes a line, and reads the next object. */
  JsonNode ask() throws IOException {
    try {
      process.getOutputStream().write('\n');
      process.getOutputStream().flush();
    } catch (IOException e) {
      throw UserErrorException.failed(failure(), e);
    }
    return answer();
  }

  JsonNode answer() throws IOException {
    BufferedReader printed = process.inputReader(StandardCharsets.UTF_8);
    for (String line = printed.readLine(); line != null; line = printed.readLine()) {
      if (line.startsWith("{")) {
        return Json.MAPPER.readTree(line);
      }
    }
    throw UserErrorException.failed(failure());
  }

  /** Whether it has ended well; an error if it has failed. */
  public boolean ended() throws IOException {
    if (process.isAlive()) {
      return false;
    }
    if (process.exitValue() != 0) {
      throw UserErrorException.failed(failure());
    }
    return true;
  }

  /** The most resident memory that any call has seen. */
  public long peakBytes() {
    peakBytes = Math.max(peakBytes, ResidentMemory.peakBytes(process.pid()));
    return peakBytes;
  }

  double processorSeconds() {
    return process.info().totalCpuDuration().orElse(Duration.ZERO).toMillis() / 1e3;
  }

  private String failure() throws IOException {
    return name
        + " has failed: "
        + new String(Files.readAllBytes(log), StandardCharsets.UTF_8)
            .lines()
            .filter(line -> !line.isBlank() && !line.startsWith("\t"))
            .reduce("it gave no reason", (earlier, later) -> later);
  }

  @Override
  public void close() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly().onExit().join();
  }
}
