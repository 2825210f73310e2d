package io.tributary.common.access;

import io.tributary.common.audit.Audit;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The secrets of a home's page. A link has a one-time code, which a browser exchanges for a pass.
 * Single sign-on ends with a pass too.
 *
 * <pre>
 * HOME/admin-token       for commands on this machine; new at each start, which ends all codes
 *     /page-key          signs the passes, so they outlive a restart
 *     /view-token        a pass that only reads and never expires, for monitors
 *     /page-links-off    where people sign in, if single sign-on is the only way
 * </pre>
 */
public final class Passes {
  private static final Logger LOG = LoggerFactory.getLogger(Passes.class);
  private static final int KEY_BYTES = 32;
  private static final Duration CODE_LIFE = Duration.ofHours(1);
  private static final Duration PASS_LIFE = Duration.ofDays(7);
  private static final String LINKS_OFF = "page-links-off";
  private static final Claim TOKEN = new Claim(Claim.Kind.ADMIN, Claim.MONITOR.id(), List.of());

  /** What a page's owner says of access. */
  public interface Rules {
    /** The role of the admin token, and of passes that name nobody. */
    default Role tokenRole() {
      return Role.VIEWER;
    }

    /** The role of a link that the home's user has made in their own name, on loopback. */
    default Role ownerRole() {
      return tokenRole();
    }

    /** Why an account does not count any more, if so. */
    default Optional<String> objection(Accounts.Account account) {
      return Optional.empty();
    }
  }

  private final String token = newSecret();
  private final String key;
  private final SignIns signIns;
  private final Accounts accounts;
  private final Rules rules;
  private final @Nullable GroupRoles groups;
  private final Clock clock;
  private final Set<String> usedCodes = ConcurrentHashMap.newKeySet();

  /** The same for a page with single sign-on, unless {@code groups} is null. */
  public Passes(Path home, Rules rules, @Nullable GroupRoles groups, Clock clock)
      throws IOException {
    this.groups = groups;
    this.signIns = new SignIns(home, clock);
    this.accounts = new Accounts(home);
    this.rules = rules;
    this.clock = clock;
    Path file = home.resolve("page-key");
    if (!Files.exists(file) || Files.size(file) != 2 * KEY_BYTES) {
      if (Files.exists(file)) {
        LOG.warn(
            "{} is damaged and made anew: browsers must sign in again, and view-token changes",
            file);
      }
      signIns.forget(any -> true);
      DurableFiles.writeOwnerOnly(file, Claim.bytes(newSecret()));
    }
    this.key = read(file);
    signIns.forget(claim ->
        claim.kind() == Claim.Kind.SSO
            ? groups == null || groups.visitor(claim.holder(), null).isEmpty()
            : !takesLinks());
    DurableFiles.writeOwnerOnly(home.resolve("admin-token"), Claim.bytes(token));
    DurableFiles.writeOwnerOnly(home.resolve("view-token"), Claim.bytes(Claim.MONITOR.signed(key)));
    if (groups == null || groups.takesLinks()) {
      Files.deleteIfExists(home.resolve(LINKS_OFF));
    } else {
      DurableFiles.write(home.resolve(LINKS_OFF), Claim.bytes(groups.url()));
    }
  }

  /** Where people sign in to the page of a home, if it takes no links. */
  public static Optional<String> onlySignOn(Path home) {
    try {
      return Optional.of(read(home.resolve(LINKS_OFF)));
    } catch (IOException e) {
      return Optional.empty(); // at worst a link is made, which the page then refuses
    }
  }

  /** Refuses to make a link for a page that takes none. */
  public static void requireLinks(Path home) {
    Optional<String> url = onlySignOn(home);
    if (url.isPresent()) {
      throw UserErrorException.refused(
          "this page takes no links, because admin.sign-on.links is false: sign in at "
              + url.get());
    }
  }

