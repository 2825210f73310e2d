package io.tributary.common.model;

/**
 * A labelled stretch of a text: an entity, or a word with its tag.
 *
 * @param start its first character or word
 * @param end after its last
 */
public record Span(int start, int end, String label) {}
