/** HTTP and HTTPS for browsers, bounded against slow, large and many requests. */
package io.tributary.common.http;
