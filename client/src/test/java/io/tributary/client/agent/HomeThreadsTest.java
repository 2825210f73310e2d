package io.tributary.client.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.client.config.SiteTraining;
import io.tributary.client.home.SiteHome;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A home's number of threads is that of its first start. */
final class HomeThreadsTest {
  @TempDir private Path directory;
  private SiteConfig site;

  @BeforeEach
  void makeSite() {
    site = new TestFederation(directory).site("north", 1);
  }

  /** Opens a site whose file states the number, and says what its trainers were given. */
  private int opened(Integer stated) {
    AtomicReference<SiteConfig> given = new AtomicReference<>();
    AgentOptions options =
        AgentOptions.with(config -> {
          given.set(config);
          return new FakeTrainer();
        });
    ClientAgent.open(Kinds.with(site, "training", new SiteTraining(null, stated)), options).close();
    return given.get().training().threads();
  }

  @Test
  void theFirstStartFixesTheNumberForAllLaterOnes() {
    int other = Runtime.getRuntime().availableProcessors() + 1;
    assertThat(opened(other)).isEqualTo(other);
    assertThat(opened(null)).isEqualTo(other);
    assertThat(opened(other)).isEqualTo(other);
    assertThatThrownBy(() -> opened(other + 1))
        .isInstanceOfSatisfying(
            UserErrorException.class,
            e -> assertThat(e.kind()).isEqualTo(UserErrorException.Kind.REFUSED))
        .hasMessageContaining("training.threads is " + (other + 1))
        .hasMessageContaining("was made with " + other)
        .hasMessageContaining("leave it out");
    assertThat(opened(null)).isEqualTo(other);
  }

  @Test
  void whoStatesNoneTrainsOnAllCores() {
    assertThat(opened(null)).isEqualTo(Runtime.getRuntime().availableProcessors());
  }

  @Test
  void anOlderHomeKeepsItsOneThread() {
    SiteHome.open(site.homePath());
    assertThat(opened(null)).isEqualTo(1);
    assertThatThrownBy(() -> opened(2)).hasMessageContaining("was made with 1");
  }

  @Test
  void noFlippedBitMakesAnotherNumber() throws Exception {
    opened(1);
    Path file = site.homePath().resolve("threads");
    byte[] sound = Files.readAllBytes(file);
    assertThat(sound).asString().isEqualTo("1\n1\n");
    for (int bit = 0; bit < sound.length * Byte.SIZE; bit++) {
      byte[] damaged = sound.clone();
      damaged[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
      Files.write(file, damaged);
      assertThatThrownBy(() -> SiteHome.threads(site.homePath(), site.training()))
          .as("bit %d", bit)
          .isInstanceOf(UserErrorException.class)
          .hasMessageContaining(file + " is damaged (")
          .hasMessageContaining("Write the number of its last start into both");
    }
  }
}
