package io.tributary.training.pretrained.formats;

import io.tributary.common.config.UserErrorException;
import java.util.regex.Pattern;

/** The cause of an error that refuses one key of a {@code config.json}. */
public final class RefusedKey extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** Not unknown keys, relative positions or a window in Llama: transformers would ignore them. */
  private static final Pattern OF_TRANSFORMERS =
      Pattern.compile(
          "rope_(scaling|parameters)\\.(rope_)?type|(attention|mlp)_bias|use_sliding_window|layer_types"
              + "|use_swiglu_ffn|qkv_bias|hidden_act|activation(_function)?|scale_attn_(weights|by_inverse_layer_idx)");

  /** Takes the key, with a dot after each group that it is in. */
  public RefusedKey(String key) {
    super(key);
  }

  /** Whether an error refuses a variant of a native family that transformers computes. */
  public static boolean needsTransformers(UserErrorException error) {
    return error.getCause() instanceof RefusedKey key
        && OF_TRANSFORMERS.matcher(key.getMessage()).matches();
  }
}
