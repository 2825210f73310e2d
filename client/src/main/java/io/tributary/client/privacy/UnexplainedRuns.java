package io.tributary.client.privacy;

import io.tributary.client.home.SiteHome;
import io.tributary.common.audit.Audit;
import io.tributary.common.receipts.LogFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs whose log a home has, but neither a receipt nor its own answer in the audit. */
final class UnexplainedRuns {
  private static final Pattern RUN_IN_AUDIT = Pattern.compile("\"run\":\"([^\"]+)\"");
  private static final Pattern ANSWER_IN_AUDIT =
      Pattern.compile("\"did\":\"(took|refused)-task\"|\"verdict\":\"refuses\"");

  private UnexplainedRuns() {}

  static List<String> in(Path home) throws IOException {
    SiteHome places = SiteHome.at(home);
    Set<String> answered = Files.exists(home.resolve("audit")) ? answeredRuns(home) : Set.of();
    return !Files.exists(places.log())
        ? List.of()
        : SiteHome.newestFirst(places.log(), "*" + LogFile.SUFFIX).stream()
            .map(log -> log.getFileName().toString().replace(LogFile.SUFFIX, ""))
            .filter(run -> !Files.exists(places.receipts().resolve(run)))
            .filter(run -> !answered.contains(run))
            .toList();
  }

  /** The audit must have a run's beginning: a restored home may answer for a run it took before. */
  private static Set<String> answeredRuns(Path home) {
    Set<String> begun = new HashSet<>();
    Set<String> answered = new HashSet<>();
    Set<String> watched = new HashSet<>(); // begun in this life of the client, so without a restore

    var _ =
        Audit.follow(
            home,
            0,
            line -> {
              if (line.contains("\"did\":\"started\"")) {
                watched.clear();
              }
              Matcher run = RUN_IN_AUDIT.matcher(line);
              if (!run.find()) {
                return;
              }
              if (line.contains("\"round\":0,") || line.contains("\"state\":\"queued\"")) {
                begun.add(run.group(1));
                watched.add(run.group(1));
              }
              if (ANSWER_IN_AUDIT.matcher(line).find()
                  || (watched.contains(run.group(1)) && line.contains("\"did\":\"ended-job\""))) {
                answered.add(run.group(1));
              }
            });
    answered.retainAll(begun);
    return answered;
  }
}
