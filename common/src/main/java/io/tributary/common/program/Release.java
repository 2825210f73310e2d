package io.tributary.common.program;

/** One kind of upload of a job: how often it may leave a site, and how long each can be. */
public record Release(Payload payload, int maxCount, long maxBytes) {}
