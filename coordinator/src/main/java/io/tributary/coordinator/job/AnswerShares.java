package io.tributary.coordinator.job;

import io.tributary.common.config.Kinds;
import io.tributary.common.job.Scores;
import io.tributary.common.measures.Measured;
import io.tributary.common.page.Sheet;
import io.tributary.common.scores.Interval;
import io.tributary.common.scores.RightAnswers;
import io.tributary.coordinator.round.Attendance;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Tells people how many of a language model's answers are right at each site, and whom it fails.
 */
@NullMarked
public final class AnswerShares {
  private static final int MAX_NAMED = 20;

  /** Below this share elsewhere, the answers may be prose, of which a few match by luck. */
  private static final double MIN_ELSEWHERE = 0.1;

  /** The model fails a site that has less than this part of the share elsewhere. */
  private static final double FAILING_PART = 1 / 3.0;

  private final RoundRecord.HeldOut scored;
  private final List<RoundRecord.SiteLoss> worstFirst;

  private AnswerShares(RoundRecord.HeldOut scored) {
    this.scored = scored;
    this.worstFirst =
        scored.sites().stream()
            .filter(site -> site.rightAnswers() != null)
            .sorted(Comparator.comparingDouble(site -> site.rightAnswers().share()))
            .toList();
  }

  /** Empty unless the evaluation has counted whole answers. */
  public static Optional<AnswerShares> of(RoundRecord.@Nullable HeldOut scored) {
    return Optional.ofNullable(scored)
        .filter(any -> any.rightAnswers() != null)
        .map(AnswerShares::new);
  }

  /** Returns a phrase such as "0.375 (3 of 8)". */
  public static String shown(RightAnswers answers) {
    return new Measured(answers.share(), null, answers).toString();
  }

  /** Names the sites with a loss and no count. They may be just those that the model fails. */
  public static List<String> uncounted(RoundRecord.HeldOut scored) {
    return scored.sites().stream()
        .filter(site ->
            scored.rightAnswers() != null && site.loss() != null && site.rightAnswers() == null)
        .map(RoundRecord.SiteLoss::site)
        .toList();
  }

  /** The share over the sites that validated, unless one of them has no count. */
  public String pooled() {
    if (!uncounted(scored).isEmpty()) {
      return "unknown, without a count from " + Attendance.names(uncounted(scored));
    }
    return shown(scored.rightAnswers())
        + (worstFirst.size() == scored.sites().size()
            ? ""
            : " at %s of %s sites".formatted(worstFirst.size(), scored.sites().size()));
  }

  /** The lines for the end of a run. */
  public List<JobNote> notes() {
    List<JobNote> notes = new ArrayList<>();
    if (scored.rightAnswers().calls() != null) {
      notes.add(
          JobNote.result(
              "call accuracy (answers that call tools): " + shown(scored.rightAnswers().calls())));
      if (!worstFirst.isEmpty()) {
        notes.add(JobNote.result("  by site: " + callsBySite()));
      }
    }
    notes.add(JobNote.result("answer accuracy (every token is right): " + pooled()));
    if (scored.rightAnswers().right() == 0) {
      notes.add(JobNote.result("  " + legend()));
    } else if (!worstFirst.isEmpty()) {
      notes.add(JobNote.result("  by site: " + named(worstFirst)));
    }
    warnings().stream().map(JobNote::warning).forEach(notes::add);
    return notes;
  }

  private String callsBySite() {
    return named(
        worstFirst.stream()
            .filter(site -> site.rightAnswers().calls() != null)
            .map(site -> Kinds.with(site, "right-answers", site.rightAnswers().calls()))
            .sorted(Comparator.comparingDouble(site -> site.rightAnswers().share()))
            .toList());
  }

  private String legend() {
    return scored.rightAnswers().right() == 0
        ? "No answer is right in every token. That is usual for free text, which `tributary evaluate` scores by generated answers. If answers must be exact, the model has not learned them."
        : "An answer is right if each of its tokens is the model's likeliest. Free text can be right with different wording, so score it by `tributary evaluate`.";
  }

  /** The table of the sites, and what it says. A test set has none. */
  public List<Sheet.Section> sections() {
    if (worstFirst.isEmpty()) {
      return List.of();
    }
    List<String> lines = new ArrayList<>(warnings());
    Sheet.Look look = lines.isEmpty() ? Sheet.Look.PLAIN : Sheet.Look.WARN;
    lines.add(legend());
    if (!uncounted(scored).isEmpty()) {
      lines.add(
          "A site has no count if its policy, trainer or release gives none, or if it has no whole answer.");
    }
    return List.of(
        new Sheet.Table(
            "Right answers by site",
            List.of("site", "loss", "answers", "right", "answer accuracy"),
            scored.sites().stream().map(AnswerShares::row).toList()),
        new Sheet.Prose("About the answers", look, lines));
  }

  private static List<Object> row(RoundRecord.SiteLoss site) {
    Optional<RightAnswers> own = Optional.ofNullable(site.rightAnswers());
    return Sheet.row(
        site.site(),
        site.loss(),
        own.map(RightAnswers::total).orElse(null),
        own.map(RightAnswers::right).orElse(null),
        own.map(of -> new Sheet.Figure(of.share(), Scores.shown(of.share(), null))).orElse(null));
  }

  /** Names the sites that the model fails. A small site seldom has enough answers to be sure. */
  public List<String> warnings() {
    // Sites without a right answer are no measure, or a large one would hide the others.
    long served =
        worstFirst.stream()
            .map(RoundRecord.SiteLoss::rightAnswers)
            .filter(own -> own.right() > 0)
            .mapToLong(RightAnswers::total)
            .sum();
    List<RoundRecord.SiteLoss> sure = new ArrayList<>();
    List<RoundRecord.SiteLoss> unsure = new ArrayList<>();
    for (RoundRecord.SiteLoss site : worstFirst) {
      RightAnswers own = site.rightAnswers();
      double others = (double) (own.right() > 0 ? served - own.total() : served);
      double elsewhere = others == 0 ? 0 : (scored.rightAnswers().right() - own.right()) / others;
      if (elsewhere >= MIN_ELSEWHERE && own.share() < FAILING_PART * elsewhere) {
        boolean apart =
            Interval.wilson(own.share(), (double) own.total()).upper()
                < Interval.wilson(elsewhere, others).lower();
        (apart ? sure : unsure).add(site);
      }
    }
    List<String> warnings = new ArrayList<>();
    if (!sure.isEmpty()) {
      warnings.add(
          "The model fails where far fewer answers are right than elsewhere, unless they are prose: "
              + named(sure)
              + ".");
    }
    if (!unsure.isEmpty()) {
      warnings.add(
          "The model may fail where far fewer answers are right than elsewhere: "
              + named(unsure)
              + ". So few answers leave room for chance: run `evaluate` on more.");
    }
    return warnings;
  }

  private static String named(List<RoundRecord.SiteLoss> sites) {
    return sites.stream()
            .limit(MAX_NAMED)
            .map(site -> site.site() + " " + shown(site.rightAnswers()))
            .collect(Collectors.joining(", "))
        + (sites.size() > MAX_NAMED ? " and " + (sites.size() - MAX_NAMED) + " more" : "");
  }
}
