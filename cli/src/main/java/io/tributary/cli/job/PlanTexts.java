package io.tributary.cli.job;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.stated.Submission;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.planning.Plan;
import io.tributary.coordinator.planning.PlanView;
import io.tributary.coordinator.round.Attendance;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Shows a job's plan in a terminal, and asks about one that has a cost. */
@NullMarked
final class PlanTexts {
  private PlanTexts() {}

  static Stream<String> method(PlanView plan) {
    return Stream.ofNullable(plan.methodName()).map(name -> "method: " + name);
  }

  static Stream<String> sites(PlanView plan) {
    SortedMap<String, String> later = new TreeMap<>(plan.away());
    plan.checks()
        .forEach((site, check) -> {
          if (check.refusal() != null && plan.undecided().contains(site)) {
            later.putIfAbsent(site, check.refusal());
          }
        });
    return Stream.of(
            Map.entry("taking part: ", Attendance.names(plan.accepting())),
            Map.entry("not yet: ", Attendance.listed(later)),
            Map.entry("not taking part: ", Attendance.listed(plan.declining())))
        .filter(line -> !line.getValue().isEmpty())
        .map(line -> line.getKey() + line.getValue());
  }

  static Stream<String> notes(PlanView plan) {
    return Stream.concat(
        plan.notes().stream(),
        Stream.concat(plan.costs().stream(), plan.warnings().stream())
            .map(text -> BestRound.WARNING + text));
  }

  static Stream<String> advice(PlanView plan) {
    return plan.alternatives().stream()
        .map(other -> Plan.Alternative.advice(other.action(), other.keys()));
  }

  static Optional<String> outcome(PlanView plan) {
    return switch (plan.outcome()) {
      case RUN -> Optional.empty();
      case WAIT -> Optional.of("The job has to wait for sites that are away or have not decided.");
      case REFUSE ->
          Optional.of(
              "With these sites, the job cannot reach its quorum of " + plan.quorum() + ".");
    };
  }

  /**
   * Returns the job that the lead chooses. A script may have a terminal too, so silence goes on.
   */
  static Submission choose(
      PlanView plan, Submission job, BufferedReader in, PrintWriter out, Duration patience) {
    Map<String, PlanView.Alternative> others = new LinkedHashMap<>();
    plan.alternatives().forEach(other -> others.put(Integer.toString(others.size() + 1), other));
    others.forEach((key, other) -> out.println("  " + key + "  " + other.action()));
    out.println("  y  Start as planned (the default after " + patience.toSeconds() + " seconds)");
    out.println("  q  Submit nothing");
    while (true) {
      out.print("Type one of these, and Enter: ");
      out.flush();
      String answer = lineWithin(patience, in).orElse("y").strip();
      out.println();
      if (answer.equalsIgnoreCase("q")) {
        throw UserErrorException.refused("nothing was submitted");
      } else if (answer.equalsIgnoreCase("y")) {
        return job;
      } else if (others.containsKey(answer)) {
        return Submission.read(
            others.get(answer).body().getBytes(StandardCharsets.UTF_8), "the job");
      }
    }
  }

  /** A read that blocks would stop a command in the background. */
  private static Optional<String> lineWithin(Duration patience, BufferedReader in) {
    long end = System.nanoTime() + patience.toNanos();
    try {
      while (!in.ready() && System.nanoTime() - end < 0) {
        Thread.sleep(50);
      }
      return in.ready() ? Optional.ofNullable(in.readLine()) : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.of("q");
    }
  }
}
