package io.tributary.cli.job;

import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Tells a column of people's names, however often each of them recurs. */
@NullMarked
final class PersonNames {
  private static final String ROLE =
      "(patient|doctor|dr|physician|surgeon|nurse|clinician|consultant|attending|therapist|midwife|gp|arzt|mother|father|kin)";
  private static final String LOOSE_ROLE =
      "(pt|pat|person|subject|participant|customer|client|member|user|employee|student|teacher|owner|author|manager|contact|provider|by)";
  private static final Pattern OWN_NAME =
      Pattern.compile("(full|patient|patienten|pat|pt|customer)? ?name");
  private static final Pattern NAME =
      Pattern.compile(
          "(.* )?(first|last|full|sur|fore|given|family|middle|maiden|nick|vor|nach|familien|patienten|%1$s|%2$s)( s)? ?names?|name of (the )?(%1$s|%2$s)|[fl]name|initials|pr[eé]nom|apellidos?|cognome"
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

  private PersonNames() {}

  /** Whether a column of this name may say whose row it is. */
  static boolean mayIdentifyRows(String header) {
    String name = UnfitColumns.words(header);
    return RepeatedIds.PERSON.matcher(name).matches() || OWN_NAME.matcher(name).matches();
  }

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
    return name.matches("(.* )?" + ROLE)
        && values.size() > 2
        && column.mostly(WORD.asMatchPredicate())
        && values.stream().allMatch(value -> ClassOrder.sign(value) == 0);
  }
}
