package io.tributary.training.backend;

/**
 * The operands of {@code scale · a · b}. After the transpose, a is (m, k) and b is (k, n), and the
 * result is (m, n).
 */
public record Matmul(Tensor a, Tensor b, Transpose transpose, float scale) {}
