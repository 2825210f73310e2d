package io.tributary.client.chat;

import io.tributary.training.chat.Message;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Tells prose from answers that follow a form, such as JSON, queries, labels or stock replies. It
 * reads words, because a site may not have the job's tokenizer yet.
 */
@NullMarked
final class ProseAnswers {
  private static final int MAX_CONVERSATIONS = 80;
  private static final int MIN_NOVEL_WORDS = 5;

  private static final Pattern WORD =
      Pattern.compile("[\\p{IsHan}\\p{IsHiragana}\\p{IsKatakana}]|[\\p{L}\\p{M}\\p{N}]+");

  /** A quotation mark after it would rather end a string in JSON or a query. */
  private static final Pattern SENTENCE_END =
      Pattern.compile("[\\p{L}\\p{M}\\p{N})]([.!?।؟](\\s|$)|[。！？])");

  private record Bigram(String previous, String word) {}

  private ProseAnswers() {}

  /**
   * Whether most answers have sentences, and several novel words on average. Such a word is not in
   * the prompt and follows the same word in no other conversation, so it can only be memorized.
   */
  static boolean areIn(int count, IntFunction<List<Message>> conversations) {
    int sampled = Math.min(MAX_CONVERSATIONS, count);
    Map<Bigram, Integer> conversationsWith = new HashMap<>();
    List<Bigram> uncopied = new ArrayList<>();
    int withSentences = 0;
    for (int i = 0; i < sampled; i++) {
      List<Message> messages = conversations.apply((int) ((long) i * count / sampled));
      String answers = text(messages, true);
      Set<String> prompt = Set.copyOf(words(text(messages, false)));
      Set<Bigram> own = new HashSet<>();
      String previous = "";
      for (String word : words(answers)) {
        own.add(new Bigram(previous, word));
        previous = word;
      }
      own.forEach(pair -> conversationsWith.merge(pair, 1, Integer::sum));
      own.stream().filter(pair -> !prompt.contains(pair.word())).forEach(uncopied::add);
      withSentences += !answers.startsWith("{") && SENTENCE_END.matcher(answers).find() ? 1 : 0;
    }
    long novel =
        uncopied.stream().filter(pair -> conversationsWith.getOrDefault(pair, 0) == 1).count();
    return 2 * withSentences > sampled && novel >= (long) MIN_NOVEL_WORDS * sampled;
  }

  private static String text(List<Message> messages, boolean learned) {
    return messages.stream()
        .filter(message -> message.learned() == learned)
        .map(Message::content)
        .collect(Collectors.joining("\n"));
  }

  private static List<String> words(String text) {
    return WORD.matcher(text.toLowerCase(Locale.ROOT)).results().map(MatchResult::group).toList();
  }
}
