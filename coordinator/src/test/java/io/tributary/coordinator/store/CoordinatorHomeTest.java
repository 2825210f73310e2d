package io.tributary.coordinator.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class CoordinatorHomeTest {
  @TempDir Path directory;

  @Test
  void laysOutAVersionedHomeAndOpensItAgain() throws IOException {
    Path path = directory.resolve("home");
    CoordinatorHome.open(path).close();
    assertThat(path.resolve("home.json")).hasContent("{\"kind\":\"coordinator\",\"version\":2}");
    try (CoordinatorHome home = CoordinatorHome.open(path)) {
      assertThat(home.path().resolve("runs")).isDirectory();
      assertThat(home.ledger()).isEqualTo(home.path().resolve("ledger.db"));
      assertThat(home.job("a-job").root()).isEqualTo(home.path().resolve("runs/a-job"));
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs POSIX permissions")
  void aRunHasDirectoriesOfItsOwnForItsOwnerOnly() throws IOException {
    try (CoordinatorHome home = CoordinatorHome.open(directory)) {
      JobDirectory run = home.job("a-job");
      run.create();
      run.create();
      for (Path made : new Path[] {run.models(), run.spool(), run.keys()}) {
        assertThat(made).isDirectory();
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(made)))
            .isEqualTo("rwx------");
      }
    }
  }

  @Test
  void leavesSpoolsWhereTheyAre() throws IOException {
    Path left = directory.resolve("runs/a-job/spool/3.1/site.part");
    Files.createDirectories(left.getParent());
    Files.writeString(left, "x");
    CoordinatorHome.open(directory).close();
    assertThat(left).hasContent("x");
  }

  @Test
  void refusesAHomeOfTheFirstLayoutAndChangesNothing() throws IOException {
    Files.writeString(directory.resolve("home.json"), "{\"kind\":\"coordinator\",\"version\":1}");
    Path model = directory.resolve("models/model.json");
    Path spool = directory.resolve("spool/1.1/site.part");
    for (Path file : new Path[] {model, spool}) {
      Files.createDirectories(file.getParent());
      Files.writeString(file, "old");
    }
    assertThatThrownBy(() -> CoordinatorHome.open(directory))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("layout version 1")
        .hasMessageContaining("choose another `home`");
    assertThat(model).hasContent("old");
    assertThat(spool).hasContent("old");
    assertThat(directory.resolve("runs")).doesNotExist();
  }

  @Test
  void refusesAHomeOfANewerLayoutAndLetsItGo() throws IOException {
    Files.writeString(directory.resolve("home.json"), "{\"kind\":\"coordinator\",\"version\":3}");
    assertThatThrownBy(() -> CoordinatorHome.open(directory))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContainingAll(
            "but this is a coordinator of layout version 2", "use the newer program");
    Files.delete(directory.resolve("home.json"));
    CoordinatorHome.open(directory).close();
  }

  @Test
  void neverAdvisesToLeaveAHomeWhoseLayoutHasOneBitTurned() throws IOException {
    CoordinatorHome.open(directory).close();
    Path layout = directory.resolve("home.json");
    byte[] sound = Files.readAllBytes(layout);
    for (int bit = 0; bit < (sound.length - 1) * 8; bit++) { // but in the line's end
      byte[] damaged = sound.clone();
      damaged[bit / 8] ^= (byte) (1 << bit % 8);
      Files.write(layout, damaged);
      assertThatThrownBy(() -> CoordinatorHome.open(directory))
          .as("bit " + bit)
          .isInstanceOf(UserErrorException.class)
          .hasMessageContainingAll(
              layout
                  + (new String(damaged, StandardCharsets.UTF_8).matches("(?s).*:[3-9]}.*")
                      ? " is wrong"
                      : " is damaged"),
              "delete this one file and start again: it is made anew")
          .hasMessageNotContaining("choose another");
    }
    Files.delete(layout);
    CoordinatorHome.open(directory).close();
    assertThat(layout).hasBinaryContent(sound);
  }

  @Test
  void takesBackWhereItListenedWhenItCloses() throws IOException {
    Path endpoint = CoordinatorHome.endpoint(directory);
    try (CoordinatorHome home = CoordinatorHome.open(directory)) {
      home.publishEndpoint(1, 2);
      assertThat(endpoint).content().contains("\"adminPort\":2,", "\"port\":1");
    }
    assertThat(endpoint).doesNotExist();
  }
}
