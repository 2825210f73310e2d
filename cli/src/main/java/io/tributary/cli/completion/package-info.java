/** The command {@code tributary completion}, and the scripts that it prints. */
package io.tributary.cli.completion;
