/** The values that describe a task which a site has taken on, and the update that it makes. */
package io.tributary.client.terms;
