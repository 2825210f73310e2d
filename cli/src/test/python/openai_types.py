"""Holds raw replies against the openai package's types. Arguments: two scripted models' URLs."""

import json
import sys
import typing

import openai
import pydantic
from openai.types import Completion, responses
from openai.types.chat import ChatCompletion, ChatCompletionChunk
from openai.types.responses import response_create_params

ward, thinker = (openai.OpenAI(base_url=url, api_key="none") for url in sys.argv[1:])
BEDS = {
    "name": "beds",
    "parameters": {"type": "object", "properties": {"ward": {"type": "string"}}},
}
# The types have a token's bytes everywhere but in the events of a text.
OURS = {"note", "reasoning_content", "bytes"}
EVENT: pydantic.TypeAdapter[object] = pydantic.TypeAdapter(responses.ResponseStreamEvent)


def unknown_keys(value: object) -> set[str]:
    """The package's types take any further key, so a misspelled optional one would pass."""
    if isinstance(value, list):
        return {key for each in value for key in unknown_keys(each)}
    if isinstance(value, pydantic.BaseModel):
        return set(value.model_extra or {}) | unknown_keys([each for _, each in value])
    return set()


def check(
    client: openai.OpenAI,
    path: str,
    body: dict[str, object],
    whole: type[pydantic.BaseModel],
    event: typing.Callable[[str], object] | None,
) -> None:
    read: list[object] = [whole.model_validate_json(client.post(path, body=body, cast_to=str))]
    if event:
        lines = client.post(path, body=body | {"stream": True}, cast_to=str).splitlines()
        read += [event(line[6:]) for line in lines if line.startswith("data: {")]
        assert len(read) > 3, lines
    assert unknown_keys(read) <= OURS, unknown_keys(read)


LOGPROBS = {"include": ["message.output_text.logprobs"], "top_logprobs": 2}
SCHEMA = {"type": "json_schema", "name": "a", "strict": True, "schema": {"type": "object"}}
ONLY = {"type": "allowed_tools", "mode": "auto", "tools": [{"type": "function", "name": "beds"}]}
asked: list[tuple[openai.OpenAI, dict[str, typing.Any]]] = [
    (ward, {"input": "Hello", "instructions": "Be brief.", **LOGPROBS}),
    (ward, {"input": "Hello", "max_output_tokens": 1}),
    (ward, {"input": "Triage", "text": {"format": SCHEMA}}),
    (ward, {"input": "Cardiology?", "tools": [{"type": "function", **BEDS}], "tool_choice": ONLY}),
    (thinker, {"input": "Is it safe?", "reasoning": {"effort": "low"}}),
]
for client, body in asked:
    check(client, "/responses", body, responses.Response, EVENT.validate_json)

with ward.responses.stream(model="a", **asked[0][1]) as events:
    text = json.loads(events.get_final_response().model_dump_json())["output"][0]["content"][0]
    assert [token["token"] for token in text["logprobs"]] == ["Good", " morning."], text

for client, question in ((ward, "Cardiology?"), (thinker, "Is it safe?")):
    body = {
        "messages": [{"role": "user", "content": question}],
        "tools": [{"type": "function", "function": BEDS}],
        "reasoning_effort": "low",
        "n": 2,
        "logprobs": True,
        "top_logprobs": 2,
        "stream_options": {"include_usage": True},
    }
    check(
        client, "/chat/completions", body, ChatCompletion, ChatCompletionChunk.model_validate_json
    )
# The package's type of a streamed completion wrongly wants a finish_reason in every chunk.
check(ward, "/completions", {"prompt": "Hello", "n": 2, "logprobs": 2}, Completion, None)

# Each of the package's options is read, or refused by its name, or known to change no answer.
HARMLESS = {"model", "user", "safety_identifier", "metadata", "service_tier", "max_tool_calls"}
for name in response_create_params.ResponseCreateParamsStreaming.__annotations__:
    harmless = name in HARMLESS or name.startswith("prompt_cache")
    try:
        ward.post("/responses", body={"input": "Hello", name: [[0]]}, cast_to=str)
        refused = ""
    except openai.BadRequestError as error:
        refused = error.param or ""
    assert not refused if harmless else refused.startswith(name), name
