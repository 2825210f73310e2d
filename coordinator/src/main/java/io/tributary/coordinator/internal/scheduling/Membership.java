package io.tributary.coordinator.internal.scheduling;

import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.store.EjectedSites;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;

/** The sites that belong to the federation, connected or not. Confined to the owner's thread. */
public final class Membership {
  /** What a coordinator does with a job that lacks sites. */
  public enum Mode {
    /** The job's own timeouts run, as in a simulation. */
    SIMULATED,
    /** The job waits for {@code round.start-wait-millis}, because the process ends with it. */
    ONE_JOB,
    /** The job waits until they are back, unless it states its own wait. */
    SERVING
  }

  static final String STRANGER =
      "no site of this name has a certificate or an invitation, see `tributary certs list`";

  private final Ledger ledger;
  private final EjectedSites ejected;
  private final Set<SiteName> seen = new HashSet<>();
  private final Set<SiteName> connected = new HashSet<>();
  private volatile Mode mode = Mode.SIMULATED;
  private Supplier<Set<SiteName>> register = Set::of;
  private Set<SiteName> enrolled = Set.of();

  public Membership(Ledger ledger, EjectedSites ejected) {
    this.ledger = ledger;
    this.ejected = ejected;
  }

  /**
   * Makes this a real federation.
   *
   * @param enrolledSites those with a certificate or an invitation; empty if they are not known
   */
  public void deploy(Mode how, Supplier<Set<SiteName>> enrolledSites) {
    mode = how;
    register = enrolledSites;
    seen.addAll(ledger.sites());
  }

  Mode mode() {
    return mode;
  }

  boolean isDeployed() {
    return mode != Mode.SIMULATED;
  }

  /** Reads the register again, which commands change while the coordinator runs. */
  void refresh() {
    enrolled = register.get();
  }

  /** Whether {@link #all} has every site that could connect. */
  boolean isComplete() {
    return !enrolled.isEmpty();
  }

  Set<SiteName> all() {
    Set<SiteName> all = new HashSet<>(isComplete() ? enrolled : seen);
    all.addAll(connected);
    return all;
  }

  boolean isStranger(SiteName site) {
    return isComplete() && !enrolled.contains(site) && !connected.contains(site);
  }

  boolean isEjected(SiteName site) {
    return ejected.contains(site);
  }

  boolean wasSeen(SiteName site) {
    return seen.contains(site);
  }

  boolean isConnected(SiteName site) {
    return connected.contains(site);
  }

  boolean isAnyConnected() {
    return !connected.isEmpty();
  }

  void connected(SiteName site) {
    connected.add(site);
    if (seen.add(site) && !enrolled.contains(site)) {
      refresh();
    }
  }

  void disconnected(SiteName site) {
    connected.remove(site);
  }
}
