package io.tributary.training.jobs;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.Histories;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.stated.UnresolvedJob;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.hub.Hub;
import io.tributary.training.hub.Snapshot;
import io.tributary.training.peft.AdapterConfig;
import io.tributary.training.peft.AdapterMerge;
import io.tributary.training.pretrained.BaseImport;
import io.tributary.training.pretrained.CheckpointImport;
import io.tributary.training.pretrained.formats.SourceFiles;
import io.tributary.training.torch.TorchImport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Makes the base model of a job whose {@code model.from} is a PEFT adapter. */
@NullMarked
final class AdapterBase {
  /** An adapter's base may be an adapter again, and so may go round in a circle. */
  private static final int MAX_CHAIN = 8;

  /**
   * By the job's wishes and the state of all files: a simulation resolves its job several times.
   */
  private static final Map<String, BaseImport> MERGED = new ConcurrentHashMap<>();

  /** Fetches a model or an adapter from the hub. */
  interface Fetcher {
    Snapshot fetch(String name, @Nullable String revision);
  }

  private final Deque<AdapterConfig> adapters = new ArrayDeque<>(); // the innermost first
  private final List<Path> directories = new ArrayList<>();
  private final Path base;

  /**
   * Finds the model under an adapter.
   *
   * @param places where a base is looked for on this machine. There are none for an adapter from
   *     the hub, or its author could have local files sent to the sites
   */
  AdapterBase(Path adapter, List<Path> places, Fetcher hub) {
    Path at = adapter;
    List<Path> allowed = places;
    while (AdapterConfig.isIn(at)) {
      AdapterConfig config = new AdapterConfig(at);
      if (adapters.size() == MAX_CHAIN) {
        throw config.refusedBase(
            "more than " + MAX_CHAIN + " adapters build on each other: name a whole model there");
      }
      adapters.push(config);
      directories.add(at);
      Optional<Path> local = local(config.base(), allowed);
      if (local.isPresent()) {
        at = local.get();
      } else if (Hub.isName(config.base())) {
        at = hub.fetch(config.base(), config.revision()).directory();
        allowed = List.of();
      } else {
        throw config.refusedBase(
            allowed.isEmpty()
                ? "an adapter from the hub must have its base on the hub: download the adapter, and correct that key"
                : "that is no directory here and no name on the hub: correct that key");
      }
    }
    base = ModelDirectory.at(at).path();
    directories.add(base);
  }

  private static Optional<Path> local(String name, List<Path> places) {
    try {
      return places.stream()
          .map(place -> place.resolve(name))
          .filter(Files::isDirectory)
          .findFirst();
    } catch (InvalidPathException e) {
      return Optional.empty();
    }
  }

  /** Merges and packs it; the revision is the adapter's commit. */
  BaseImport merged(UnresolvedJob job, @Nullable String revision) {
    try (ScratchDirectory scratch = ScratchDirectory.create("base").unforced()) {
      String key = Arrays.asList(job.from(), revision, job.classes(), job.head()) + fingerprint();
      BaseImport known = MERGED.get(key);
      if (known != null && BaseFiles.find(known.model().base()).isPresent()) {
        return known;
      }
      Path whole = base;
      if (Files.exists(base.resolve(ModelDirectory.DESCRIPTION_FILE))) {
        whole = scratch.path().resolve("ours");
        ModelDirectory ours = new ModelDirectory(base);
        ours = CheckpointImport.sourceOf(ours).orElse(ours);
        ModelExport.plan(
                ours.description(),
                ModelExport.Format.SAFETENSORS,
                WeightType.F32,
                ours.path().resolve(ModelDirectory.TOKENIZER_FILE))
            .write(ours.weights(ours.description()), whole);
      }
      for (AdapterConfig adapter : adapters) {
        SourceFiles under = SourceFiles.in(whole);
        whole = Files.createTempDirectory(scratch.path(), "merged");
        AdapterMerge.write(adapter, under, job.classes(), whole);
      }
      BaseImport made = TorchImport.of(whole, job.from(), revision, job.classes(), job.head());
      MERGED.put(key, made);
      return made;
    } catch (IOException e) {
      throw UserErrorException.failed(
          "the adapter %s cannot be merged into its base (%s): make room in the temporary directory"
              .formatted(job.from(), OneLine.of(e)),
          e);
    }
  }

  /** Returns the history of the merged model, if we have trained any part of it. */
  Optional<ModelHistory> history() {
    Optional<ModelHistory> history =
        Files.exists(base.resolve(ModelDirectory.DESCRIPTION_FILE))
            ? Optional.of(Histories.of(new ModelDirectory(base)))
            : Histories.ofExport(base);
    for (int i = adapters.size() - 1; i >= 0; i--) {
      Optional<ModelHistory> below = history;
      history =
          Histories.ofExport(directories.get(i))
              .map(own -> below.map(own::over).orElse(own))
              .or(() -> below.map(ModelHistory::changedOutside));
    }
    return history;
  }

  private String fingerprint() throws IOException {
    StringBuilder all = new StringBuilder();
    for (Path directory : directories) {
      try (Stream<Path> files = Files.list(directory.toAbsolutePath())) {
        files
            .sorted()
            .map(Path::toFile)
            .forEach(file -> all.append(List.of(file, file.length(), file.lastModified())));
      }
    }
    return all.toString();
  }
}
