/** The strict reader of YAML and JSON, checks of values, and the error that users are shown. */
package io.tributary.common.config;
