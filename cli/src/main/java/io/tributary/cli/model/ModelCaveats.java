package io.tributary.cli.model;

import io.tributary.client.predict.AskedModel;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.TrainingJob;
import io.tributary.common.job.JobClasses;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Tells whoever uses a model what its history warns of. */
@NullMarked
public final class ModelCaveats {

  private ModelCaveats() {}

  private static List<String> caveatsOf(ModelHistory history) {
    List<String> caveats = new ArrayList<>(history.caveats());
    history
        .lastJob()
        .map(TrainingJob::classes)
        .filter(known -> !known.noisy() && !known.untrained().isEmpty())
        .ifPresent(known ->
            caveats.add(
                OneLine.of(
                    "The model has not learned these classes, so do not read their probabilities as risks: "
                        + JobClasses.listed(known.untrained()))));
    return caveats;
  }

  public static void print(AskedModel asked, PrintWriter err) {
    try {
      asked
          .history()
          .ifPresent(history -> caveatsOf(history).forEach(text -> err.println("note: " + text)));
    } catch (UserErrorException e) { // the answers do not rest on the history
      err.println("warning: " + e.getMessage());
    }
  }
}
