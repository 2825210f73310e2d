/** The forms of the live page: their fields, the YAML that they write, and its check. */
package io.tributary.coordinator.form;
