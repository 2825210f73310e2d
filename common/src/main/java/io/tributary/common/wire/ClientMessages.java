package io.tributary.common.wire;

import com.google.protobuf.ByteString;
import io.tributary.common.config.OneLine;
import io.tributary.common.wire.v1.BaseRequest;
import io.tributary.common.wire.v1.CertificateRequest;
import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.Consent;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.EvaluationReport;
import io.tributary.common.wire.v1.LogRequest;
import io.tributary.common.wire.v1.ModelRequest;
import io.tributary.common.wire.v1.Obstacle;
import io.tributary.common.wire.v1.OpenAnswer;
import io.tributary.common.wire.v1.Refusal;
import io.tributary.common.wire.v1.RefusalCode;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.common.wire.v1.TaskAccepted;
import io.tributary.common.wire.v1.TaskAnswer;
import io.tributary.common.wire.v1.TaskProgress;
import io.tributary.common.wire.v1.TaskRefused;
import io.tributary.common.wire.v1.TaskStage;
import io.tributary.common.wire.v1.UploadCommit;
import io.tributary.common.wire.v1.UploadOffer;
import io.tributary.common.wire.v1.UploadStatus;
import io.tributary.common.wire.v1.Verdict;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Every message that a client sends, in one place: what is not built here does not leave a site,
 * but for the bytes of an update. Simulated clients, benchmarks and tests speak with the same.
 */
public final class ClientMessages {
  /** Most receipts that one log request asks for. */
  public static final int MAX_RECEIPT_ROUNDS = 64;

  private ClientMessages() {}

  /** Takes a task on, and says which chunks of its model are to be sent. */
  public static Envelope accepted(TaskId task, ChunkSet lackingOfModel) {
    return answer(
        TaskAnswer.newBuilder()
            .setKey(task.toProto())
            .setAccepted(
                TaskAccepted.newBuilder()
                    .setLackingModelChunks(ByteString.copyFrom(lackingOfModel.toBytes()))));
  }

  /** Refuses a task, also one that was taken on. */
  public static Envelope refused(TaskId task, String reason) {
    return answer(
        TaskAnswer.newBuilder()
            .setKey(task.toProto())
            .setRefused(TaskRefused.newBuilder().setReason(OneLine.of(reason))));
  }

  /** Tells how far a task's work is. */
  public static Envelope progress(TaskId task, long done, long total) {
    TaskStage stage =
        switch (task.kind()) {
          case TRAIN -> TaskStage.TASK_STAGE_TRAINING;
          case EVALUATE -> TaskStage.TASK_STAGE_EVALUATING;
        };
    return Envelope.newBuilder()
        .setTaskProgress(
            TaskProgress.newBuilder()
                .setKey(task.toProto())
                .setStage(stage)
                .setDone(done)
                .setTotal(total))
        .build();
  }

  /**
   * Offers an update; the answer is an {@link UploadStatus}.
   *
   * @param weight examples that it stands for
   * @param metrics those that the job declares
   */
  public static Envelope uploadOffer(
      TaskId task, Manifest update, long weight, Map<String, Double> metrics) {
    return Envelope.newBuilder()
        .setUploadOffer(
            UploadOffer.newBuilder()
                .setKey(task.toProto())
                .setUpdate(update.toProto())
                .setWeight(weight)
                .putAllMetrics(metrics))
        .build();
  }

  /**
   * Reads which chunks of an update the coordinator lacks.
   *
   * @throws ProtocolException if they are not chunks of this update
   */
  public static ChunkSet lackingOf(Manifest update, UploadStatus status) {
    return ChunkSet.fromBytes(update.chunkCount(), status.getLackingChunks().toByteArray());
  }

  /**
   * Adds the site's key of a masked run to an acceptance, or with the context (hexadecimal) to an
   * upload offer.
   */
  public static Envelope masked(Envelope plain, Optional<SignedStatement> siteKey, String context) {
    Envelope.Builder message = plain.toBuilder();
    if (plain.hasTaskAnswer()) {
      siteKey.ifPresent(message.getTaskAnswerBuilder().getAcceptedBuilder()::setSiteKey);
    } else if (context != null) {
      siteKey.ifPresent(
          message.getUploadOfferBuilder().setContext(ByteString.fromHex(context))::setSiteKey);
    }
    return message.build();
  }

  /** Answers as a member. */
  public static Envelope opening(TaskId task, OpenAnswer.Builder answer) {
    return Envelope.newBuilder().setOpenAnswer(answer.setKey(task.toProto())).build();
  }

  /** Asks the coordinator to count an update, all of whose chunks were sent. */
  public static Envelope uploadCommit(TaskId task) {
    return Envelope.newBuilder()
        .setUploadCommit(UploadCommit.newBuilder().setKey(task.toProto()))
        .build();
  }

  /**
   * Reports an evaluation.
   *
   * @param lossTotal sum of the losses of all predictions, in nats
   * @param exampleCount how many bytes were predicted
   */
  public static Envelope report(TaskId task, double lossTotal, long exampleCount) {
    return report(task, lossTotal, exampleCount, List.of(), List.of());
  }

