package io.tributary.coordinator.workbench;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.certs.CertificateAuthority;
import io.tributary.certs.HostNames;
import io.tributary.certs.Invitation;
import io.tributary.certs.SiteRegister;
import io.tributary.certs.Validity;
import io.tributary.common.access.Role;
import io.tributary.common.access.Visitor;
import io.tributary.common.audit.Audit;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.page.Routes;
import io.tributary.common.store.Json;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WorkbenchTest {
  private static final JobSpec WRITER =
      JobSpec.fromYaml(
          "{name: a, rounds: 1, model: {preset: gpt-tiny}, local: {learning-rate: 0.01, batch-size: 1, steps: 1}, round: {cohort: 1}}");
  @TempDir Path directory;
  private CertificateAuthority authority;
  private Workbench workbench;

  /** Each job's name is its state. */
  private record Fixed(Set<String> jobNames, int connectedSites, int port) implements Federation {
    @Override
    public SortedMap<String, SortedMap<String, List<String>>> columns() {
      return new TreeMap<>();
    }

    @Override
    public Federation.Job job(String name) {
      return new Federation.Job(WRITER, ShownState.of(name), 1, "models");
    }
  }

  @BeforeEach
  void open() throws IOException {
    authority =
        new CertificateAuthority(
            directory,
            directory.resolve(CertificateFiles.ROOT_KEY),
            Clock.systemUTC(),
            Validity.DEFAULT);
    authority.init(HostNames.LOCAL, false);
    workbench =
        new Workbench(
            new Fixed(Set.of(), 0, 7000),
            directory,
            directory,
            directory.resolve(CertificateFiles.ROOT),
            Audit.NONE,
            Clock.systemUTC());
  }

  @AfterEach
  void close() {
    workbench.close();
  }

  private Answer post(Role role, String path, String body) throws IOException {
    return (Answer)
        new Routes(workbench.routes(), Audit.NONE)
            .answer(
                new Visitor("ada", role, null, null),
                "POST",
                path,
                () -> body.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void behindAnIngressAnInvitationCarriesItsUrl() throws IOException {
    workbench.inviteTo("https://localhost/tributary");
    assertThat(post(Role.OPERATOR, "/v1/sites/north/invite", "{\"hours\":1}").body())
        .contains("tributary://north@https+localhost+tributary/");
  }

  @Test
  void anInvitationIsAuditedWithoutItsSecretAndCanBeWithdrawn() throws IOException {
    Invitation made =
        Invitation.parse(
            Json.MAPPER
                .readTree(post(Role.OPERATOR, "/v1/sites/north/invite", "{\"hours\":1}").body())
                .path("line")
                .asText());
    assertThat(made.address()).endsWith(":7000");
    SiteRegister register = new SiteRegister(directory, Clock.systemUTC());
    assertThat(register.invites()).isTrue();
    assertThat(post(Role.OPERATOR, "/v1/sites/north/revoke", "").code()).isEqualTo(200);
    assertThat(register.invites()).isFalse();
    assertThat(Audit.page(directory, Audit.page(directory, 0).next()).lines().toString())
        .contains("ada", "invited", "revoked")
        .doesNotContain(made.secret());
  }

  @Test
  void aWrongInvitationIsExplained() throws IOException {
    for (String body :
        List.of(
            "",
            "null",
            "[]",
            "{}",
            "{\"hours\":721}",
            "{\"hours\":1,\"address\":\"other.example\"}",
            "{\"hours\":1,\"address\":\"a b\"}")) {
      assertThat(post(Role.OPERATOR, "/v1/sites/north/invite", body).code())
          .as(body)
          .isEqualTo(400);
    }
    assertThat(post(Role.OPERATOR, "/v1/sites/../invite", "{\"hours\":1}").code()).isEqualTo(400);
  }

  @Test
  void aPersonIsNotRevokedAsASite() throws IOException {
    authority.issuePerson("auditor", new SiteName("bo"), directory.resolve("bo"), false);
    assertThat(post(Role.OPERATOR, "/v1/sites/bo/revoke", "").body())
        .contains("nothing was revoked");
  }

  @Test
  void onlyAnOperatorChangesAnythingOrReachesAModel() throws IOException {
    for (Role role : List.of(Role.AUDITOR, Role.STEWARD, Role.VIEWER)) {
      for (String path :
          List.of(
              "sites/a/invite",
              "sites/a/withdraw",
              "sites/a/revoke",
              "drafts",
              "drafts/resolve",
              "jobs/a/try",
              "jobs/a/export/model",
              "jobs/a/export/adapter",
              "jobs/a/export/checkpoint")) {
        assertThat(post(role, "/v1/" + path, "").code()).as(role + " " + path).isEqualTo(403);
      }
    }
  }

  @Test
  void whatCannotBeDoneIsSaidBeforeAProcessStarts() throws IOException {
    assertThat(post(Role.OPERATOR, "/v1/jobs/completed/try", "{}").body())
        .contains("without the engines");
    assertThat(post(Role.OPERATOR, "/v1/jobs/running/try", "{}").body()).contains("is running");
    assertThat(post(Role.OPERATOR, "/v1/jobs/completed/export/adapter", "").body())
        .contains("no adapter");
    assertThat(post(Role.OPERATOR, "/v1/drafts/resolve", "model: {from: " + directory + "}").body())
        .contains("no path");
    for (String body : List.of("", "null", "[1]", "{\"template\":7}")) {
      assertThat(post(Role.OPERATOR, "/v1/drafts", body).code()).as(body).isEqualTo(400);
    }
  }
}
