package io.tributary.common.model;

import io.tributary.common.tensor.TensorSpec;
import io.tributary.common.tensor.TensorSpec.Role;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the buffers of an external network: those that its job states, and batch norm's running
 * statistics by the names that the frameworks give them.
 */
final class TensorRoles {
  private static final Pattern PYTORCH_OR_KERAS =
      Pattern.compile("(.*[./_])?(running_(mean|var)|moving_(mean|variance))(:\\d+)?");
  private static final Pattern DL4J = Pattern.compile("(.+)_(mean|var|log10stdev)");
  private static final Pattern VARIANCE = Pattern.compile(".*_var(iance)?(:\\d+)?");

  private final Map<String, ExternalConfig.Tensor> byName = new HashMap<>();

  TensorRoles(List<ExternalConfig.Tensor> tensors) {
    tensors.forEach(tensor -> byName.put(tensor.name(), tensor));
  }

  Role of(TensorSpec tensor) {
    String name = tensor.name();
    boolean statistic = PYTORCH_OR_KERAS.matcher(name).matches() || isOfDl4j(name);
    if (!Objects.requireNonNullElse(byName.get(name).buffer(), statistic)) {
      return Role.PARAMETER;
    }
    return statistic && VARIANCE.matcher(name).matches() ? Role.VARIANCE : Role.BUFFER;
  }

  /** The ending alone is no proof: an autoencoder may learn {@code w_mean} and {@code w_var}. */
  private boolean isOfDl4j(String name) {
    Matcher parts = DL4J.matcher(name);
    if (!parts.matches()) {
      return false;
    }
    String layer = parts.group(1);
    return byName.containsKey(layer + "_gamma")
        || byName.containsKey(layer + "_log10stdev")
        || layer.chars().allMatch(Character::isDigit);
  }
}
