/** The command {@code tributary help}. */
package io.tributary.cli.help;
