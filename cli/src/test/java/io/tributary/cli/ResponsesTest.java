package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.predict.ChatPredictor;
import io.tributary.client.predict.ChatReply;
import io.tributary.client.predict.ChatRequest;
import io.tributary.client.predict.TrainedModel;
import io.tributary.training.chat.ToolCall;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The Responses API, and thinking on all routes, with models that follow a script. */
@Timeout(120)
class ResponsesTest {
  private static final String RESPONSES = "/v1/responses";
  private static final String CHAT = "/v1/chat/completions";
  private static final String BEDS =
      "'name':'beds','parameters':{'type':'object','properties':{'ward':{'type':'string'}}}";
  private static final String TOOLS =
      "'tools':[{'type':'function','description':null," + BEDS + "}]";

  private static Path thinkerModel;
  private static Served ward;
  private static Served thinker;

  @BeforeAll
  static void serve(@TempDir Path directory) throws IOException {
    ward = new Served(ScriptedChatModel.ofWard(directory.resolve("ward")), null);
    thinkerModel = ScriptedChatModel.thatThinks(directory.resolve("thinker"));
    thinker = new Served(thinkerModel, null);
  }

  @AfterAll
  static void stop() {
    ward.close();
    thinker.close();
  }

  /** Whether a prompt is, token by token, one that the server has just had. */
  private static void assertRepeats(JsonNode response, JsonNode earlierTokens) {
    assertThat(response.at("/usage/input_tokens")).isEqualTo(earlierTokens);
    assertThat(response.at("/usage/input_tokens_details/cached_tokens").asInt())
        .isEqualTo(earlierTokens.asInt() - 1);
  }

  @Test
  void itemsGiveTheSamePromptAsMessagesWhateverTheOrderOfTheResults() throws Exception {
    String call = "{'id':'%s','type':'function','function':{'name':'beds','arguments':'{}'}}";
    JsonNode chat =
        ward.json(
            200,
            CHAT,
            """
            {'tools':[{'type':'function','function':{%s}}],'messages':[
             {'role':'system','content':'Be brief.'},{'role':'user','content':'Cardiology?'},
             {'role':'assistant','reasoning_content':'Ask.','content':'Wait.','tool_calls':[%s,%s]},
             {'role':'tool','tool_call_id':'a','content':'seven'},
             {'role':'tool','tool_call_id':'b','content':'none'}]}
            """
                .formatted(BEDS, call.formatted("a"), call.formatted("b")));
    JsonNode response =
        ward.json(
            200,
            RESPONSES,
            """
            {%s,'instructions':'Be brief.','input':[
             {'role':'user','content':[{'type':'input_text','text':'Cardio'},{'type':'input_text','text':'logy?'}]},
             {'type':'reasoning','summary':[],'content':[{'type':'reasoning_text','text':'Ask.'}]},
             {'type':'message','role':'assistant','content':[{'type':'output_text','text':'Wait.'}]},
             {'type':'function_call','call_id':'a','name':'beds','arguments':'{}'},
             {'type':'function_call','call_id':'b','name':'beds','arguments':'{}'},
             {'type':'function_call_output','call_id':'b','output':[{'type':'input_text','text':'none'}]},
             {'type':'function_call_output','call_id':'a','output':'seven'}]}
            """
                .formatted(TOOLS));
    assertThat(response.at("/output/0/content/0/text").asText()).isEqualTo("Seven are free.");
    assertRepeats(response, chat.at("/usage/prompt_tokens"));
  }

  @Test
  void eventsComeInOrderAndAddUpToTheResponse() throws Exception {
    List<JsonNode> events = new ArrayList<>();
    String body = "{'input':'Cardiology?','stream':true," + TOOLS + "}";
    for (String event : ward.ask(RESPONSES, body).body().split("\n\n", -1)) {
      if (!event.isEmpty()) {
        JsonNode data = ToolCall.parsed(event.substring(event.indexOf('{')));
        assertThat(event).startsWith("event: " + data.get("type").asText() + "\ndata: {");
        assertThat(data.get("sequence_number").asInt()).isEqualTo(events.size());
        events.add(data);
      }
    }
    assertThat(events)
        .extracting(event -> event.get("type").asText().replace("response.", ""))
        .containsExactly(
            "created",
            "in_progress",
            "output_item.added",
            "content_part.added",
            "output_text.delta",
            "output_text.done",
            "content_part.done",
            "output_item.done",
            "output_item.added",
            "function_call_arguments.delta",
            "function_call_arguments.done",
            "output_item.done",
            "completed");
    assertThat(events.getLast().at("/response/output"))
        .containsExactly(events.get(7).get("item"), events.get(11).get("item"));
    assertThat(events.get(4).get("delta").asText()).isEqualTo("I will look.");
    assertThat(events.get(9).get("delta").asText()).isEqualTo("{\"ward\": \"C4\"}");
  }

  @Test
  void aCutAnswerIsIncomplete() throws Exception {
    JsonNode response = ward.json(200, RESPONSES, "{'input':'Hello','max_output_tokens':1}");
    assertThat(
            Stream.of(
                "/status",
                "/incomplete_details/reason",
                "/output/0/status",
                "/output/0/content/0/text"))
        .extracting(pointer -> response.at(pointer).asText())
        .containsExactly("incomplete", "max_output_tokens", "incomplete", "Good");
  }

