package io.tributary.common.access;

import com.fasterxml.jackson.databind.DeserializationFeature;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Who is signed in to a home's page. A command can list and end sign-ins beside the running
 * process.
 *
 * <pre>
 * HOME/page-signed-in/ID    what a pass says, without its signature
 *     /page-signed-out/ID   an empty file for a pass that was ended before its time
 * </pre>
 */
public final class SignIns {
  private static final int FORMAT = 1;
  private static final int MAX_BYTES = 64 << 10;

  private final Path signedIn;
  private final Path signedOut;
  private final Accounts accounts;
  private final Clock clock;

  /** One browser's sign-in, with the person as the audit names them. */
  public record SignIn(String who, Instant until) {}

  /** The subject is the provider's, and empty for a link. */
  record Entry(int format, Claim claim, String name, String subject) {
    boolean isOf(String person) {
      return !person.isBlank()
          && (name.equalsIgnoreCase(person)
              || subject.equals(person)
              || claim.who().equals(person));
    }
  }

  /** Those of a home; nothing is read yet. */
  public SignIns(Path home, Clock clock) {
    this.signedIn = home.resolve("page-signed-in");
    this.signedOut = home.resolve("page-signed-out");
    this.accounts = new Accounts(home);
    this.clock = clock;
  }

  /** The sign-ins that count now, sorted by person. */
  public List<SignIn> list(Passes.Rules rules) {
    return entries().stream()
        .map(Entry::claim)
        .filter(claim ->
            claim.kind() != Claim.Kind.PERSON
                || accounts
                    .of(claim)
                    .filter(account -> rules.objection(account).isEmpty())
                    .isPresent())
        .map(claim -> new SignIn(claim.who(), Claim.end(claim.id())))
        .sorted(Comparator.comparing(SignIn::who).thenComparing(SignIn::until))
        .toList();
  }

  /**
   * Ends the links and sign-ins of everybody with this name or subject.
   *
   * @return those of them who came by single sign-on
   * @throws UserErrorException if there is nobody
   */
  public Set<String> revoke(String person) {
    List<Entry> all = entries();
    // A person may have signed on under another name too.
    Set<String> subjects =
        all.stream()
            .filter(entry -> entry.isOf(person) && !entry.subject().isEmpty())
            .map(Entry::subject)
            .collect(Collectors.toSet());
    List<Entry> ending =
        all.stream()
            .filter(entry -> entry.isOf(person) || subjects.contains(entry.subject()))
            .toList();
    Set<String> linked = new TreeSet<>(accounts.names());
    linked.removeIf(name ->
        !name.equalsIgnoreCase(person)
            && ending.stream()
                .noneMatch(entry ->
                    entry.claim().kind() == Claim.Kind.PERSON && entry.name().equals(name)));
    if (ending.isEmpty() && linked.isEmpty()) {
      Set<String> others = new TreeSet<>(accounts.names());
      all.stream()
          .map(Entry::claim)
          .filter(claim -> claim.kind() != Claim.Kind.PERSON)
          .forEach(claim -> others.add(claim.who()));
      throw UserErrorException.usage(
          "nothing was revoked, because no link or sign-in has the name or subject \"%s\"; %s"
              .formatted(
                  OneLine.of(person),
                  others.isEmpty()
                      ? "nobody is signed in, and no link was made with --person"
                      : "these have access: " + String.join(", ", others)));
    }
    linked.forEach(accounts::remove);
    ending.forEach(entry -> end(entry.claim()));
    return ending.stream()
        .filter(entry -> !entry.subject().isEmpty())
        .map(entry -> entry.claim().who())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  void add(Claim claim, String name, String subject) {
    write(signedIn, claim, Claim.bytes(Json.of(new Entry(FORMAT, claim, name, subject))));
  }

  /** A record that cannot be read counts as none, since nobody could revoke its pass. */
  boolean has(Claim claim) {
    return read(claim.id()).isPresent();
  }

  boolean hasEnded(Claim claim) {
    return Claim.isOver(claim.id(), clock) || !Files.notExists(signedOut.resolve(claim.id()));
  }

  void end(Claim claim) {
    write(signedOut, claim, new byte[0]);
  }

  /** Deletes the records of passes that the page's new key or settings refuse. */
  void forget(Predicate<Claim> refused) throws IOException {
    for (Entry entry : entries()) {
      if (refused.test(entry.claim())) {
        Files.deleteIfExists(signedIn.resolve(entry.claim().id()));
      }
    }
  }

  private List<Entry> entries() {
    try (Stream<Path> files = Files.list(signedIn)) {
      return files
          .flatMap(file -> read(file.getFileName().toString()).stream())
          .filter(entry -> !hasEnded(entry.claim()))
          .toList();
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (IOException e) {
      throw unusable(signedIn, e);
    }
  }

  private Optional<Entry> read(String id) {
    try {
      return Optional.ofNullable(
              Json.MAPPER
                  .readerFor(Entry.class)
                  .with(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
                  .<Entry>readValue(BoundedFile.read(signedIn.resolve(id), MAX_BYTES)))
          .filter(entry -> entry.format() == FORMAT && entry.claim().id().equals(id));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private synchronized void write(Path directory, Claim claim, byte[] content) {
    try {
      DurableFiles.createOwnerOnlyDirectories(directory);
      DurableFiles.write(directory.resolve(claim.id()), content);
      try (DirectoryStream<Path> over =
          Files.newDirectoryStream(
              directory, file -> Claim.isOver(file.getFileName().toString(), clock))) {
        for (Path file : over) {
          Files.deleteIfExists(file);
        }
      }
    } catch (IOException e) {
      throw unusable(directory, e);
    }
  }

  private static UserErrorException unusable(Path directory, IOException e) {
    return UserErrorException.failed(
        "%s cannot be used (%s): check the state directory's owner and its disk"
            .formatted(directory, OneLine.of(e)),
        e);
  }
}
