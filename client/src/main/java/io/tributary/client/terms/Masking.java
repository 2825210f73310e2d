package io.tributary.client.terms;

import io.tributary.common.masks.MaskKey;
import io.tributary.common.masks.Members;
import java.util.random.RandomGenerator;

/** All that the training thread needs to mask one update. */
public record Masking(Members members, MaskKey key, RandomGenerator secrets) {}
