package io.tributary.coordinator.results;

import java.util.Map;

/**
 * The result of a completed analysis: {@code GET /v1/jobs/NAME/result}. Component names are the
 * JSON's keys and part of the contract.
 *
 * @param analysis every figure at full precision
 * @param text the same as tables for people
 */
public record JobResult(Map<String, Object> analysis, String text) {}
