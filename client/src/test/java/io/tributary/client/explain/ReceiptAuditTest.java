package io.tributary.client.explain;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.agent.FakeCoordinator;
import io.tributary.client.agent.SiteWorld;
import io.tributary.client.agent.Statements;
import io.tributary.client.agent.TestFederation;
import io.tributary.client.agent.TestJobs;
import io.tributary.client.explain.ReceiptAudit.Finding;
import io.tributary.client.explain.ReceiptAudit.Verdict;
import io.tributary.client.home.SiteHome;
import io.tributary.client.log.ReceiptStore;
import io.tributary.client.log.SiteLog;
import io.tributary.common.algorithm.Counted;
import io.tributary.common.receipts.CertifiedVerifier;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.LogFile;
import io.tributary.common.receipts.ReceiptSigner;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.SignedStatement;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A coordinator is held to what it signed. */
final class ReceiptAuditTest {
  private static final Digest UPDATE = Statements.digest("update");
  private static final LogEntry.Folded OTHER =
      new LogEntry.Folded(
          "ffffffffffffffffffffffffffffffff", Statements.digest("other"), 7, Optional.empty());

  @TempDir private Path directory;

  private final List<SignedStatement> log = new ArrayList<>();
  private TestFederation federation;
  private ReceiptSigner notary;
  private SiteHome home;
  private ReceiptStore store;
  private SiteLog siteLog;
  private ReceiptAudit audit;

  @BeforeEach
  void open() {
    federation = new TestFederation(directory.resolve("certificates"));
    notary = federation.notary();
    Path path = directory.resolve("home");
    home = SiteHome.open(path);
    CertifiedVerifier verifier = new CertifiedVerifier(federation.root());
    store = new ReceiptStore(home.receipts(), SiteWorld.SITE, verifier);
    siteLog = new SiteLog(home.log(), verifier);
    audit = new ReceiptAudit(SiteWorld.SITE, path, verifier);
  }

  private void receive(int round, Digest update, long weight) throws IOException {
    var task = FakeCoordinator.train(round, 1);
    store.keep(notary.sign(Statements.receipt(task, "north", update, weight)), task);
  }

  private void publish(LogEntry.Folded... folded) throws Exception {
    SignedStatement entry =
        notary.sign(
            log.isEmpty()
                ? Statements.first()
                : Statements.round(
                    log.size(), StatementBodies.hash(log.get(log.size() - 1)), folded));
    log.add(entry);
    assertThat(siteLog.add(TestJobs.RUN, entry).what()).isEqualTo(SiteLog.Added.NEW);
  }

  private static LogEntry.Folded own(Digest update, long weight) {
    return new LogEntry.Folded(Statements.PSEUDONYM, update, weight, Optional.empty());
  }

  private Finding only() throws IOException {
    assertThat(audit.verify()).hasSize(1);
    return audit.verify().get(0);
  }

  private void assertContradiction(String... parts) throws IOException {
    assertThat(only().verdict()).isEqualTo(Verdict.CONTRADICTION);
    assertThat(only().detail()).contains(parts);
  }

  /** It proves nothing, so it accuses nobody. */
  private void assertNoReceipt(String... parts) throws IOException {
    assertThat(only().verdict()).isEqualTo(Verdict.UNCHECKED);
    assertThat(only().detail()).contains(parts);
  }

  @Test
  void findsAnUpdateThatIsCountedOnceWithItsWeight() throws Exception {
    receive(1, UPDATE, 123);
    publish();
    publish(own(UPDATE, 123), OTHER);

    assertThat(only().verdict()).isEqualTo(Verdict.COUNTED);
    assertThat(only().detail()).isEqualTo("counted once with weight 123");
    assertThat(only().updateDigest()).isEqualTo(UPDATE.hex());
  }

  @Test
  void showsForHowMuchAnUpdateCountedBesideWhatWasClaimed() throws Exception {
    receive(1, UPDATE, 123);
    publish();
    publish(counted(own(UPDATE, 123), 7, 0.5), counted(OTHER, 7, 1));

    assertThat(only().verdict()).isEqualTo(Verdict.COUNTED);
    assertThat(only().weight()).isEqualTo(123);
    assertThat(only().counted()).isEqualTo(new Counted(7, 0.5));
    assertThat(only().detail())
        .isEqualTo(
            "counted once with weight 7, shortened to 0.5 of its length, where it claimed weight"
                + " 123: the job bounds what one site counts for");
  }

