package io.tributary.coordinator.workbench;

import com.fasterxml.jackson.annotation.JsonValue;
import io.tributary.common.access.Role;
import io.tributary.common.model.KebabCase;

/** What can be downloaded of a job. */
enum Product {
  MODEL,
  ADAPTER,
  CHECKPOINT,
  REPORT,
  TABLES;

  boolean isReport() {
    return this == REPORT || this == TABLES;
  }

  /** An auditor reads everything but models. */
  Role[] roles() {
    return isReport() ? new Role[] {Role.OPERATOR, Role.AUDITOR} : new Role[] {Role.OPERATOR};
  }

  @JsonValue
  @Override
  public String toString() {
    return KebabCase.of(this);
  }
}
