"""Writes DICOM in JPEG 2000 and JPEG-LS, and for each file the levels from 0 to 1 that it must have, as float32."""

import io
import subprocess
import sys
from pathlib import Path
from typing import Any

import numpy as np
import pydicom
from PIL import Image
from pydicom.encaps import encapsulate, generate_pixel_data_frame
from pydicom.pixel_data_handlers.util import (
    apply_modality_lut,
    apply_windowing,
    convert_color_space,
)

out, random = Path(sys.argv[1]), np.random.default_rng(1)
samples = Path(pydicom.__file__).parent / "data/test_files"
for folder in "good", "cut":
    (out / folder).mkdir()


def keep(name: str, data: Any, values: Any) -> None:
    """Saves a file, and the levels of the stored values that it holds."""
    data.save_as(out / "good" / name)
    if data.SamplesPerPixel == 3:
        levels = values / 255
    elif "WindowCenter" in data:
        black, white = apply_windowing(np.array([-1e5, 1e5]), data)
        levels = (apply_windowing(apply_modality_lut(values, data), data) - black) / (white - black)
        levels[values == data.get("PixelPaddingValue")] = 0
    else:
        frames = values.reshape(-1, data.Rows * data.Columns).astype(float)
        levels = np.array([(frame - frame.min()) / np.ptp(frame) for frame in frames])
    levels.astype("<f4").tofile(out / name)


def compressed(flag: str, values: Any, colours: str) -> tuple[Any, list[bytes]]:
    """A file that GDCM has compressed without loss, and its frames."""
    data = pydicom.dcmread(samples / "SC_rgb_small_odd.dcm")
    data.SOPClassUID = data.file_meta.MediaStorageSOPClassUID = "1.2.840.10008.5.1.4.1.1.7.3"
    data.NumberOfFrames, data.Rows, data.Columns = values.shape[:3]
    data.SamplesPerPixel, data.PhotometricInterpretation = (3 if values.ndim == 4 else 1), colours
    data.BitsAllocated, data.BitsStored = (8, 8) if values.itemsize == 1 else (16, 12)
    data.HighBit, data.PixelRepresentation = data.BitsStored - 1, int(values.dtype.kind == "i")
    data.PixelData = values.tobytes()
    data.save_as(out / "raw")
    subprocess.run(["gdcmconv", flag, out / "raw", out / "packed"], check=True)
    data = pydicom.dcmread(out / "packed")
    return data, list(generate_pixel_data_frame(data.PixelData, len(values)))


# pydicom decodes JPEG 2000 through Pillow.
for name in "693_J2KI.dcm", "JPEG2000.dcm", "J2K_pixelrep_mismatch.dcm", "SC_rgb_gdcm_KY.dcm":
    sample = pydicom.dcmread(samples / name)
    keep(name, sample, pydicom.dcmread(samples / name).pixel_array)
for name in "MR_small_jp2klossless.dcm", "MR_small_jpeg_ls_lossless.dcm", "MR_small_padded.dcm":
    keep(name, pydicom.dcmread(samples / name), pydicom.dcmread(samples / "MR_small.dcm").pixel_array)

series, colour = random.integers(-2000, 2000, (2, 35, 41), "<i2"), random.integers(0, 256, (1, 35, 41, 3), "u1")
for flag in "--j2k", "--jpegls":
    data, frames = compressed(flag, series, "MONOCHROME2")
    data.PixelData = encapsulate(frames, fragments_per_frame=3, has_bot=False)
    keep(f"series{flag}.dcm", data, series)
    for name, end in ("open", b""), ("closed", b"\xff\xd9"):
        data.PixelData = encapsulate([frames[0], frames[1][:-300] + end])
        data.save_as(out / "cut" / f"{name}{flag}.dcm")
    data, _ = compressed(flag, colour, "YBR_FULL")
    keep(f"ybr{flag}.dcm", data, convert_color_space(colour, "YBR_FULL", "RGB"))

# JPEG 2000 with its own colour transform, in the boxes of a JP2 file.
boxed = io.BytesIO()
Image.fromarray(colour[0]).save(boxed, "JPEG2000", mct=1)
data, _ = compressed("--j2k", colour, "RGB")
data.PhotometricInterpretation, data.PixelData = "YBR_RCT", encapsulate([boxed.getvalue()])
keep("boxed.dcm", data, colour)

# JPEG-LS with a scan for each colour, which GDCM does not write, is joined from three grey frames.
_, greys = compressed("--jpegls", colour[0].transpose(2, 0, 1), "MONOCHROME2")
stream = bytes.fromhex("ffd8 fff7 0011 08 0023 0029 03 011100 021100 031100")
for component, grey in enumerate(greys, 1):
    stream += b"\xff\xda\0\x08\x01" + bytes([component]) + grey[grey.index(b"\xff\xda") + 6 : grey.rindex(b"\xff\xd9")]
data, _ = compressed("--jpegls", colour, "RGB")
data.PixelData = encapsulate([stream + b"\xff\xd9"])
keep("planes.dcm", data, colour)
