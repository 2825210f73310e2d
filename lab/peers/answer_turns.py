"""The peers of `bench predict` for prompts. For each line that it reads, it answers the next turn's prompts greedily.

usage: answer_turns.py transformers|llama.cpp EXPORT TURNS THREADS MAX_TOKENS
"""

from __future__ import annotations

import http.client
import importlib
import json
import platform
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

BATCH = 50
SLOTS = 32
SLOT_TOKENS = 512
START_SECONDS = 120

# A peer's name, and what gives the answers to some prompts.
Peer = tuple[str, Callable[[list[str]], list[str]]]


def in_transformers(export: str, threads: int, max_tokens: int) -> Peer:
    torch, transformers, shared = map(importlib.import_module, ("torch", "transformers", "peft_model"))
    torch.set_num_threads(threads)
    tokenizer = transformers.AutoTokenizer.from_pretrained(export, padding_side="left")
    tokenizer.pad_token = tokenizer.pad_token or tokenizer.eos_token
    model = transformers.AutoModelForCausalLM.from_pretrained(export, dtype=torch.float32).eval()

    def answer(prompts: list[str]) -> list[str]:
        order = sorted(range(len(prompts)), key=lambda at: len(prompts[at]))
        answers: dict[int, str] = {}
        for first in range(0, len(order), BATCH):
            chosen = order[first : first + BATCH]
            talks = [[{"role": "user", "content": prompts[at]}] for at in chosen]
            batch = tokenizer.apply_chat_template(talks, add_generation_prompt=True, padding=True, return_tensors="pt")
            with torch.inference_mode():
                written = model.generate(**batch, do_sample=False, max_new_tokens=max_tokens)[:, batch["input_ids"].shape[1] :]
            answers.update(zip(chosen, tokenizer.batch_decode(written, skip_special_tokens=True), strict=True))
        return [answers[at] for at in range(len(prompts))]

    return shared.versions("torch", "transformers"), answer


def best_instructions() -> str:
    """As llama.cpp names them."""
    described = Path("/proc/cpuinfo")
    flags = described.read_text().split() if described.exists() else []
    if platform.machine().lower() in ("arm64", "aarch64"):
        return "NEON"
    return "AVX512" if "avx512f" in flags else "AVX2"


def in_llama_cpp(export: str, threads: int, max_tokens: int) -> Peer | str:
    """Its slots keep the prompts' common beginning. It gets no further cache, which would remember the last turn.

    A build for any processor is many times slower, and gives only the reason why it is left out.
    """
    program = shutil.which("llama-server")
    if program is None:
        return "llama-server is not on the PATH"
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port = probe.getsockname()[1]
    options = f"--jinja --host 127.0.0.1 --port {port} -t {threads} -np {SLOTS} -c {SLOTS * SLOT_TOKENS} --cache-ram 0"
    without_model = subprocess.run([program, "-m", export + ".absent", "--verbose", *options.split()], capture_output=True, check=False)
    if f"{best_instructions()} = 1".encode() not in without_model.stdout + without_model.stderr:
        return f"{program} is built without {best_instructions()}"
    server = subprocess.Popen([program, "-m", export, *options.split()], stdin=subprocess.DEVNULL, stdout=sys.stderr)

    def ask(path: str, body: object = None) -> Any:
        connection = http.client.HTTPConnection("127.0.0.1", port)
        try:
            connection.request("POST" if body else "GET", path, json.dumps(body) if body else None, {"Content-Type": "application/json"})
            return json.load(connection.getresponse())
        finally:
            connection.close()

    def build() -> str:
        deadline = time.monotonic() + START_SECONDS
        while server.poll() is None and time.monotonic() < deadline:
            try:
                return str(ask("/props")["build_info"]).partition("-")[0]
            except (ConnectionError, KeyError):  # it is still starting
                time.sleep(0.2)
        server.kill()
        sys.exit("llama-server did not start")

    def answer_one(prompt: str) -> str:
        request = {"messages": [{"role": "user", "content": prompt}], "temperature": 0, "top_k": 1, "max_tokens": max_tokens}
        return str(ask("/v1/chat/completions", request)["choices"][0]["message"]["content"])

    def answer(prompts: list[str]) -> list[str]:
        with ThreadPoolExecutor(SLOTS) as pool:
            return list(pool.map(answer_one, prompts))

    return f"llama.cpp {build()}", answer


if __name__ == "__main__":
    library, model_path, file, cores, limit = sys.argv[1:]
    peer = (in_transformers if library == "transformers" else in_llama_cpp)(model_path, int(cores), int(limit))
    for turn in json.loads(Path(file).read_text("utf-8")):
        input()
        if isinstance(peer, str):
            print(json.dumps({"leftOut": peer}), flush=True)
            continue
        name, answer_all = peer
        began = time.perf_counter()
        given = answer_all(turn)
        print(json.dumps({"name": name, "seconds": time.perf_counter() - began, "answers": given}), flush=True)
    input()  # the benchmark ends this process together with its server
