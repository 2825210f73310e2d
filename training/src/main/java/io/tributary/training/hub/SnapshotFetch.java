package io.tributary.training.hub;

import java.io.IOException;
import java.util.Optional;

/** Completes one snapshot in the cache, asking the hub only for what the cache does not know. */
final class SnapshotFetch {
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
    // Asked for even if cached: a mirror's bare 404 means "no such file" only if it has the commit.
    RemoteFile config =
        repository
            .describe(revision, ModelFiles.CONFIG)
            .orElseThrow(
                () ->
                    HubException.invalid(
                        ("it has no %s at revision %s. Check the name and the revision,"
                                + " and that it is a transformers model")
                            .formatted(ModelFiles.CONFIG, revision)));
    if (!cache.has(config.commit(), config.name())) {
      download(config);
    }
    for (String file : ModelFiles.OPTIONAL) {
      obtain(config.commit(), file);
    }
    return config.commit();
  }

  void weights(String commit) throws IOException, HubException {
    if (cache.has(commit, ModelFiles.DENSE + ModelFiles.CONFIG)) {
      obtain(commit, ModelFiles.DENSE + ModelFiles.WEIGHTS);
    }
    if (ModelFiles.usable(cache.snapshot(commit)) || obtain(commit, ModelFiles.WEIGHTS)) {
      return;
    }
    if (!obtain(commit, ModelFiles.INDEX)) {
      throw noSafetensors(commit);
    }
    for (String shard : ModelFiles.shards(cache.snapshot(commit))) {
      if (!obtain(commit, shard)) {
        throw ModelFiles.badIndex("names " + shard + ", which the hub does not have");
      }
    }
  }

  /** Returns whether the commit has the file, which is then in the snapshot. */
  private boolean obtain(String commit, String file) throws IOException, HubException {
    // Missing weights are always asked for again: a mirror may have them tomorrow.
    boolean optional = ModelFiles.OPTIONAL.contains(file);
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

  private HubException noSafetensors(String commit) throws HubException {
    for (String pickle : ModelFiles.PICKLES) {
      if (repository.describe(commit, pickle).isPresent()) {
        return HubException.invalid(
            "its weights are only a pickle ("
                + pickle
                + "), which can run code and is never read."
                + " Convert it to safetensors with save_pretrained, and name that directory");
      }
    }
    return HubException.invalid(
        "it has no " + ModelFiles.WEIGHTS + ". Choose a model or revision with safetensors");
  }
}
