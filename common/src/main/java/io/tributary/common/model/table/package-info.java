/** How a row of a table becomes the inputs of a model. */
package io.tributary.common.model.table;
