package io.tributary.client.data.images;

import java.util.function.IntToDoubleFunction;

/**
 * A decoded image.
 *
 * @param deep whether its values need 16 bits
 * @param values from 0 for black to 1, row by row, the channels of a pixel together
 */
public record Pixels(
    int width, int height, int channels, boolean deep, IntToDoubleFunction values) {}
