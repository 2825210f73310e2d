/** The arithmetic of private records: secret randomness, clipping and noise, the accountant. */
package io.tributary.common.privacy;
