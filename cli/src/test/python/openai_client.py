"""Holds a server against the openai package. Arguments: base URL, API key, tools."""

import json
import sys
import typing

import openai
import pydantic
from openai.types import completion_create_params, shared
from openai.types.chat import completion_create_params as chat_create_params

url, key, tools = sys.argv[1], sys.argv[2], json.loads(sys.argv[3])
client = openai.OpenAI(base_url=url, api_key=key, _strict_response_validation=True)
model = client.models.list().data[0].id
assert client.models.retrieve(model).id == model
go = [{"role": "user", "content": "Go"}]


def whole(messages):
    return client.chat.completions.create(model=model, messages=messages, tools=tools)


def streamed(messages):
    with client.chat.completions.stream(
        model=model, messages=messages, tools=tools, stream_options={"include_usage": True}
    ) as events:
        return events.get_final_completion()


for ask in (whole, streamed):
    first = ask(go)
    assert first.choices[0].finish_reason == "tool_calls"
    assert first.usage.completion_tokens > 0
    call = first.choices[0].message.tool_calls[0]
    result = {"role": "tool", "tool_call_id": call.id, "content": "42"}
    answer = ask([*go, first.choices[0].message, result]).choices[0].message.content
    print(f"{ask.__name__}: {json.loads(call.function.arguments)['x']} {answer}")


class Triage(pydantic.BaseModel):
    urgency: typing.Literal["low", "high"]


parsed = client.chat.completions.parse(model=model, messages=go, response_format=Triage)
assert isinstance(parsed.choices[0].message.parsed, Triage)
assert client.completions.create(model=model, prompt="a", max_tokens=1).usage.completion_tokens == 1


def refusal(create, **options):
    try:
        create(model=model, **options)
    except openai.APIStatusError as error:
        shared.ErrorObject.model_validate(error.body)
        return error
    return None


# Each of the package's options is read, or refused by its name, or known to change no answer.
HARMLESS = {"model", "user", "safety_identifier", "metadata", "store", "service_tier", "prediction"}
HARMLESS |= {"verbosity"}
for params, create, least in (
    (chat_create_params, client.chat.completions.create, {"messages": go}),
    (completion_create_params, client.completions.create, {"prompt": "a"}),
):
    for name in params.CompletionCreateParamsStreaming.__annotations__:
        error = refusal(create, **least, max_tokens=1, extra_body={name: [[0]]})
        if name in HARMLESS or name.startswith("prompt_cache"):
            assert error is None, name
        else:
            assert isinstance(error, openai.BadRequestError), name
            assert error.param.startswith(name), error

stranger = client.with_options(api_key="wrong").chat.completions.create
assert isinstance(refusal(stranger, messages=go), openai.AuthenticationError)