  private static LogEntry.Folded counted(LogEntry.Folded update, long weight, double factor) {
    return new LogEntry.Folded(
        update.pseudonym(),
        update.updateDigest(),
        update.weight(),
        Optional.of(new Counted(weight, factor)));
  }

  @Test
  void saysThatTheLogIsNotThereYet() throws Exception {
    receive(1, UPDATE, 123);

    assertThat(only().verdict()).isEqualTo(Verdict.PENDING);
    assertThat(only().detail()).isEqualTo("no log of this run has come yet");
  }

  @Test
  void saysThatTheRoundIsNotPublishedYet() throws Exception {
    receive(1, UPDATE, 123);
    publish();

    assertThat(only().verdict()).isEqualTo(Verdict.PENDING);
    assertThat(only().detail()).contains("ends with entry 0", "or it ended without a model");
  }

  @Test
  void findsAnotherWeight() throws Exception {
    receive(1, UPDATE, 123);
    publish();
    publish(own(UPDATE, 122), OTHER);

    assertContradiction("with weight 122, the receipt says 123");
  }

  @Test
  void findsAnotherUpdateInItsPlace() throws Exception {
    receive(1, UPDATE, 123);
    publish();
    publish(own(Statements.digest("changed"), 123), OTHER);

    assertContradiction("counts update " + Statements.digest("changed"));
  }

  @Test
  void findsAModelWithoutTheUpdate() throws Exception {
    receive(1, UPDATE, 123);
    publish();
    publish(OTHER);

    assertContradiction("published for its round without it");
  }

  @Test
  void findsAnUpdateThatIsCountedAgainInAnotherRound() throws Exception {
    receive(1, UPDATE, 123);
    publish();
    publish(own(UPDATE, 123), OTHER);
    publish(own(UPDATE, 123), OTHER);

    assertContradiction("counted again in round 2");
  }

  @Test
  void acceptsEqualUpdatesOfTwoRoundsWithAReceiptEach() throws Exception {
    receive(1, UPDATE, 123);
    receive(2, UPDATE, 123);
    publish();
    publish(own(UPDATE, 123), OTHER);
    publish(own(UPDATE, 123), OTHER);

    assertThat(audit.verify()).extracting(Finding::verdict).containsOnly(Verdict.COUNTED);
    assertThat(audit.verify()).hasSize(2);
  }

  @Test
  void findsASecondReceiptForARound() throws Exception {
    receive(1, UPDATE, 123);
    receive(1, UPDATE, 124);
    publish();
    publish(own(UPDATE, 123), OTHER);

    assertThat(audit.verify())
        .extracting(Finding::verdict)
        .containsExactlyInAnyOrder(Verdict.COUNTED, Verdict.CONTRADICTION);
  }

  @Test
  void aReceiptThatCameAgainForADamagedOneIsNoSecondOne() throws Exception {
    receive(1, UPDATE, 123);
    flipBit(home.receipts().resolve(TestJobs.RUN + "/1.receipt"), 60);
    receive(1, UPDATE, 123);
    publish();
    publish(own(UPDATE, 123), OTHER);

    assertThat(audit.verify())
        .extracting(Finding::verdict)
        .containsExactlyInAnyOrder(Verdict.UNCHECKED, Verdict.COUNTED);
  }

  @Test
  void findsAForgedReceipt() throws Exception {
    var task = FakeCoordinator.train(1, 1);
    ReceiptSigner foreign = new TestFederation(directory.resolve("foreign")).notary();
    store.keep(foreign.sign(Statements.receipt(task, "north", UPDATE, 123)), task);

    assertNoReceipt("not a valid receipt of this site", "another authority");
    assertThat(audit.list().get(0).verdict()).isEqualTo(Verdict.UNCHECKED);
  }

  @Test
  void findsTheReceiptOfAnotherSiteOrRound() throws Exception {
    var task = FakeCoordinator.train(1, 1);
    store.keep(notary.sign(Statements.receipt(task, "south", UPDATE, 123)), task);
    assertNoReceipt("it is for site south, not for north");

    Path file = home.receipts().resolve(TestJobs.RUN + "/1.receipt");
    Files.delete(file);
    receive(2, UPDATE, 123);
    Files.move(home.receipts().resolve(TestJobs.RUN + "/2.receipt"), file);
    assertNoReceipt("it is for round 2, not for 1");
  }

