/** What several modules derive from a model, and the API does not promise. */
package io.tributary.common.model;
