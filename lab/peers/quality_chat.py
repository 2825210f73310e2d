"""Tasks of a language model beyond short exact answers: free text, and dialogues that call tools."""

import json
import re
import statistics
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from peft_model import IGNORED, Example, Model
from peft_tasks import Chat, ExactAnswers, Scores

MAX_ANSWER_TOKENS = 200


def rouge_l(written: str, expected: str) -> float:
    """The F1 of the longest common subsequence of words."""
    first, second = (re.findall(r"\w+", text.lower()) for text in (written, expected))
    lengths = [0] * (len(second) + 1)
    for word in first:
        before, lengths = lengths, [0]
        for at, other in enumerate(second):
            lengths.append(before[at] + 1 if word == other else max(before[at + 1], lengths[at]))
    return 2 * lengths[-1] / max(1, len(first) + len(second))


class FreeText(Chat):
    """The loss is a poor judge of free text, so the model writes its answers."""

    score_name = "ROUGE-L"

    def scores(self, model: Model, records: Sequence[str]) -> Scores:
        examples = list(map(self.example, records))
        prompts = [each["inputs"][: each["targets"].count(IGNORED) + 1] for each in examples]
        by_site: dict[str, list[float]] = {}
        for record, tokens in zip(records, model.generate(prompts, self.tokenizer.eos_token_id, MAX_ANSWER_TOKENS), strict=True):
            score = rouge_l(self.tokenizer.decode(tokens, skip_special_tokens=True), self.messages(record)[-1]["content"])
            by_site.setdefault(json.loads(record)["site"], []).append(score)
        return {
            "score": statistics.mean(score for own in by_site.values() for score in own),
            "loss": model.validation_loss(examples),
            "sites": {site: statistics.mean(own) for site, own in by_site.items()},
        }


def as_text(message: dict[str, Any], tools: list[dict[str, Any]]) -> dict[str, str]:
    """The system message lists the tools, a call is JSON, and its result is the user's next message."""
    content = message["content"]
    if message["role"] == "system":
        content += "\nTools: " + json.dumps([tool["function"] for tool in tools], separators=(",", ":"))
    elif message.get("tool_calls"):
        calls = [call["function"] for call in message["tool_calls"]]
        content = "\n".join(json.dumps({"name": call["name"], "arguments": json.loads(call["arguments"])}) for call in calls)
    return {"role": "user" if message["role"] == "tool" else message["role"], "content": content}


class ToolCalls(ExactAnswers):
    """Dialogues in OpenAI's format, written as text. Every answer is learned, and a scored dialogue ends with a call."""

    score_name = "right calls"

    def read(self, file: Path) -> list[str]:
        rows = list(map(json.loads, super().read(file)))
        for row in rows:
            tools = row.pop("tools")
            row["messages"] = [as_text(message, tools) for message in row["messages"]]
        return list(map(json.dumps, rows))

    def messages(self, record: str) -> list[dict[str, str]]:
        return list(json.loads(record)["messages"])

    def example(self, record: str) -> Example:
        messages = self.messages(record)
        inputs: list[int] = []
        targets: list[int] = []
        for end, message in enumerate(messages, 1):
            if message["role"] == "assistant":
                turn = self.last_answer(json.dumps({"messages": messages[:end]}))
                inputs, targets = turn["inputs"], targets + turn["targets"][len(targets) :]
        return {"inputs": inputs, "targets": targets}
