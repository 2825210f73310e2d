package io.tributary.training.hub;

import io.tributary.common.model.BaseModel;
import io.tributary.training.natives.PlatformSupport;
import io.tributary.training.pretrained.formats.WeightFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Completes one snapshot in the cache, asking the hub only for what the cache does not know. */
final class SnapshotFetch {
  private static final List<String> SAFETENSORS_FILES =
      List.of(
          WeightFormat.SAFETENSORS.whole(),
          WeightFormat.SAFETENSORS.index(),
          WeightFormat.SAFETENSORS.adapter());

  private final Repository repository;
  private final ModelCache cache;
  private final Backoff backoff;
  private final Hub.Progress progress;

  SnapshotFetch(Repository repository, ModelCache cache, Backoff backoff, Hub.Progress progress) {
    this.repository = repository;
    this.cache = cache;
    this.backoff = backoff;
    this.progress = progress;
  }

  /** Fetches all but the weights, and returns the revision's commit. */
  String smallFiles(String revision) throws IOException, HubException {
    String commit = config(revision);
    List<String> files = ModelFiles.optional(cache.snapshot(commit));
    if (cache.has(commit, ModelFiles.CONFIG)) { // an adapter is judged by its base model
      PlatformSupport.requireBeforeDownload(!files.contains(ModelFiles.PROCESSOR));
    }
    for (String file : files) {
      obtain(commit, file);
    }
    return commit;
  }

  /** Fetches what gives a model's sizes, and returns the revision's commit. */
  String outline(String revision) throws IOException, HubException {
    String commit = config(revision);
    if (ModelFiles.optional(cache.snapshot(commit)).contains(ModelFiles.PROCESSOR)) {
      obtain(commit, ModelFiles.PROCESSOR);
    }
    return commit;
  }

  /**
   * Fetches {@code config.json} alone, or that of an adapter, and returns the revision's commit.
   */
  private String config(String revision) throws IOException, HubException {
    // Asked for even if cached: a mirror's bare 404 means "no such file" only if it has the commit.
    Optional<RemoteFile> ofModel = repository.describe(revision, ModelFiles.CONFIG);
    RemoteFile config =
        (ofModel.isPresent() ? ofModel : repository.describe(revision, ModelFiles.ADAPTER_CONFIG))
            .orElseThrow(() ->
                HubException.invalid(
                    ("it has no %s at revision %s. Check the name and the revision,"
                            + " and that it is a transformers model")
                        .formatted(ModelFiles.CONFIG, revision)));
    if (!cache.has(config.commit(), config.name())) {
      download(config);
    }
    return config.commit();
  }

  /**
   * Fetches the weights in the first format that the hub has.
   *
   * @param online false if the cache has a usable snapshot, which must do
   */
  void weights(String commit, boolean online) throws IOException, HubException {
    if (online
        && cache.has(commit, ModelFiles.DENSE + ModelFiles.CONFIG)
        && !obtain(commit, ModelFiles.DENSE + WeightFormat.SAFETENSORS.whole())) {
      obtain(commit, ModelFiles.DENSE + WeightFormat.PYTORCH.whole());
    }
    if (!online || hasPreferredWeights(commit)) {
      return;
    }
    if (weights(commit, WeightFormat.SAFETENSORS)) {
      return;
    }
    if (!weights(commit, WeightFormat.PYTORCH)) {
      throw HubException.invalid(
          "it has neither %s nor %s. Choose a model or revision with one of them"
              .formatted(WeightFormat.SAFETENSORS.whole(), WeightFormat.PYTORCH.whole()));
    }
    for (String file : SAFETENSORS_FILES) {
      cache.markAbsent(commit, file);
    }
  }

  /**
   * Python may have cached PyTorch's file of a model that has safetensors too. Taking it would give
   * the model another digest than on other machines.
   */
  private boolean hasPreferredWeights(String commit) throws IOException {
    Path snapshot = cache.snapshot(commit);
    return ModelFiles.usable(snapshot, WeightFormat.SAFETENSORS)
        || (ModelFiles.usable(snapshot, WeightFormat.PYTORCH)
            && SAFETENSORS_FILES.stream().allMatch(file -> cache.knownAbsent(commit, file)));
  }

  /** Returns whether the hub has weights of this format, which are then in the snapshot. */
  private boolean weights(String commit, WeightFormat format) throws IOException, HubException {
    if (ModelFiles.usable(cache.snapshot(commit), format)) {
      return true;
    }
    Optional<RemoteFile> whole = repository.describe(commit, format.whole());
    if (whole.isPresent()) {
      downloadWeights(List.of(whole.get()), 0);
      return true;
    }
    if (!obtain(commit, format.index())) {
      return adapterWeights(commit, format);
    }
    List<RemoteFile> lacking = new ArrayList<>();
    long cachedBytes = 0;
    for (String shard : ModelFiles.shards(cache.snapshot(commit), format)) {
      if (cache.has(commit, shard)) {
        cachedBytes += Files.size(cache.snapshot(commit).resolve(shard));
      } else {
        lacking.add(
            repository
                .describe(commit, shard)
                .orElseThrow(() ->
                    ModelFiles.badIndex(
                        format, "names " + shard + ", which the hub does not have")));
      }
    }
    downloadWeights(lacking, cachedBytes);
    return true;
  }

  private boolean adapterWeights(String commit, WeightFormat format)
      throws IOException, HubException {
    Optional<RemoteFile> weights = repository.describe(commit, format.adapter());
    if (weights.isEmpty() || !obtain(commit, ModelFiles.ADAPTER_CONFIG)) {
      return false;
    }
    obtain(commit, ModelFiles.ADAPTED_CONFIG);
    downloadWeights(List.of(weights.get()), 0);
    return true;
  }

  /** The sizes of all files refuse a model that is too large, before the first of them comes. */
  private void downloadWeights(List<RemoteFile> lacking, long cachedBytes)
      throws IOException, HubException {
    // As doubles, which no stated sizes overflow.
    double bytes =
        cachedBytes + lacking.stream().mapToDouble(file -> Math.max(0, file.size())).sum();
    Optional<String> objection = BaseModel.objectionToSize("it", (long) bytes);
    if (objection.isPresent()) {
      throw HubException.invalid(objection.get());
    }
    for (RemoteFile file : lacking) {
      download(file);
    }
  }

  /** Returns whether the commit has the file, which is then in the snapshot. */
  boolean obtain(String commit, String file) throws IOException, HubException {
    // Missing weights are always asked for again: a mirror may have them tomorrow.
    boolean optional = ModelFiles.OPTIONAL.contains(file) || file.equals(ModelFiles.PROCESSOR);
    if (!cache.has(commit, file) && !(optional && cache.knownAbsent(commit, file))) {
      Optional<RemoteFile> remote = repository.describe(commit, file);
      if (remote.isPresent()) {
        download(remote.get());
      } else if (optional) {
        cache.markAbsent(commit, file);
      }
    }
    return cache.has(commit, file);
  }

  private void download(RemoteFile file) throws IOException, HubException {
    new Download(file, repository, backoff, progress).into(cache);
  }
}
