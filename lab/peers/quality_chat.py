"""Tasks of a language model beyond short exact answers: free text, and dialogues that call tools."""

import json
import math
import re
import statistics
from collections.abc import Sequence
from functools import partial
from typing import Any

from peft_dialogues import DialogueModel
from peft_model import IGNORED, Example, Model, torch
from peft_tasks import Chat, Scores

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


def calls(listed: Sequence[dict[str, Any]]) -> list[str]:
    """The order of the calls and of their arguments does not count."""
    return sorted(json.dumps([call["name"], call["arguments"]], sort_keys=True) for call in listed)


class ToolCalls(Chat):
    """Dialogues in OpenAI's format. Each family writes calls in its own way, so `tributary predict` generates and parses them."""

    score_name = "right calls"

    def model(self, name: str, classes: int = 0, *, lora: bool, seed: int = 0) -> Model:
        """A processor with AMX is several times as fast in bfloat16, in which people train on a GPU too."""
        return DialogueModel(name, self.head, lora=lora, bfloat16=torch.cpu.get_capabilities().get("amx_bf16", False), seed=seed)

    def messages(self, record: str) -> list[dict[str, Any]]:
        """As chat templates take them: arguments are an object, and every message has a text."""
        messages: list[dict[str, Any]] = json.loads(record)["messages"]
        for message in messages:
            message["content"] = message.get("content") or ""
            for call in message.get("tool_calls", []):
                call["function"]["arguments"] = json.loads(call["function"]["arguments"])
        return messages

    def example(self, record: str) -> Example:
        """Every answer is learned."""
        messages = self.messages(record)
        written = partial(self.tokenizer.apply_chat_template, tools=json.loads(record)["tools"], tokenize=False)
        whole = written(messages)
        answers = []
        for at, message in enumerate(messages):
            if message["role"] == "assistant":
                prompt, answered = written(messages[:at], add_generation_prompt=True), written(messages[: at + 1]).rstrip()
                if not (whole.startswith(prompt) and whole.startswith(answered)):
                    raise SystemExit(f"the chat template of {self.base} rewrites earlier turns, so PEFT cannot learn whole dialogues")
                answers.append(range(len(prompt), len(answered)))
        encoded = self.tokenizer(whole, add_special_tokens=False, return_offsets_mapping=True)
        targets = [token if any(end - 1 in each for each in answers) else IGNORED for token, (_, end) in zip(encoded.input_ids, encoded.offset_mapping, strict=True)]
        return {"inputs": encoded.input_ids[:-1], "targets": targets[1:]}

    def question(self, record: str) -> str:
        row = json.loads(record)
        return json.dumps({"messages": row["messages"][:-1], "tools": row["tools"]})

    def scores_of_answers(self, answers: Sequence[str], records: Sequence[str]) -> Scores:
        """Where the expected answer is a text, any answer without a call is right."""
        by_site: dict[str, list[bool]] = {}
        for answer, record in zip(answers, records, strict=True):
            expected = [call["function"] for call in self.messages(record)[-1].get("tool_calls", [])]
            by_site.setdefault(json.loads(record)["site"], []).append(calls(json.loads(answer)["tool_calls"]) == calls(expected))
        shares = {site: sum(own) / len(own) for site, own in by_site.items()}
        return {"score": sum(map(sum, by_site.values())) / len(records), "loss": math.nan, "sites": shares}
