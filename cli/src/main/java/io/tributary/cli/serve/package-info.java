/** {@code tributary serve}: a model behind OpenAI's API, as docs/reference/serving.md describes. */
@NullMarked
package io.tributary.cli.serve;

import org.jspecify.annotations.NullMarked;
