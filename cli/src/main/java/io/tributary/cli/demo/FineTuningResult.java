package io.tributary.cli.demo;

import com.fasterxml.jackson.annotation.JsonInclude;

/**
 * What {@link FineTuningDemo} measured: the last line of {@code --output json}. Losses are
 * validation losses in nats per token.
 *
 * @param model its name on the hub, or the preset that stood in
 * @param sitesRejoined killed sites that the coordinator saw connected again
 * @param modelDirectory absent if the model could not be kept
 * @param seconds without the download
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record FineTuningResult(
    String model,
    boolean pretrained,
    int sitesStarted,
    int sitesKilled,
    int sitesRejoined,
    double lossBefore,
    double lossAfter,
    String prompt,
    String textBefore,
    String textAfter,
    String modelDirectory,
    double seconds) {}