  /** Returns 256 random bits in hexadecimal. */
  public static String newSecret() {
    byte[] secret = new byte[KEY_BYTES];
    new SecureRandom().nextBytes(secret);
    return HexFormat.of().formatHex(secret);
  }

  /** A code in the name of the system's user, or one that only looks. */
  public static String code(Path home, boolean mayChange) {
    return mayChange
        ? code(home, Claim.Kind.ADMIN, List.of(Audit.user()))
        : code(home, Claim.Kind.VIEW, List.of());
  }

  /** A code for a person. */
  public static String code(Path home, Accounts.Account person) {
    return code(
        home, Claim.Kind.PERSON, List.of(person.visitor().who(), person.name(), person.stamp()));
  }

  private static String code(Path home, Claim.Kind kind, List<String> holder) {
    requireLinks(home);
    try {
      return Claim.until(Instant.now().plus(CODE_LIFE), kind, holder)
          .signed(read(home.resolve("admin-token")) + read(home.resolve("page-key")));
    } catch (IOException e) {
      throw UserErrorException.failed(
          "the admin token of " + home + " cannot be read (" + OneLine.of(e) + "): ask as its user",
          e);
    }
  }

  private static String read(Path file) throws IOException {
    return Files.readString(file, StandardCharsets.ISO_8859_1);
  }

  /** The pass for a code or a token on loopback. {@link #visitor} tells whether it counts. */
  public String exchange(String secret) throws NotSignedInException {
    return exchange(secret, null);
  }

  /** The same from any address. A link for nobody that is opened elsewhere only ever reads. */
  public String exchange(String secret, @Nullable String address) throws NotSignedInException {
    if (Claim.verified(secret, key).isPresent()) {
      return secret; // a pass never buys a longer one
    }
    if (!takesLinks()) {
      throw linksAreOff(null);
    }
    Claim claim = isToken(secret) ? TOKEN : spend(secret);
    Claim.Kind kind = isOwnersLinkAway(claim, address) ? Claim.Kind.VIEW : claim.kind();
    return Claim.until(clock.instant().plus(PASS_LIFE), kind, claim.holder()).signed(key);
  }

  /** A proxy may look like a browser on this machine, so where one is known, nothing is local. */
  private boolean isOwnersLinkAway(Claim claim, @Nullable String address) {
    return claim.kind() == Claim.Kind.ADMIN
        && !claim.holder().isEmpty()
        && (address != null || (groups != null && groups.isBehindProxy()));
  }

  /** The pass for a person whom the provider has vouched for, if a group gives them a role. */
  public String afterSignOn(ProviderPerson person) throws NotSignedInException {
    GroupRoles known = Objects.requireNonNull(groups);
    Claim claim =
        Claim.until(clock.instant().plus(known.life()), Claim.Kind.SSO, known.holder(person));
    signIns.add(claim, person.shownName(), person.escapedSubject());
    return claim.signed(key);
  }

  private boolean takesLinks() {
    return groups == null || groups.takesLinks();
  }

  private static NotSignedInException linksAreOff(@Nullable String who) {
    return new NotSignedInException(
        who,
        "this page takes only single sign-on: links are off, admin-token serves commands on its machine, and view-token reads /metrics");
  }

  private Claim spend(String code) throws NotSignedInException {
    Optional<Claim> claim = Claim.verified(code, token + key);
    usedCodes.removeIf(id -> Claim.isOver(id, clock));
    return claim
        .filter(good -> usedCodes.add(good.id()) && !Claim.isOver(good.id(), clock))
        .orElseThrow(() ->
            new NotSignedInException(
                claim.map(Claim::who).orElse(null),
                "This link is used, over an hour old or from before a restart; or the token is wrong."));
  }

  /** As {@link #visitor}, but {@code view-token} counts also where links are off. */
  public Visitor readerOfMetrics(String secret, @Nullable String address)
      throws NotSignedInException {
    return Claim.verified(secret, key).filter(Claim.MONITOR::equals).isPresent()
        ? new Visitor(Claim.MONITOR.who(), Role.VIEWER, null, address)
        : visitor(secret, address);
  }