  @Test
  void aFlippedBitInTheSitesOwnLogAccusesNobodyAndHidesOnlyWhatStandsBehindIt() throws Exception {
    Digest next = Statements.digest("next update");
    receive(1, UPDATE, 123);
    receive(2, next, 123);
    publish();
    publish(own(UPDATE, 123), OTHER);
    long sound = Files.size(logFile());
    publish(own(next, 123), OTHER);
    flipBit(logFile(), (int) sound + 60);

    assertThat(audit.verify())
        .extracting(Finding::verdict)
        .containsExactly(Verdict.COUNTED, Verdict.UNCHECKED);
    assertThat(audit.verify().get(1).detail())
        .contains("cannot be checked now", "log is damaged at entry 2 (", logFile().toString());

    siteLog = new SiteLog(home.log(), new CertifiedVerifier(federation.root())); // a new start
    assertThat(siteLog.next(TestJobs.RUN)).isEqualTo(2);
    siteLog.add(TestJobs.RUN, log.get(2));
    assertThat(audit.verify()).extracting(Finding::verdict).containsOnly(Verdict.COUNTED);
  }

  @Test
  void aLostEntryOrTheLogOfAnotherRunIsDamageToo() throws Exception {
    receive(2, UPDATE, 123);
    publish();
    publish(OTHER);
    publish(own(UPDATE, 123), OTHER);
    write(log.get(0), log.get(2));
    assertThat(only().verdict()).isEqualTo(Verdict.UNCHECKED);

    Files.move(home.receipts().resolve(TestJobs.RUN), directory.resolve("moved away"));
    var task = new TaskId("another.01234567", 1, 1, TaskId.Kind.TRAIN);
    store.keep(notary.sign(Statements.receipt(task, "north", UPDATE, 123)), task);
    write(log.get(0), log.get(1));
    Files.move(logFile(), home.log().resolve("another.01234567.tlog"));
    assertThat(only().verdict()).isEqualTo(Verdict.UNCHECKED);
    assertThat(only().detail()).contains("it is of run " + TestJobs.RUN);
  }

  @Test
  void findsAnotherHistoryThatIsWellSigned() throws Exception {
    receive(1, UPDATE, 123);
    publish();
    write(
        log.get(0),
        notary.sign(Statements.round(1, Statements.digest("other"), own(UPDATE, 123), OTHER)));

    assertContradiction("entry 1 of this site's log", "another history of this run");
  }

  private Path logFile() {
    return home.log().resolve(TestJobs.RUN + ".tlog");
  }

  private void write(SignedStatement... entries) throws IOException {
    try (OutputStream out = Files.newOutputStream(logFile())) {
      for (SignedStatement entry : entries) {
        LogFile.write(entry, out);
      }
    }
  }

  private static void flipBit(Path file, int at) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[at] ^= 1;
    Files.write(file, bytes);
  }

  @Test
  void takesAnEntryThatIsBeingWrittenForOneThatIsNotThereYet() throws Exception {
    receive(1, UPDATE, 123);
    publish();
    publish(own(UPDATE, 123), OTHER);
    Path file = home.log().resolve(TestJobs.RUN + ".tlog");
    byte[] bytes = Files.readAllBytes(file);
    Files.write(file, Arrays.copyOf(bytes, bytes.length - 5));

    assertThat(only().verdict()).isEqualTo(Verdict.PENDING);
    assertThat(only().detail()).contains("cut off by a crash");
    assertThat(Files.size(file)).isEqualTo(bytes.length - 5L); // nothing is repaired by a look
  }

  @Test
  void seesTheEvidenceOfAFork() throws Exception {
    receive(1, UPDATE, 123);
    publish();
    publish(own(UPDATE, 123), OTHER);
    SignedStatement fork =
        notary.sign(Statements.round(1, StatementBodies.hash(log.get(0)), OTHER));
    siteLog.add(TestJobs.RUN, fork);

    assertContradiction("two histories of this run");
  }

  @Test
  void changesNothingInAHomeAndFindsNothingInAnEmptyOne() throws Exception {
    assertThat(audit.verify()).isEmpty();
    assertThat(audit.list()).isEmpty();
    Files.writeString(
        home.receipts().resolve("stray.txt"), "not a receipt", StandardOpenOption.CREATE_NEW);
    assertThat(audit.list()).isEmpty();
  }
}
