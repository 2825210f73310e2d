"""Draws images of a disc with noise, clear or with a bright spot. No patient is in them.

Usage: draw.py [DIRECTORY]. A directory gets the sites of the tutorial. Without one, this folder's few images are drawn anew.
"""

import math
import random
import struct
import sys
import zlib
from pathlib import Path

SIDE = 16


def draw(file, spot, bits):
    a, b = random.uniform(6, 9), random.uniform(6, 9)
    rows = b""
    for y in range(SIDE):
        rows += b"\0"
        for x in range(SIDE):
            value = 0.3 * (math.hypot(x - 7.5, y - 7.5) < 7) + 0.5 * spot * (math.hypot(x - a, y - b) < 3)
            rows += int((value + random.randrange(4) / 20) * 2**bits).to_bytes(bits // 8, "big")
    chunks = b"IHDR" + struct.pack(">IIB4x", SIDE, SIDE, bits), b"IDAT" + zlib.compress(rows), b"IEND"
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(b"\x89PNG\r\n\x1a\n" + b"".join(struct.pack(f">I{len(c)}sI", len(c) - 4, c, zlib.crc32(c)) for c in chunks))


random.seed(1)
if len(sys.argv) > 1:
    here, folders = Path(sys.argv[1]), [("sites/north", 8, 120), ("sites/south", 16, 80), ("test", 8, 20)]
else:
    here, folders = Path(__file__).parent, [("north", 8, 15), ("south", 16, 15)]
for spot, label in enumerate(["clear", "spot"]):
    draw(here / f"new/{label}.png", spot, 8)
    for folder, bits, count in folders:
        for number in range(count):
            draw(here / f"{folder}/{label}/{number:02}.png", spot, bits)
