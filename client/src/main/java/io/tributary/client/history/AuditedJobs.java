package io.tributary.client.history;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.audit.Audit;
import io.tributary.common.store.Json;
import io.tributary.common.wire.TaskId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Sorts the lines of a site's audit by their jobs. It reads each line once. */
final class AuditedJobs {
  private final Path home;
  private long place;
  private long lines;
  private int damagedLines;

  private final List<Offer> offers = new ArrayList<>();
  private final Map<String, Offer> byRun = new HashMap<>();
  private final Map<String, Offer> newestByName = new HashMap<>();

  // By the digest of a job or of its file.
  private final Map<String, Map<Long, JobRecord.Decision>> decisions = new HashMap<>();
  private final Map<String, String> firstRead = new HashMap<>();
  private final Map<String, String> coveringFiles = new HashMap<>();

  AuditedJobs(Path home) {
    this.home = home;
  }

  void readOn() {
    if (Files.exists(home.resolve("audit"))) {
      place = Audit.follow(home, place, this::read);
    }
  }

  private void read(String text) {
    lines++;
    try {
      add(Json.MAPPER.readTree(text));
    } catch (JsonProcessingException e) {
      damagedLines++;
    }
  }

  private void add(JsonNode line) {
    String did = line.path("did").asText();
    String at = line.path("at").asText().replaceFirst("\\.\\d+Z$", "Z");
    String digest = line.path("job").asText();
    String run = line.path("run").asText();
    switch (did) {
      case "approved", "refused" ->
          decisions
              .computeIfAbsent(digest, _ -> new HashMap<>())
              .put(
                  lines,
                  new JobRecord.Decision(
                      at, line.path("who").asText(), did, line.path("reason").textValue()));
      case "read-job" -> firstRead.putIfAbsent(digest, at);
      case "covered-job" -> coveringFiles.put(digest, line.path("file").asText());
      case "checked-job", "named-values" -> current(line.path("name").asText(), at).add(did, line);
      case "sent-labels" ->
          named(line.path("name").asText()).ifPresent(offer -> offer.add(did, line));
      case "announced", "offered-update", "sent-evaluation" -> ofRun(run, at).add(did, line);
      case "joined-new-root" -> {
        offers.stream()
            .filter(offer -> !offer.hasEnded())
            .forEach(offer -> offer.end("ended here, since this site left that federation"));
        newestByName.clear();
      }
      default -> Optional.ofNullable(byRun.get(run)).ifPresent(offer -> offer.add(did, line));
    }
  }

  private Optional<Offer> named(String name) {
    return Optional.ofNullable(newestByName.get(name));
  }

  /** A draft has no run yet, so only its name leads to the job that it becomes. */
  private Offer current(String name, String at) {
    return named(name).filter(offer -> !offer.hasEnded()).orElseGet(() -> begin(name, at));
  }

  private Offer ofRun(String run, String at) {
    return byRun.computeIfAbsent(
        run,
        _ -> {
          String name = TaskId.jobNameOf(run);
          Offer offer = named(name).filter(it -> it.run == null).orElseGet(() -> begin(name, at));
          offer.run = run;
          return offer;
        });
  }

  private Offer begin(String name, String at) {
    Offer offer = new Offer(name, at);
    offers.add(offer);
    newestByName.put(name, offer);
    return offer;
  }

  /** The oldest first. */
  List<Offer> offers() {
    return offers;
  }

  /** Returns a job's digest, and that of the file whose approval covers it. */
  Stream<String> digestsOf(String digest) {
    return Stream.concat(Stream.of(digest), Stream.ofNullable(coveringFiles.get(digest)));
  }

  /** The oldest first. A file's decision is copied to the job that it covers, and counts once. */
  List<JobRecord.Decision> decisions(String digest) {
    List<JobRecord.Decision> all = new ArrayList<>();
    Map<Long, JobRecord.Decision> byLine = new TreeMap<>();
    digestsOf(digest).forEach(each -> byLine.putAll(decisions.getOrDefault(each, Map.of())));
    for (JobRecord.Decision made : byLine.values()) {
      if (all.isEmpty() || !made.repeats(all.getLast())) {
        all.add(made);
      }
    }
    return all;
  }

  Optional<String> firstRead(String digest) {
    return Optional.ofNullable(firstRead.get(digest));
  }

  int damagedLines() {
    return damagedLines;
  }
}
