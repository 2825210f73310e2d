package io.tributary.training.hub;

import java.nio.file.Path;

/**
 * One commit of a model in the cache.
 *
 * @param name as it was asked for
 * @param commit 40 hexadecimal digits
 * @param directory a Hugging Face model directory, only to be read; its files may be links
 */
public record Snapshot(String name, String commit, Path directory) {}
