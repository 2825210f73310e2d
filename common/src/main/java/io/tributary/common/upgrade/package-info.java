/** What released versions wrote and said otherwise than this one: see docs/upgrading.md. */
package io.tributary.common.upgrade;
