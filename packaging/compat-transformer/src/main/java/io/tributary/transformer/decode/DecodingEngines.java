package io.tributary.transformer.decode;

/**
 * The engines that there are.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.decode.DecodingEngines}.
 */
@Deprecated
public final class DecodingEngines {
  private DecodingEngines() {}

  public static DecodingEngine.Factory cached() {
    return (config, parameters, sequences) ->
        new ForwardedEngine(
            io.tributary.training.decode.DecodingEngines.cached()
                .open(config, parameters, sequences),
            config,
            sequences);
  }

  public static DecodingEngine.Factory uncached() {
    return (config, parameters, sequences) ->
        new ForwardedEngine(
            io.tributary.training.decode.DecodingEngines.uncached()
                .open(config, parameters, sequences),
            config,
            sequences);
  }
}
