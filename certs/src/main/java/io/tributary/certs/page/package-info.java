/** The certificate that a page shows to browsers. */
package io.tributary.certs.page;