  @Test
  void aReferenceStandsForARecentItemUnlessItWasNotToBeStored() throws Exception {
    String next =
        "{'input':[{'role':'user','content':'Hello'},%s,{'role':'user','content':'Thanks'}]}";
    String reference = "{'type':'item_reference','id':%s}";
    JsonNode item = ward.json(200, RESPONSES, "{'input':'Hello'}").at("/output/0");
    JsonNode whole = ward.json(200, RESPONSES, next.formatted(item));
    assertRepeats(
        ward.json(200, RESPONSES, next.formatted(reference.formatted(item.get("id")))),
        whole.at("/usage/input_tokens"));
    JsonNode unstored =
        ward.json(200, RESPONSES, "{'input':'Hello','store':false}").at("/output/0/id");
    assertThat(
            ward.json(400, RESPONSES, next.formatted(reference.formatted(unstored)))
                .at("/error/param")
                .asText())
        .isEqualTo("input[1].id");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "previous_response_id | stores no prompts | 'input':'a','previous_response_id':'resp_1'",
        "conversation | stores no prompts | 'input':'a','conversation':'conv_1'",
        "background | only as false | 'input':'a','background':true",
        "n | not supported | 'input':'a','n':2",
        "tools[0].type | function | 'input':'a','tools':[{'type':'web_search'}]",
        "tool_choice.type | function | 'input':'a','tool_choice':{'type':'mcp'}",
        "text.format.schema | missing | 'input':'a','text':{'format':{'type':'json_schema'}}",
        "top_logprobs | include | 'input':'a','top_logprobs':1",
        "input | missing | 'instructions':'a'",
        "input | 0 entries | 'input':[]",
        "input[0] | object | 'input':['a']",
        "input[0].role | is bot | 'input':[{'role':'bot','content':'a'}]",
        "input[0].type | is mcp_call | 'input':[{'type':'mcp_call'}]",
        "input[0].content | is missing | 'input':[{'role':'user'}]",
        "input[0].content | input_image | 'input':[{'role':'user','content':[{'type':'input_image'}]}]",
        "input[1].call_id | names no call | 'input':[{'role':'user','content':'a'},{'type':'function_call_output','call_id':'a','output':''}]",
        "input[0].arguments | no JSON object | 'input':[{'type':'function_call','call_id':'a','name':'f','arguments':'1'}]"
      })
  void whatCannotBeFollowedIsRefusedByItsName(String name, String why, String fields)
      throws Exception {
    JsonNode error = ward.json(400, RESPONSES, "{" + fields + "}").get("error");
    assertThat(error.get("param").asText()).isEqualTo(name);
    assertThat(error.get("message").asText()).startsWith(name).contains(why);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "false | 'n':1",
        "false | 'reasoning_effort':'none'",
        "true | 'reasoning_effort':'low'",
        "true | 'chat_template_kwargs':{'enable_thinking':true}",
        "true | 'chat_template_kwargs':{'thinking':true}",
        "false | 'reasoning_effort':'high','chat_template_kwargs':{'enable_thinking':false}"
      })
  void aRequestSwitchesThinkingAndTheThoughtComesApart(boolean thinks, String option)
      throws Exception {
    String body =
        "{'messages':[{'role':'user','content':'Is it safe?'}],'stream':%s," + option + "}";
    JsonNode whole = thinker.json(200, CHAT, body.formatted(false));
    JsonNode message = whole.at("/choices/0/message");
    assertThat(message.path("content").asText()).isEqualTo(thinks ? "No." : "Yes.");
    assertThat(message.path("reasoning_content").asText())
        .isEqualTo(thinks ? "The dose is high." : "");
    assertThat(whole.at("/usage/completion_tokens_details/reasoning_tokens").asInt())
        .isEqualTo(thinks ? 2 : 0);
    String stream = thinker.ask(CHAT, body.formatted(true)).body();
    for (String key : List.of("content", "reasoning_content")) {
      assertThat(
              stream
                  .lines()
                  .map(line ->
                      ToolCall.parsed(line.replace("data: ", ""))
                          .at("/choices/0/delta/" + key)
                          .asText())
                  .collect(Collectors.joining()))
          .isEqualTo(message.path(key).asText());
    }
  }

  @Test
  void aRowsPredictionKeepsItsThinkBlockAsTheCommandsDoes() throws Exception {
    assertThat(ward.json(200, "/predict", "{'prompt':'Ponder'}").get("prediction").asText())
        .isEqualTo("<think>\nHm.\n</think>\n\nPerhaps.");
  }

  @Test
  void aThoughtIsAnItemOfItsOwnAndAFieldInJava() throws Exception {
    JsonNode output =
        thinker
            .json(200, RESPONSES, "{'input':'Is it safe?','reasoning':{'effort':'low'}}")
            .get("output");
    assertThat(output)
        .extracting(item -> item.get("type").asText() + ": " + item.at("/content/0/text").asText())
        .containsExactly("reasoning: The dose is high.", "message: No.");
    try (ChatPredictor chat = TrainedModel.open(thinkerModel).chatPredictor()) {
      List<String> pieces = new ArrayList<>();
      ChatReply reply =
          chat.stream(new ChatRequest().user("Is it safe?").thinking(true)).forEach(pieces::add);
      assertThat(reply.reasoning()).isEqualTo("The dose is high.");
      assertThat(pieces).containsExactly(reply.text()).containsExactly("No.");
    }
  }
}
