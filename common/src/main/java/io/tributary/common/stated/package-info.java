/**
 * A job as its file states it, the defaults that complete it, and the parts of a site's policy that
 * a coordinator applies too.
 */
package io.tributary.common.stated;
