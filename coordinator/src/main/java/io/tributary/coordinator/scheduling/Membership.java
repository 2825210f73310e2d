package io.tributary.coordinator.scheduling;

import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Caller;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.sites.KeptBySite;
import io.tributary.coordinator.sites.SiteVersion;
import io.tributary.coordinator.store.EjectedSites;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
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

  static final String STRANGER = Attendance.STRANGER;

  private final Ledger ledger;
  private final EjectedSites ejected;
  private final KeptBySite<SiteVersion> versions;
  private final Set<SiteName> seen = new HashSet<>();
  private final Set<SiteName> connected = new HashSet<>();
  private final Map<SiteName, List<String>> capabilities = new HashMap<>();
  private volatile Mode mode = Mode.SIMULATED;
  private Supplier<Set<SiteName>> register = Set::of;
  private Set<SiteName> enrolled = Set.of();
  private Supplier<Map<SiteName, Instant>> expiries = Map::of;
  private Map<SiteName, Instant> expired = new HashMap<>();

  public Membership(Path home, Ledger ledger, EjectedSites ejected) {
    this.versions = KeptBySite.versions(home);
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

  /** Names who knows the sites whose certificates have expired, and when they did. */
  public void readExpiriesFrom(Supplier<Map<SiteName, Instant>> source) {
    expiries = source;
  }

  /** Reads all certificates, so it is called only when a job starts or the operator is told. */
  void refreshExpiries() {
    expired = new HashMap<>(expiries.get());
  }

  boolean hasExpired(SiteName site) {
    return expired.containsKey(site);
  }

  String whyAway(SiteName site) {
    if (isEjected(site)) {
      return "ejected";
    }
    return hasExpired(site)
        ? "not connected, and its certificate expired at %s (`tributary certs invite` lets it join again)"
            .formatted(expired.get(site))
        : "not connected";
  }

  /** Adds that the site's client will not take a job when it returns, if that is known. */
  String whyAway(SiteName site, JobSpec job) {
    return whyAway(site)
        + lastVersion(site).flatMap(known -> known.objection(job)).map(", and "::concat).orElse("");
  }

  /** Notes what the client of a site has said that it can do. */
  void capable(SiteName site, List<String> can) {
    capabilities.put(site, can);
  }

  boolean can(SiteName site, String capability) {
    return capabilities.getOrDefault(site, List.of()).contains(capability);
  }

  /** A site that has not connected to this process is taken to be up to date. */
  SiteVersion version(SiteName site) {
    return new SiteVersion(capabilities.getOrDefault(site, Caller.CAPABILITIES));
  }

  Optional<SiteVersion> lastVersion(SiteName site) {
    return versions.of(site);
  }

  void keepVersion(SiteName site, SiteVersion version) {
    if (isDeployed()) {
      versions.keep(site, Optional.of(version));
    }
  }

  /** Returns those of a job's missing sites that the coordinator does not know, with the reason. */
  public static Map<String, String> strangersOf(JobView job) {
    Map<String, String> strangers =
        new TreeMap<>(Objects.requireNonNullElse(job.missingSites(), Map.of()));
    strangers.values().removeIf(why -> !why.equals(STRANGER));
    return strangers;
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
    expired.remove(site);
    if (seen.add(site) && !enrolled.contains(site)) {
      refresh();
    }
  }

  void disconnected(SiteName site) {
    connected.remove(site);
  }
}
