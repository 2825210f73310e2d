package io.tributary.coordinator.round;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.round.Attendance.Kind;
import io.tributary.coordinator.round.Attendance.Outlook;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AttendanceTest {
  private static Attendance of(int needed, boolean complete, Kind... kinds) {
    SortedMap<SiteName, Attendance.Standing> sites = new TreeMap<>();
    for (Kind kind : kinds) {
      sites.put(new SiteName("s" + sites.size()), new Attendance.Standing(kind, kind.name()));
    }
    return new Attendance(sites, needed, complete);
  }

  @Test
  void aJobFailsExactlyIfItWouldNotRunEvenWhenAllOtherSitesAccept() {
    Random random = new Random(1);
    List<Kind> kinds = List.of(Kind.READY, Kind.ASKED, Kind.AWAY, Kind.POSTPONED, Kind.DECLINED);
    for (int i = 0; i < 2_000; i++) {
      Kind[] now =
          random
              .ints(1 + random.nextInt(6), 0, kinds.size())
              .mapToObj(kinds::get)
              .toArray(Kind[]::new);
      Kind[] best =
          Stream.of(now)
              .map(kind -> kind == Kind.DECLINED ? kind : Kind.READY)
              .toArray(Kind[]::new);
      int needed = 1 + random.nextInt(now.length);
      assertThat(of(needed, true, now).outlook() == Outlook.FAILS)
          .as("%s of %s", needed, List.of(now))
          .isEqualTo(of(needed, true, best).outlook() != Outlook.RUNS);
    }
  }

  @Test
  void aJobWaitsForSitesThatAreNotInvitedYet() {
    Attendance early = of(3, true, Kind.READY, Kind.AWAY);
    assertThat(early.outlook()).isEqualTo(Outlook.WAITS);
    assertThat(early.awaited().text()).isEqualTo("s1: AWAY; 1 more site to join");
  }

  @Test
  void withoutARegisterOnlyTheDeclineOfAllSitesEndsAJob() {
    assertThat(of(2, false, Kind.READY, Kind.DECLINED).outlook()).isEqualTo(Outlook.WAITS);
    assertThat(of(2, false, Kind.DECLINED).outlook()).isEqualTo(Outlook.WAITS);
    assertThat(of(2, false, Kind.DECLINED, Kind.DECLINED).outlook()).isEqualTo(Outlook.FAILS);
  }

  @Test
  void aTaskThatFailsEverywhereEndsTheJobButOneFailingSiteIsWaitedFor() {
    assertThat(of(2, true, Kind.FAILING, Kind.FAILING).outlook()).isEqualTo(Outlook.FAILS);
    assertThat(of(2, true, Kind.READY, Kind.FAILING).outlook()).isEqualTo(Outlook.WAITS);
  }

  @Test
  void aFailureBeginsWithTheDeclinesAndAWaitWithTheSitesThatMayCome() {
    assertThat(of(2, true, Kind.POSTPONED, Kind.DECLINED, Kind.DECLINED).failure().text())
        .isEqualTo(
            "only 0 of at least 2 can take part. Declined by s1, s2: DECLINED. Missing: s0: POSTPONED");
    assertThat(of(2, true, Kind.READY, Kind.DECLINED, Kind.AWAY).awaited().text())
        .isEqualTo("s2: AWAY. Declined by s1: DECLINED");
  }

  @Test
  void aSiteThatDoesNotExistIsNotSaidToDecline() {
    Attendance typo = of(2, true, Kind.DECLINED);
    typo.sites()
        .put(new SiteName("wset"), new Attendance.Standing(Kind.DECLINED, Attendance.STRANGER));
    assertThat(typo.failure().text())
        .contains("Declined by s0: DECLINED. Unknown: wset: no site of this name");
  }

  @Test
  void aListingHasOnlyTheSitesThatItsTextHasRoomFor() {
    Map<String, String> reasons = new TreeMap<>();
    for (int i = 0; i < 400; i++) {
      reasons.put("s" + i, "why-" + i % 12);
    }
    Listing listing = Attendance.listing(reasons);
    assertThat(listing.sites()).hasSize(200).isSubsetOf(Attendance.namedIn(listing.text()));
  }
}
