/** What a coordinator or a site writes down of who did what, and how it calls a person. */
package io.tributary.common.audit;
