/** The tags of token classification, and the entities that they mark. */
package io.tributary.common.tags;
