package io.tributary.coordinator.views;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.Sha256;
import io.tributary.coordinator.results.JobView;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A job's model in the coordinator's home, without other rounds' weights and the optimizer's state.
 */
public record StoredModel(JobView job) implements ModelSource {
  /** A request has ten seconds, also on a slow link. */
  private static final int PIECE_BYTES = 1 << 20;

  @Override
  public List<Part> parts() {
    ModelDirectory models = new ModelDirectory(JobResults.directory(job));
    ModelDescription description = models.description();
    List<String> small =
        new ArrayList<>(List.of(ModelDirectory.DESCRIPTION_FILE, ModelDirectory.TOKENIZER_FILE));
    small.addAll(ModelDirectory.TOKENIZER_SETTINGS);
    List<Part> parts = new ArrayList<>();
    try {
      for (Path file : small.stream().map(models.path()::resolve).filter(Files::exists).toList()) {
        try (InputStream in = Files.newInputStream(file)) {
          parts.add(part(file, Sha256.hex(in)));
        }
      }
      parts.add(part(models.weightsFile(description.digest()), description.digest()));
      BaseModel base = description.config().base();
      if (base != null) {
        parts.add(part(base.in(models.path()), base.digest()));
      }
      return parts;
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  private static Part part(Path file, String sha256) throws IOException {
    return new Part(file.getFileName().toString(), Files.size(file), sha256);
  }

  @Override
  public byte[] piece(String name, long offset) {
    if (!ModelSource.isPart(name)) {
      throw UserErrorException.usage(
          "a model has no file of that name: take one from the list of its files");
    }
    try (FileChannel file = FileChannel.open(JobResults.directory(job).resolve(name))) {
      return Channels.newInputStream(file.position(Math.min(offset, file.size())))
          .readNBytes(PIECE_BYTES);
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  private UserErrorException unreadable(IOException cause) {
    return UserErrorException.failed(
        "the model of job %s cannot be read (%s): check the coordinator's disk"
            .formatted(job.job(), OneLine.of(cause)),
        cause);
  }
}