  /**
   * Who holds a pass or a token now.
   *
   * @param address of a request over HTTPS or through a proxy; null on loopback
   */
  public Visitor visitor(String secret, @Nullable String address) throws NotSignedInException {
    Claim claim =
        isToken(secret)
            ? TOKEN
            : Claim.verified(secret, key)
                .orElseThrow(() ->
                    new NotSignedInException(
                        null,
                        "sign in by a link, or send the bearer token in the state directory's admin-token file; to read, that in view-token"));
    if (signIns.hasEnded(claim)) {
      throw ended(claim);
    }
    if (!takesLinks() && claim.kind() != Claim.Kind.SSO && !isToken(secret)) {
      throw linksAreOff(claim.who());
    }
    Visitor visitor = holder(claim, address);
    if (!claim.id().equals(Claim.MONITOR.id()) && !signIns.has(claim)) {
      if (claim.kind() == Claim.Kind.SSO) {
        throw ended(claim);
      }
      recordLink(claim);
    }
    return visitor;
  }

  /** It is recorded when it is used, so that the list also has the passes of earlier releases. */
  private void recordLink(Claim claim) {
    try {
      signIns.add(claim, claim.kind() == Claim.Kind.PERSON ? claim.holder().get(1) : "", "");
    } catch (UserErrorException e) {
      LOG.debug("a sign-in is not listed", e); // a full disk must not shut the operator out
    }
  }

  private NotSignedInException ended(Claim claim) {
    return new NotSignedInException(
        claim.who(),
        "this sign-in has ended: "
            + (claim.kind() == Claim.Kind.SSO || !takesLinks()
                ? "sign in again"
                : "open a new link"));
  }

  private Visitor holder(Claim claim, @Nullable String address) throws NotSignedInException {
    return switch (claim.kind()) {
      case SSO ->
          Optional.ofNullable(groups)
              .flatMap(known -> known.visitor(claim.holder(), address))
              .orElseThrow(() ->
                  new NotSignedInException(
                      claim.who(), "the settings of single sign-on have changed: sign in again"));
      case VIEW -> new Visitor(claim.who(), Role.VIEWER, null, address);
      case PERSON -> person(claim, address);
      case ADMIN -> {
        if (claim.holder().isEmpty() && address != null) {
          throw new NotSignedInException(
              claim.who(),
              "the admin token names nobody, so it works on loopback only: sign in by a link");
        }
        yield new Visitor(
            claim.who(),
            claim.holder().isEmpty()
                ? rules.tokenRole()
                : isOwnersLinkAway(claim, address) ? Role.VIEWER : rules.ownerRole(),
            null,
            address);
      }
    };
  }

  private Visitor person(Claim claim, @Nullable String address) throws NotSignedInException {
    Accounts.Account account =
        accounts
            .of(claim)
            .orElseThrow(() ->
                new NotSignedInException(
                    claim.who(),
                    "the access of " + claim.who() + " is revoked: ask for a new link"));
    Optional<String> objection = rules.objection(account);
    if (objection.isPresent()) {
      throw new NotSignedInException(claim.who(), objection.get());
    }
    return new Visitor(
        claim.who(),
        account.visitor().role(),
        account.visitor().site(),
        address,
        account.visitor().studies());
  }

  /**
   * Ends a pass for good, and says whether it was one. The two tokens stay, since programs share
   * them.
   */
  public boolean signOut(String secret) {
    Optional<Claim> claim = Claim.verified(secret, key).filter(any -> !any.equals(Claim.MONITOR));
    claim.ifPresent(signIns::end);
    return claim.isPresent();
  }

  private boolean isToken(String secret) {
    return MessageDigest.isEqual(Claim.bytes(secret), Claim.bytes(token));
  }
}
