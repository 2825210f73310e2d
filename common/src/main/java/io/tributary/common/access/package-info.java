/** Who asks a page or the admin API: roles, accounts, and the secrets that prove them. */
package io.tributary.common.access;
