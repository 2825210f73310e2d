"""Runs tributary_torch on the CPU as it runs on a GPU without bfloat16, with small chunks of logits.

In the second task the first loss scale overflows, and in the third both do.
"""

import importlib
import sys
from argparse import Namespace
from pathlib import Path
from typing import Any

import torch

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parents[2] / "main/resources"))
main = importlib.import_module("tributary_torch.__main__")
main.MAX_LOGITS = 10_000
SCALES = [main.LOSS_SCALES, (2.0**40, main.LOSS_SCALES[1]), (2.0**40, 2.0**39)]


class Float16Engine(main.Engine):
    def train(self, order: dict[str, Any]) -> Any:
        self.dtype, main.LOSS_SCALES = torch.float16, SCALES.pop(0)
        return super().train(order)


Float16Engine(main.Site(), Namespace(device="cpu", threads=1, precision="bf16", compile=False)).serve()
