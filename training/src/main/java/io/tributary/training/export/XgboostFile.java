package io.tributary.training.export;

import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.analysis.trees.Ensemble;
import io.tributary.common.analysis.trees.XgboostJson;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.store.NewTarget;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** The export of boosted trees. Only the weights tell which analysis a model is. */
final class XgboostFile implements ModelExport.Plan {
  XgboostFile(ModelConfig config, WeightType type) {
    if (!AnalysisState.isOne(config)) {
      throw noTrees();
    }
    if (type != WeightType.F32) {
      throw UserErrorException.usage("xgboost has only f32: leave out --type");
    }
  }

  private static UserErrorException noTrees() {
    return UserErrorException.usage(
        "the format xgboost is for a completed analysis with method: trees, and this is none: `tributary model show` says what it is");
  }

  @Override
  public boolean directory() {
    return false;
  }

  @Override
  public void write(float[] weights, Map<String, String> metadata, Path out) throws IOException {
    if (!(AnalysisState.of(weights).model().orElse(null) instanceof Ensemble trees)) {
      throw noTrees();
    }
    if (trees.mayCutAtZero()) {
      throw UserErrorException.usage(
          "these trees answer 0 in place of a negative number, which XGBoost cannot do: take --format tributary, or run the job without analysis.trees.non-negative, which grows the same trees");
    }
    byte[] json = new XgboostJson(trees).bytes(metadata);
    NewTarget.file(out, file -> file.write(json));
  }
}
