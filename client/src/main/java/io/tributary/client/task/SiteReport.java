package io.tributary.client.task;

import com.google.protobuf.ByteString;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.scores.ComparisonCounts;
import io.tributary.common.scores.RightAnswers;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.EvaluationReport;
import io.tributary.common.wire.v1.MainScore;
import io.tributary.common.wire.v1.MaskedScores;
import io.tributary.common.wire.v1.PrivateReport;
import java.util.BitSet;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A site's answer to a task of evaluation. */
@NullMarked
public record SiteReport(
    LocalEvaluation evaluation,
    @Nullable PrivateReport privacy,
    Optional<BitSet> trainingClasses,
    @Nullable MainScore mainScore,
    @Nullable MaskedScores masked,
    @Nullable ComparisonCounts comparison) {
  SiteReport(LocalEvaluation evaluation, @Nullable PrivateReport privacy) {
    this(evaluation, privacy, Optional.empty(), null, null, null);
  }

  static SiteReport of(ComparisonCounts counts) {
    return new SiteReport(new LocalEvaluation(0, 1), null, Optional.empty(), null, null, counts);
  }

  SiteReport with(MaskedScores part) {
    return new SiteReport(evaluation, privacy, trainingClasses, mainScore, part, comparison);
  }

  Envelope message(TaskId task) {
    if (evaluation.statistics() != null) {
      return ClientMessages.statistics(task, ConfigReader.toCanonicalJson(evaluation.statistics()));
    }
    AnswerSums answers = evaluation.answers();
    Envelope plain =
        ClientMessages.report(
            task,
            evaluation.lossTotal(),
            evaluation.exampleCount(),
            answers.counts(),
            answers.sums(),
            answers.ranks());
    EvaluationReport.Builder report =
        plain.getEvaluationReport().toBuilder().addAllThresholdCounts(answers.byThreshold());
    Optional.ofNullable(evaluation.rightAnswers())
        .ifPresent(
            counted -> report.setWholeAnswers(counted.total()).setRightAnswers(counted.right()));
    Optional.ofNullable(evaluation.rightAnswers())
        .map(RightAnswers::calls)
        .ifPresent(calls -> report.setWholeCalls(calls.total()).setRightCalls(calls.right()));
    Optional.ofNullable(privacy).ifPresent(report::setPrivacy);
    Optional.ofNullable(mainScore).ifPresent(report::setMainScore);
    Optional.ofNullable(masked).ifPresent(report::setMaskedScores);
    Optional.ofNullable(comparison)
        .map(counts -> ByteString.copyFrom(ConfigReader.toCanonicalJson(counts)))
        .ifPresent(report::setComparisonJson);
    trainingClasses.ifPresent(
        bits -> report.setTrainingClasses(ByteString.copyFrom(bits.toByteArray())));
    return plain.toBuilder().setEvaluationReport(report).build();
  }
}
