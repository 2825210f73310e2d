package io.tributary.common.access;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The people who were given a link to a home's page: a file {@code page-people/NAME} for each.
 * Their links and passes count only while that file stays as it is.
 */
public final class Accounts {
  private static final int MAX_BYTES = 128 << 10;

  private final Path directory;

  /**
   * One person.
   *
   * @param proof what the page's owner checks at every request, such as a certificate
   * @param stamp random, so that a name that is admitted anew revives no earlier pass
   */
  public record Account(String name, Visitor visitor, String proof, String stamp) {}

  /** Those of a home; nothing is read yet. */
  public Accounts(Path home) {
    this.directory = home.resolve("page-people");
  }

  /** Admits a person. With another role or proof than before, their earlier passes end. */
  public Account admit(String name, Visitor visitor, String proof) {
    Optional<Account> known =
        find(name).filter(old -> old.visitor().equals(visitor) && old.proof().equals(proof));
    if (known.isPresent()) {
      return known.get();
    }
    Account account =
        new Account(name, visitor, proof, Long.toHexString(new SecureRandom().nextLong()));
    try {
      DurableFiles.createOwnerOnlyDirectories(directory);
      DurableFiles.writeOwnerOnly(file(name), Json.MAPPER.writeValueAsBytes(account));
      return account;
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  /** Ends all links and passes of a person. */
  public void remove(String name) {
    try {
      Files.deleteIfExists(file(name));
      DurableFiles.syncDirectory(directory);
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  List<String> names() {
    return List.of(Objects.requireNonNullElse(directory.toFile().list(), new String[0]));
  }

  /** The account on which a person's pass rests, unless it was removed or made anew. */
  Optional<Account> of(Claim pass) {
    return find(pass.holder().get(1)).filter(found -> pass.holder().get(2).equals(found.stamp()));
  }

  /** A file that cannot be read admits nobody. */
  Optional<Account> find(String name) {
    try {
      JsonNode account = Json.MAPPER.readTree(BoundedFile.read(file(name), MAX_BYTES));
      if (account.path("visitor") instanceof ObjectNode visitor) {
        visitor.putIfAbsent("studies", visitor.nullNode()); // only a limit is written
      }
      return Optional.ofNullable(
          Json.MAPPER
              .readerFor(Account.class)
              .with(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
              .readValue(account));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private Path file(String name) {
    if (SiteName.ifValid(name).isEmpty()) {
      throw UserErrorException.usage(
          "the person's name \"%s\" is not valid: use 1 to %d of a-z 0-9 . _ - and begin with a letter or a digit"
              .formatted(OneLine.of(name), SiteName.MAX_CHARACTERS));
    }
    return directory.resolve(name);
  }

  private UserErrorException unusable(IOException e) {
    return UserErrorException.failed(
        "%s cannot be written (%s): ask as the state directory's user, and check its disk"
            .formatted(directory, OneLine.of(e)),
        e);
  }
}
