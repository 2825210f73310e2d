/** Stores a table's cells compactly, and reads its columns as a job asks for them. */
package io.tributary.client.data.tables;
