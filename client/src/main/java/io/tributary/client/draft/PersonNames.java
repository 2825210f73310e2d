package io.tributary.client.draft;

import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Tells a column of people's names, however often each of them recurs. */
@NullMarked
final class PersonNames {
  private static final String ROLE =
      "(patient|doctor|dr|physician|surgeon|nurse|clinician|consultant|attending|therapist|midwife|gp|arzt|mother|father|kin)";
  private static final String LOOSE_ROLE =
      "(pt|pat|person|subject|participant|customer|client|member|user|employee|student|teacher|owner|author|manager|contact|provider|host|guest|player|driver|agent|officer|applicant|borrower|by)";
  private static final Pattern NAME =
      Pattern.compile(
          "(.* )?(first|last|full|sur|fore|given|family|middle|maiden|nick|vor|nach|familien|patienten|%1$s|%2$s)( s)? ?names?|name of (the )?(%1$s|%2$s)|(.* )?name (first|last|given|family)|(.* )?[fl] ?name|initials|pr[eé]nom|apellidos?|cognome"
              .formatted(ROLE, LOOSE_ROLE));
  private static final Pattern WORD = Pattern.compile("\\p{Lu}[\\p{L}'-]{2,}");
  private static final Pattern WORDS =
      Pattern.compile("\\p{Lu}[\\p{L}.'-]*,?( [\\p{L}.'-]+){0,2} \\p{Lu}[\\p{L}.'-]*");
  private static final Pattern ADDRESSED =
      Pattern.compile("(Dr|Prof|Mrs?|Ms|Miss|Herr|Frau|Mme)\\.? \\p{L}.*|[^@ ]+@[^@ ]+\\.\\p{L}+");

  /** Only such a word tells Anna Berg from Heart Failure under a header that says nothing. */
  private static final Pattern GIVEN_NAME =
      Pattern.compile(
          "(?i)(.*, )?(ahmed|ali|alice|ann?a|anne|barbara|ben|bob|carlos|clara|daniel|david|eli[sz]abeth|emma|eva|fatima|hans|ivan|james|jan|jane|jean|jennifer|john|jos[eé]|juan|julia|laura|linda|lisa|mari[ae]|mark|mary|michael|mohammed|olga|omar|paul|peter|priya|robert|sarah?|susan|thomas|tom|wei|william)( .*)?");

  /** Frequent surnames of several languages, without those that are also colours or trades. */
  private static final Pattern SURNAME =
      Pattern.compile(
          "(?iu)smith|johnson|williams|jones|davi(e)?s|miller|wilson|moore|taylor|anderson|jackson|harris|martin|thompson|robinson|clark|lewis|evans|murphy|lee|garc[ií]a|rodr[ií]guez|mart[ií]nez|[fh]ern[aá]ndez|l[oó]pez|gonz[aá]lez|p[eé]rez|s[aá]nchez|silva|santos|oliveira|m(ü|ue?)ller|schmidt|schneider|fischer|weber|me[iy]er|wagner|dubois|bernard|durand|rossi|russo|bianchi|[hj][ae]nsen|nielsen|andersson|no[vw]ak|kowalski|ivanov|y[iı]lmaz|cohen|khan|patel|singh|kumar|sharma|wang|zhang|liu|chen|kim|nguyen|tran|sato|tanaka");

  /** Fewer frequent names may be places or brands. */
  private static final int MIN_KNOWN_NAMES = 3;

  private PersonNames() {}

  static boolean areIn(ColumnProfile column) {
    if (column.isNumber()) {
      return false;
    }
    String name = UnfitColumns.words(column.name());
    if (NAME.matcher(name).matches() || column.mostly(ADDRESSED.asMatchPredicate())) {
      return true;
    }
    List<String> values = column.values();
    if (column.mostly(WORDS.asMatchPredicate())) {
      return name.matches("(.* )?(" + ROLE + "|" + LOOSE_ROLE + ")")
          || 10 * values.stream().filter(GIVEN_NAME.asMatchPredicate()).count() > values.size();
    }
    if (hasFrequentNames(column)) {
      return true;
    }
    return name.matches("(.* )?" + ROLE)
        && values.size() > 2
        && column.mostly(WORD.asMatchPredicate())
        && values.stream().allMatch(value -> ClassOrder.sign(value) == 0);
  }

  /**
   * Where names recur, the frequent ones are among them. Counties and wards are named after people.
   */
  private static boolean hasFrequentNames(ColumnProfile column) {
    long known =
        column.keptValues().stream()
            .filter(SURNAME.asMatchPredicate().or(GIVEN_NAME.asMatchPredicate()))
            .filter(value -> !value.contains(" "))
            .count();
    return known >= MIN_KNOWN_NAMES
        && 10 * known > column.keptValues().size()
        && !CodeColumns.isNamedSo(column);
  }
}
