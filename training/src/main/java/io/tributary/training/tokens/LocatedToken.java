package io.tributary.training.tokens;

/**
 * A token with the characters that it stands for, as indices of a Java string.
 *
 * @param end after its last; the tokens of one character's bytes all have that character
 */
public record LocatedToken(int id, int start, int end) {}