  /** Reports an evaluation with what the model answered. */
  public static Envelope report(
      TaskId task,
      double lossTotal,
      long exampleCount,
      List<Long> answerCounts,
      List<BigDecimal> answerSums) {
    return report(task, lossTotal, exampleCount, answerCounts, answerSums, List.of());
  }

  /** The same with a classifier's examples by their log-odds. */
  public static Envelope report(
      TaskId task,
      double lossTotal,
      long exampleCount,
      List<Long> answerCounts,
      List<BigDecimal> answerSums,
      List<Long> answerRanks) {
    return Envelope.newBuilder()
        .setEvaluationReport(
            EvaluationReport.newBuilder()
                .setKey(task.toProto())
                .setLossTotal(lossTotal)
                .setExampleCount(exampleCount)
                .addAllAnswerCounts(answerCounts)
                .addAllAnswerRanks(answerRanks)
                .addAllAnswerSums(answerSums.stream().map(BigDecimal::doubleValue).toList()))
        .build();
  }

  /** Says whether the site could take part in a job. */
  public static Envelope checked(long id, SiteCheck check, Obstacle obstacle) {
    CheckAnswer.Builder answer =
        CheckAnswer.newBuilder()
            .setId(id)
            .addAllMissingColumns(check.missingColumns())
            .putAllUnknownValues(check.unknownValues())
            .putAllUnseenValues(check.unseenValues())
            .putAllFilledValues(check.filledValues())
            .addAllOtherUnits(check.otherUnits());
    Optional.ofNullable(check.usableRows()).ifPresent(answer::setUsableRows);
    Optional.ofNullable(check.refusal())
        .map(OneLine::of)
        .ifPresent(why -> answer.setReason(why).setObstacle(obstacle));
    return Envelope.newBuilder().setCheckAnswer(answer).build();
  }

  /** Asks for a completed job's finished model, from a byte on. */
  public static Envelope modelRequest(String run, long offset) {
    return Envelope.newBuilder()
        .setModelRequest(ModelRequest.newBuilder().setRunId(run).setOffset(offset))
        .build();
  }

  /** Asks for a job's log from an entry on. */
  public static Envelope logRequest(String run, int fromSequence) {
    return logRequest(run, fromSequence, List.of());
  }

  /** The same, and for the site's receipts of at most {@link #MAX_RECEIPT_ROUNDS} rounds. */
  public static Envelope logRequest(String run, int fromSequence, List<Integer> receiptRounds) {
    return Envelope.newBuilder()
        .setLogRequest(
            LogRequest.newBuilder()
                .setRunId(run)
                .setFromSequence(fromSequence)
                .addAllReceiptRounds(receiptRounds))
        .build();
  }

  /** Asks for a first certificate, with the secret of an invitation. */
  public static Envelope enrolment(byte[] pkcs10, byte[] secret) {
    return Envelope.newBuilder()
        .setCertificateRequest(
            CertificateRequest.newBuilder()
                .setPkcs10(ByteString.copyFrom(pkcs10))
                .setSecret(ByteString.copyFrom(secret)))
        .build();
  }

  /**
   * Asks whether the connection's certificate is good, and for a later one if it is to be renewed.
   */
  public static Envelope certificate(boolean renew) {
    return Envelope.newBuilder()
        .setCertificateRequest(CertificateRequest.newBuilder().setRenew(renew))
        .build();
  }

  /** Says why the client closes the connection. */
  public static Refusal refusal(RefusalCode code, String reason) {
    return Refusal.newBuilder().setCode(code).setReason(OneLine.of(reason)).build();
  }

  private static Envelope answer(TaskAnswer.Builder answer) {
    return Envelope.newBuilder().setTaskAnswer(answer).build();
  }

  /** Whether a site takes tasks of a run now. */
  public static Envelope consent(String run, Verdict verdict, String reason) {
    return Envelope.newBuilder()
        .setConsent(
            Consent.newBuilder().setRunId(run).setVerdict(verdict).setReason(OneLine.of(reason)))
        .build();
  }

  /** The answer to a job that asks for statistics. */
  public static Envelope statistics(TaskId task, byte[] json) {
    return Envelope.newBuilder()
        .setEvaluationReport(
            EvaluationReport.newBuilder()
                .setKey(task.toProto())
                .setExampleCount(1)
                .setStatisticsJson(ByteString.copyFrom(json)))
        .build();
  }

  /** Asks for chunks of one of a job's files; with null, for their manifest. */
  public static Envelope baseRequest(TaskId task, String digest, ChunkSet lacking) {
    return Envelope.newBuilder()
        .setBaseRequest(
            BaseRequest.newBuilder()
                .setKey(task.toProto())
                .setDigest(digest)
                .setLackingChunks(
                    lacking == null ? ByteString.EMPTY : ByteString.copyFrom(lacking.toBytes())))
        .build();
  }
}
