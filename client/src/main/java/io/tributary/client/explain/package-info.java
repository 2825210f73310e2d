/**
 * Reports for a site's owner: what its data holds, what a job would take from it, and whether its
 * receipts were honoured.
 */
package io.tributary.client.explain;
