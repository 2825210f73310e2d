package io.tributary.simulation.virtual;

import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.Sha256;
import io.tributary.coordinator.job.ModelReference;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.training.Evaluation;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.TableEngine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;

/** Judges models on rows that no site has. All workers help, and their number changes no bit. */
record TestRows(JobSpec job, ScaledRows rows) {
  private static final int PIECE_ROWS = 1_024;

  RoundRecord.HeldOut judge(ModelReference model, WorkerPool workers) {
    try {
      float[] weights = FloatFile.values(ByteBuffer.wrap(Files.readAllBytes(model.weights())));
      List<WorkerPool.Piece<Evaluation>> pieces = new ArrayList<>();
      for (int first = 0; first < rows.count(); first += PIECE_ROWS) {
        int from = first;
        ScaledRows piece =
            new ScaledRows(
                Math.min(PIECE_ROWS, rows.count() - from),
                (row, into) -> rows.source().read(from + row, into));
        pieces.add(
            workers.submit(
                from,
                1,
                0,
                false,
                control ->
                    workers.train(
                        engine -> {
                          try (TableEngine own =
                              TableEngine.of(engine, (TableConfig) job.modelConfig(), weights)) {
                            return own.evaluate(piece, done -> control.checkNotCancelled());
                          }
                        })));
      }
      double loss = 0;
      AnswerSums answers = AnswerSums.NONE;
      for (WorkerPool.Piece<Evaluation> piece : pieces) {
        Evaluation part = piece.take();
        loss += part.totalLoss();
        answers = Double.isFinite(loss) ? answers.plus(part.answers()) : AnswerSums.NONE;
      }
      return Double.isFinite(loss)
          ? new RoundRecord.HeldOut(
              loss / rows.count(),
              loss,
              rows.count(),
              "on the test data",
              List.of(),
              answers.scores(job.data(), rows.count()),
              null)
          : new RoundRecord.HeldOut(
              null, 0, 0, "no loss: on the test data it is " + loss, List.of());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (ExecutionException e) {
      throw new IllegalStateException(
          "the test of round " + model.round() + " failed", e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while a model was tested", e);
    }
  }

  /** Equal for equal rows. */
  String digest() {
    var all = Sha256.begin();
    float[] row = new float[((TableConfig) job.modelConfig()).inputs() + 1];
    for (int r = 0; r < rows.count(); r++) {
      rows.source().read(r, row);
      all.update(FloatFile.bytes(row).array());
    }
    return Sha256.hex(all);
  }
}
