"""Computes pretrained models for Tributary with transformers and PEFT.

Java reads the data, runs the optimizer, clips and adds noise. This process gives gradients and logits.
docs/design/trainer-protocol.md has the framing of the messages, and session.py answers them.
"""

from typing import Any

Json = dict[str, Any]
# PyTorch has a class only for its own allocator on a GPU. These come from the CPU's, from CUDA, cuBLAS and cuDNN.
OUT_OF_MEMORY = ("out of memory", "can't allocate memory", "not enough memory", "bad_alloc", "_ALLOC_FAILED", "ALLOCATION_FAILED")


class RefusedError(Exception):
    """Its text may go to the coordinator, so it holds no data."""


def is_out_of_memory(error: BaseException) -> bool:
    return "MemoryError" in type(error).__name__ or any(words in str(error) for words in OUT_OF_MEMORY)
