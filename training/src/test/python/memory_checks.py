"""What the PyTorch engine does about memory, which its answers to Java do not show. Each check gets a checkpoint."""

from __future__ import annotations

import importlib
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import torch

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parents[2] / "main/resources"))
frozen = importlib.import_module("tributary_transformers.frozen")
session = importlib.import_module("tributary_transformers.session")
importlib.import_module("tributary_transformers.placement").MIN_LARGE_VALUES = 0  # the experts here are tiny

RANK, LENGTH, EXAMPLES = 5, 48, 4


def load(directory: Path, base: str = "stored", *, bf16: bool = False) -> Any:
    """With adapters on the layers of every block."""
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
    order = {"source": source, "bindings": bindings, "count": count, "rank": RANK, "alpha": 8, "base": base}
    values = 0.1 * torch.randn(count, generator=torch.Generator().manual_seed(1))
    return session.Loaded(order, values, torch.device("cpu"), bf16)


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
    with hooks, torch.autocast("cpu", torch.bfloat16, enabled=loaded.bf16):
        loaded.forward.logits(batch(count)["examples"])
    return tensors


def saved_bytes(loaded: Any, count: int = EXAMPLES) -> int:
    storages = [each.untyped_storage() for each in saved(loaded, count) if not isinstance(each, frozen.Frozen)]
    return sum({each.data_ptr(): each.nbytes() for each in storages}.values())


def the_base_keeps_its_stored_type_and_no_copy_waits_for_the_backward_pass(directory: Path) -> None:
    for bf16 in (False, True):
        loaded = load(directory, bf16=bf16)
        layers = [each for name, each in loaded.tuned.model.named_parameters() if each.dim() > 1 and "lora_" not in name]
        assert layers and all(each.stored().dtype == torch.bfloat16 for each in layers)
        shapes = {shape for each in layers for shape in (each.shape, each.shape[::-1])}
        kept = [each for each in saved(loaded, 3) if each.shape in shapes]  # with 3, no activation has such a shape
        assert kept and all(isinstance(each, frozen.Frozen) for each in kept), bf16
        assert_same(loaded.answer("gradient", batch()), load(directory, "float32", bf16=bf16).answer("gradient", batch()))


def a_weight_that_is_widened_in_parts_gives_the_same_gradient(directory: Path) -> None:
    loaded, usual = load(directory), frozen.MAX_WIDENED_VALUES["cpu"]
    expected = loaded.answer("gradient", batch())
    frozen.MAX_WIDENED_VALUES["cpu"] = 700
    try:
        assert_same(loaded.answer("gradient", batch()), expected)
    finally:
        frozen.MAX_WIDENED_VALUES["cpu"] = usual


def checkpointing_keeps_less_and_gives_the_same_bits(directory: Path) -> None:
    for base, bf16 in (("stored", False), ("nf4", True)):
        loaded = load(directory, base, bf16=bf16)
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
