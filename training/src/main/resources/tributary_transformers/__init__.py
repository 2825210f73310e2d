"""Computes pretrained models for Tributary with transformers and PEFT.

Java reads the data, runs the optimizer, clips and adds noise. This process gives gradients and logits.
The messages are in docs/reference/trainer-protocol.md.
"""

from typing import Any

Json = dict[str, Any]


class RefusedError(Exception):
    """Its text may go to the coordinator, so it holds no data."""
