/** What people and monitors see: one sheet, served live or kept as a report; and metrics. */
package io.tributary.common.page;
