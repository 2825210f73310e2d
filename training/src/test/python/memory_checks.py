"""What the PyTorch engine does about memory, which its answers to Java do not show. Each check gets a checkpoint."""

from __future__ import annotations

import importlib
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest.mock import patch

import torch

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parents[2] / "main/resources"))
chunks = importlib.import_module("tributary_transformers.chunks")
frozen = importlib.import_module("tributary_transformers.frozen")
session = importlib.import_module("tributary_transformers.session")
importlib.import_module("tributary_transformers.placement").MIN_LARGE_VALUES = 0  # the experts here are tiny

RANK, LENGTH, EXAMPLES = 5, 48, 4


def load(directory: Path, base: str = "stored", *, dtype: torch.dtype = torch.float32, whole: bool = False) -> Any:
    """With adapters on the layers of every block. With `whole`, the embedding and the head are trained too."""
    source = {
        "config": (directory / "config.json").read_text(),
        "shards": [{"file": str(file), "start": 0} for file in directory.glob("*.safetensors")],
        "head": "causal-lm",
        "outputs": None,
        "tied": None,
    }
    bindings, count = [], 0
    for tensor in session.describe(source, False)["tensors"]:
        if tensor["role"].startswith(("attention", "feedforward")):
            outputs, inputs = tensor["shape"]
            for part, rows, columns in (("lora_A", inputs, RANK), ("lora_B", RANK, outputs)):
                name = tensor["name"].replace(".weight", f".{part}.weight")
                place = {"name": name, "offset": count, "rows": rows, "columns": columns, "stride": columns}
                bindings.append({**place, "transposed": True, "adds": False, "trained": True})
                count += rows * columns
        elif whole and len(tensor["shape"]) == 2:
            rows, columns = tensor["shape"]
            place = {"name": tensor["name"], "offset": count, "rows": rows, "columns": columns, "stride": columns}
            bindings.append({**place, "transposed": False, "adds": True, "trained": True})
            count += rows * columns
    order = {"source": source, "bindings": bindings, "count": count, "rank": RANK, "alpha": 8, "base": base}
    values = 0.1 * torch.randn(count, generator=torch.Generator().manual_seed(1))
    return session.Loaded(order, values, torch.device("cpu"), dtype)


def batch(count: int = EXAMPLES) -> dict[str, Any]:
    texts = [[8 + (at * (3 + text)) % 200 for at in range(LENGTH)] for text in range(count)]
    examples = [{"tokens": each, "types": [0] * LENGTH, "source": each[:8], "targets": each[::-1]} for each in texts]
    return {"examples": examples, "targets": count * LENGTH}


def assert_same(found: tuple[Any, torch.Tensor], expected: tuple[Any, torch.Tensor]) -> None:
    torch.testing.assert_close(found, expected, rtol=1e-4, atol=1e-5)


def saved(loaded: Any, count: int = EXAMPLES) -> list[torch.Tensor]:
    """What a forward pass keeps for its backward pass."""
    tensors: list[torch.Tensor] = []
    hooks = torch.autograd.graph.saved_tensors_hooks(tensors.append, lambda _: torch.empty(0))
    with hooks, torch.autocast("cpu", loaded.dtype, enabled=loaded.dtype != torch.float32):
        loaded.forward.logits(batch(count)["examples"])
    return tensors


def saved_bytes(loaded: Any, count: int = EXAMPLES) -> int:
    storages = [each.untyped_storage() for each in saved(loaded, count) if not isinstance(each, frozen.Frozen)]
    return sum({each.data_ptr(): each.nbytes() for each in storages}.values())


def the_base_keeps_its_stored_type_and_no_copy_waits_for_the_backward_pass(directory: Path) -> None:
    for dtype in (torch.float32, torch.bfloat16, torch.float16):
        loaded = load(directory, dtype=dtype)
        layers = [each for name, each in loaded.tuned.model.named_parameters() if each.dim() > 1 and "lora_" not in name]
        assert layers and all(each.stored().dtype == torch.bfloat16 for each in layers)
        shapes = {shape for each in layers for shape in (each.shape, each.shape[::-1])}
        kept = [each for each in saved(loaded, 3) if each.shape in shapes]  # with 3, no activation has such a shape
        assert kept and all(isinstance(each, frozen.Frozen) for each in kept), dtype
        assert_same(loaded.answer("gradient", batch()), load(directory, "float32", dtype=dtype).answer("gradient", batch()))


def a_weight_that_is_widened_in_parts_gives_the_same_gradient(directory: Path) -> None:
    loaded, usual = load(directory), frozen.MAX_WIDENED_VALUES["cpu"]
    expected = loaded.answer("gradient", batch())
    frozen.MAX_WIDENED_VALUES["cpu"] = 700
    try:
        assert_same(loaded.answer("gradient", batch()), expected)
    finally:
        frozen.MAX_WIDENED_VALUES["cpu"] = usual


def checkpointing_keeps_less_and_gives_the_same_bits(directory: Path) -> None:
    for base, dtype in (("stored", torch.float32), ("nf4", torch.bfloat16), ("nf4", torch.float16)):
        loaded = load(directory, base, dtype=dtype)
        before, (loss, gradient) = saved_bytes(loaded), loaded.answer("gradient", batch())
        loaded.memory.start_checkpointing()
        assert saved_bytes(loaded) < before / 2, (saved_bytes(loaded), before)
        again = loaded.answer("gradient", batch())
        assert again[0] == loss and torch.equal(again[1], gradient)


def full_gpu() -> None:
    raise torch.cuda.OutOfMemoryError("CUDA out of memory")


def full_cublas() -> None:
    raise RuntimeError("CUDA error: CUBLAS_STATUS_ALLOC_FAILED when calling `cublasCreate(handle)`")


