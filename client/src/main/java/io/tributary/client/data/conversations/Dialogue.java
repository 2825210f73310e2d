package io.tributary.client.data.conversations;

import io.tributary.client.data.conversations.Turn.Call;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.chat.Thought;
import io.tributary.training.chat.Tool;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Makes the typed conversation of a row's or a request's turns. Training, {@code predict} and
 * {@code serve} all come through here, so they cannot differ.
 */
public final class Dialogue {
  private Dialogue() {}

  /**
   * Returns the messages, of which the first has the tools.
   *
   * @throws Turn.UnplacedException if a result belongs to no call, or tags hold no call
   */
  public static List<Message> of(List<Turn> turns, List<Tool> offered) {
    HermesTags tags = new HermesTags(turns, offered);
    List<Turn> whole = joined(tags.turns());
    List<Message> messages = new ArrayList<>();
    for (int at = 0; at < whole.size(); at++) {
      Turn turn = whole.get(at);
      if (turn.role() != Role.TOOL || at == 0) {
        int first = turn.role() == Role.TOOL ? at : at + 1;
        int end = first;
        while (end < whole.size() && whole.get(end).role() == Role.TOOL) {
          end++;
        }
        order(whole.subList(first, end), turn.calls());
      }
      messages.add(
          new Message(
              turn.role(),
              new Thought(turn.reasoning(), turn.text()).content(),
              turn.learned(),
              turn.calls().stream().map(call -> call.call().withoutAbsent(tags.tools())).toList(),
              List.of()));
    }
    return Message.withTools(messages, tags.tools());
  }

  /** Thought, text and calls of one answer may be entries of their own. */
  private static List<Turn> joined(List<Turn> turns) {
    List<Turn> joined = new ArrayList<>();
    for (int first = 0, end = 1; first < turns.size(); first = end++) {
      while (end < turns.size() && continues(turns.get(end - 1), turns.get(end))) {
        end++;
      }
      List<Turn> parts = turns.subList(first, end);
      joined.add(
          parts.size() == 1
              ? parts.getFirst()
              : new Turn(
                  Role.ASSISTANT,
                  paragraphs(parts, Turn::reasoning),
                  paragraphs(parts, Turn::text),
                  parts.stream().flatMap(part -> part.calls().stream()).toList(),
                  "",
                  parts.stream().allMatch(Turn::learned),
                  false,
                  parts.getFirst().place()));
    }
    return joined;
  }

  private static boolean continues(Turn before, Turn turn) {
    return before.role() == Role.ASSISTANT
        && turn.role() == Role.ASSISTANT
        && before.learned() == turn.learned()
        && (before.isItem() || turn.isItem() || !turn.calls().isEmpty());
  }

  private static String paragraphs(List<Turn> parts, Function<Turn, String> text) {
    return parts.stream()
        .map(text)
        .filter(each -> !each.isEmpty())
        .collect(Collectors.joining("\n\n"));
  }

  /** A model sees no ids, so only its place says which call a result belongs to. */
  private static void order(List<Turn> results, List<Call> calls) {
    Map<String, Integer> places = new HashMap<>();
    calls.forEach(call -> places.putIfAbsent(call.id(), places.size()));
    if (places.containsKey("") || results.stream().anyMatch(result -> result.callId().isEmpty())) {
      return;
    }
    for (Turn result : results) {
      if (!places.containsKey(result.callId())) {
        throw result.place().error("names no call of the answer before it");
      }
    }
    results.sort(Comparator.comparing(result -> places.getOrDefault(result.callId(), 0)));
    for (int at = 0; at < results.size(); at++) {
      if (places.getOrDefault(results.get(at).callId(), 0) > at) {
        throw results
            .get(at)
            .place()
            .error("names a later call than one that has no result: add that result");
      }
    }
  }
}
