/** The parts of a site's policy that a coordinator applies too, while that site is away. */
package io.tributary.common.policy;