def full_cpu() -> None:
    torch.empty(1 << 60, dtype=torch.uint8)


def fail_in_backward(loaded: Any, fail: Callable[[], None], attempts: set[int]) -> list[int]:
    """Returns the list that gets the size of each micro-batch. Those at the given places fail."""
    sizes: list[int] = []

    def arrived(gradient: torch.Tensor) -> None:
        sizes.append(loaded.forward.last_examples)
        if len(sizes) - 1 in attempts:
            fail()

    loaded.tuned.trained[0].parameter.register_hook(arrived)
    return sizes


def a_full_device_halves_the_micro_batch_and_leaves_no_partial_gradient(directory: Path) -> None:
    expected = load(directory).answer("gradient", batch())
    for fail in (full_gpu, full_cublas, full_cpu):
        loaded = load(directory)
        sizes = fail_in_backward(loaded, fail, {0, 2})  # the second time, half of the batch has been added
        assert_same(loaded.answer("gradient", batch()), expected)
        assert sizes == [4, 2, 2, 1, 1, 1, 1] and not loaded.memory.checkpointing, sizes


def error_of(compute: Callable[[], object]) -> Exception | None:
    try:
        compute()
    except (MemoryError, RuntimeError) as error:
        return error
    return None


def another_error_is_not_tried_again(directory: Path) -> None:
    loaded = load(directory)
    sizes = fail_in_backward(loaded, lambda: torch.ones(2).view(3).zero_().tolist(), {0})
    assert error_of(lambda: loaded.answer("gradient", batch())) and sizes == [4]


def the_trial_has_the_whole_context_and_turns_checkpointing_on_before_it_fails(directory: Path) -> None:
    loaded = load(directory)
    rows: list[int] = []
    loaded.tuned.model.get_output_embeddings().register_forward_hook(lambda _, __, logits: rows.append(logits.shape[1]))
    loaded.memory.host_bytes = saved_bytes(loaded, 1)
    loaded.answer("trial", {"length": 8, "trains": True})
    assert not loaded.memory.checkpointing
    loaded.answer("trial", {"length": LENGTH, "trains": True})
    assert loaded.memory.checkpointing and rows[-1] == LENGTH, rows
    loaded.memory.host_bytes = 1000
    assert isinstance(error_of(lambda: loaded.answer("trial", {"length": LENGTH, "trains": True})), MemoryError)


def a_full_device_takes_logits_in_chunks_with_the_same_results(directory: Path) -> None:
    loaded = load(directory, whole=True)
    requests = [("gradient", batch()), ("score", batch()), ("likeliest", batch(1))]
    expected = [loaded.answer(*request) for request in requests]
    head = loaded.tuned.model.get_output_embeddings()
    head.register_forward_hook(lambda _, __, logits: full_gpu() if logits.shape[1] > 7 else None)
    passes: list[None] = []
    loaded.tuned.model.get_submodule(loaded.tuned.adapted[0]).register_forward_hook(lambda *_: passes.append(None))
    with patch.object(chunks, "SMALL_CHUNK_LOGITS", 7 * loaded.forward.vocabulary):
        for request, answer in zip(requests, expected, strict=True):
            assert_same(loaded.answer(*request), answer)
        assert len(passes) == 1 + len(requests), "the blocks must not run again for each chunk"
        loaded.memory.start_checkpointing()
        assert_same(loaded.answer(*requests[0]), expected[0])
        loaded.dtype = torch.float16
        assert 1e-5 < distance(loaded.answer(*requests[0]), expected[0]) < 2e-2


def distance(found: tuple[Any, torch.Tensor], expected: tuple[Any, torch.Tensor]) -> float:
    return float((found[1] - expected[1]).norm() / expected[1].norm())


def a_gpu_without_bfloat16_takes_float16_and_keeps_small_gradients(directory: Path) -> None:
    for capability, dtype in (((7, 5), torch.float16), ((8, 0), torch.bfloat16)):
        with patch("torch.cuda.get_device_capability", return_value=capability):
            assert session.Session({"device": "cuda", "bf16": True}).dtype == dtype
            assert session.Session({"device": "cuda", "bf16": False}).dtype == torch.float32
    request = {**batch(), "targets": 10**8}  # without a scale, every logit's gradient would round to zero
    assert 1e-5 < distance(load(directory, dtype=torch.float16).answer("gradient", request), load(directory).answer("gradient", request)) < 1e-2


def an_overflow_of_float16_costs_no_step_and_leaves_no_trace_in_the_next(directory: Path) -> None:
    loaded, exact = load(directory, dtype=torch.float16), load(directory)
    before = loaded.answer("gradient", batch(1))
    head, types = loaded.tuned.model.get_output_embeddings(), []
    head.register_forward_hook(lambda _, __, logits: types.append(logits.dtype))
    for weight, attempts in ((1000, [torch.float16] * 2), (1e6, [torch.float16] * 2 + [torch.float32])):
        types.clear()
        heavy = {**batch(), "classWeights": [weight] * loaded.forward.vocabulary}
        assert distance(loaded.answer("gradient", heavy), exact.answer("gradient", heavy)) < 1e-2
        assert types == attempts, (weight, types)
    types.clear()
    with head.register_forward_hook(lambda _, __, logits: logits * 2**20 / 2**20):
        assert_same(loaded.answer("gradient", batch()), exact.answer("gradient", batch()))
    assert types == [torch.float16, torch.float32], types
    assert torch.equal(loaded.answer("gradient", batch(1))[1], before[1])
    loaded.answer("trial", {"length": 8, "trains": True})
    assert types[-1] == torch.float32, "the trial must show that the fallback fits"
