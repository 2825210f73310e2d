/**
 * Attacks on what a coordinator gets, poisoning by sites, and the audit of epsilon. Whoever adds an
 * {@link io.tributary.simulation.attack.Attack} or a {@link io.tributary.simulation.attack.Defence}
 * works here, or in a file of their own: docs/reference/attacks.md.
 */
package io.tributary.simulation.attack;
