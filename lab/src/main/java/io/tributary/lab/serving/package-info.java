/** The model server, measured beside llama.cpp's. */
@NullMarked
package io.tributary.lab.serving;

import org.jspecify.annotations.NullMarked;
