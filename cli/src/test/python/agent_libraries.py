"""A library's agent asks a scripted model. Its argument names the library.

Each finds the server in OPENAI_BASE_URL, and uses the Responses API by default.
"""

import asyncio
import sys
import typing

import pydantic


class Triage(pydantic.BaseModel):
    urgency: typing.Literal["low", "high"]


def beds(ward: str) -> str:
    """Counts a ward's free beds."""
    print("beds:", ward)
    return "seven"


async def openai_agents() -> None:
    import agents

    agents.set_tracing_disabled(True)
    agent = agents.Agent(name="desk", instructions="Be brief.", tools=[agents.function_tool(beds)])
    first = await agents.Runner.run(agent, "Cardiology?")
    print("whole:", first.final_output)
    streamed = agents.Runner.run_streamed(agent, "Cardiology?")
    async for _ in streamed.stream_events():
        pass
    print("streamed:", streamed.final_output)
    history = [*streamed.to_input_list(), {"role": "user", "content": "Thanks"}]
    print("next:", (await agents.Runner.run(agent, history)).final_output)
    typed = await agents.Runner.run(agents.Agent(name="nurse", output_type=Triage), "Triage")
    print("typed:", typed.final_output.urgency)


async def pydantic_agents() -> None:
    import pydantic_ai

    pydantic_ai.Agent.instrument_all(False)
    agent = pydantic_ai.Agent("openai:ward", instructions="Be brief.", tools=[beds])
    print("whole:", (await agent.run("Cardiology?")).output)

    async def read(_: object, events: typing.AsyncIterable[object]) -> None:
        async for _event in events:
            pass

    streamed = await agent.run("Cardiology?", event_stream_handler=read)
    print("streamed:", streamed.output)
    print("next:", (await agent.run("Thanks", message_history=streamed.all_messages())).output)
    nurse = pydantic_ai.Agent("openai:ward", output_type=pydantic_ai.NativeOutput(Triage))
    print("typed:", (await nurse.run("Triage")).output.urgency)


asyncio.run({"openai-agents": openai_agents, "pydantic-ai": pydantic_agents}[sys.argv[1]]())
