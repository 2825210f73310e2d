/**
 * The CPU back end: matrices in native memory, matmul by oneDNN or OpenBLAS, and everything else in
 * fused loops over rows. docs/design/engines.md has the reasons.
 */
package io.tributary.training.backend.cpu;
