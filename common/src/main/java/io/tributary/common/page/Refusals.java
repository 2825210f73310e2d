package io.tributary.common.page;

import io.tributary.common.access.Visitor;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.page.PageServer.Answer;
import java.util.List;

/** Writes refusals into the audit, within bounds: anybody who reaches a port can cause one. */
public final class Refusals {
  private Refusals() {}

  /**
   * Refuses a request of somebody who is known. The very same is written once a minute.
   *
   * @param request method and path, without a query
   */
  public static Answer of(Audit audit, Visitor visitor, String request, int code, String reason) {
    if (audit.isDue(visitor.who() + request + reason)
        && audit.admits(visitor.who(), List.of(request, reason))) {
      note(audit, visitor.who(), visitor.site(), visitor.address(), request, code, reason);
    }
    return Answer.error(code, UserErrorException.Kind.REFUSED, reason);
  }

  /**
   * Refuses a caller who has no role. Each reason is written once a minute; site and address may be
   * null.
   */
  public static Answer ofOutsider(
      Audit audit,
      String who,
      String site,
      String address,
      String request,
      int code,
      String reason) {
    if (audit.isDue(who + reason)) {
      note(audit, who, site, address, request, code, reason);
    }
    return Answer.error(code, UserErrorException.Kind.REFUSED, reason);
  }

  /** How the audit names somebody unknown; the address is null on loopback. */
  static String stranger(String address) {
    return address == null ? "stranger on this machine" : "stranger";
  }

  static void note(
      Audit audit,
      String who,
      String site,
      String address,
      String request,
      int code,
      String reason) {
    // A mail program may turn a link's # into %23, which brings its code into the path.
    audit.note(
        who,
        "was-refused",
        "site",
        site,
        "request",
        request.split("[#?]", -1)[0],
        "peer",
        address,
        "status",
        code,
        "reason",
        reason);
  }
}
