"""Writes pictures into a folder, and beside it what pydicom and Pillow make of each, as float32 from 0 to 1."""

import sys
from pathlib import Path

import numpy as np
import pydicom
from PIL import Image, ImageOps
from pydicom.dataset import Dataset, FileMetaDataset
from pydicom.pixel_data_handlers.util import apply_color_lut, apply_modality_lut, apply_windowing

out, random = Path(sys.argv[1]), np.random.default_rng(1)
(out / "pictures").mkdir()
samples = Path(pydicom.__file__).parent / "data/test_files"


def dicom(name, data):
    data.save_as(out / "pictures" / name, write_like_original=False)
    data = pydicom.dcmread(out / "pictures" / name)
    values = apply_modality_lut(data.pixel_array, data).astype(float)
    ends = (0, 255) if data.SamplesPerPixel == 3 else (values.min(), values.max())
    if "WindowCenter" in data:
        values, ends = apply_windowing(values, data), apply_windowing(np.array([-1e5, 1e5]), data)
    values = (values - ends[0]) / (ends[1] - ends[0])
    (1 - values if data.PhotometricInterpretation == "MONOCHROME1" else values).astype("<f4").tofile(out / name)


for name in "CT_small.dcm", "MR_small.dcm", "MR_small_implicit.dcm", "SC_rgb_small_odd.dcm":
    dicom(name, pydicom.dcmread(samples / name))
for name in "MR_small_RLE.dcm", "MR_small_bigendian.dcm", "image_dfl.dcm", "SC_rgb_rle.dcm":
    dicom(name, pydicom.dcmread(samples / name))
# This pydicom decodes no lossless JPEG, but has the same image in RLE.
(out / "pictures/lossless.dcm").write_bytes((samples / "SC_rgb_jpeg_gdcm.dcm").read_bytes())
(out / "lossless.dcm").write_bytes((out / "SC_rgb_rle.dcm").read_bytes())
for name in "SC_rgb_jpeg_dcmtk.dcm", "SC_ybr_full_422_uncompressed.dcm":
    (out / "pictures" / name).write_bytes((samples / name).read_bytes())
    rgb = pydicom.dcmread(samples / name).pixel_array  # which pydicom turns into RGB
    (rgb / 255).astype("<f4").tofile(out / name)

for number, function in enumerate(["LINEAR", "LINEAR_EXACT", "SIGMOID"] * 2):
    data, icon = Dataset(), Dataset()
    data.file_meta, data.is_little_endian, data.is_implicit_VR = FileMetaDataset(), True, number > 2
    data.file_meta.TransferSyntaxUID = "1.2.840.10008.1.2" + ("" if data.is_implicit_VR else ".1")
    data.SOPClassUID = data.SOPInstanceUID = "1.2"
    data.PatientName, data.Rows, data.Columns, data.SamplesPerPixel = "Secret^Name", 5, 7, 1
    data.BitsAllocated, data.BitsStored, data.HighBit, data.PixelRepresentation = 16, 12, 11, number % 2
    data.PhotometricInterpretation = f"MONOCHROME{1 + number // 2 % 2}"
    data.RescaleSlope, data.RescaleIntercept = 0.5, -100
    data.WindowCenter, data.WindowWidth, data.VOILUTFunction = [40, 9], [900, 9], function
    icon.Rows, icon.BitsAllocated, icon.PixelData, icon.is_undefined_length_sequence_item = 1, 8, b"ab", True
    data.IconImageSequence = [icon]
    data["IconImageSequence"].is_undefined_length = True
    data.PixelData = random.integers(-1000 * (number % 2), 1500, 35).astype("<i2").tobytes()
    dicom(f"made-{number}.dcm", data)

data.PhotometricInterpretation, data.PixelRepresentation = "PALETTE COLOR", 0
data.PixelData = np.arange(35, dtype="<u2").tobytes()
for channel in range(3):
    data.add_new(0x00281101 + channel, "US", [20, 5, 16])
    data.add_new(0x00281201 + channel, "OW", random.bytes(40))
data.save_as(out / "pictures/palette.dcm", write_like_original=False)
(apply_color_lut(data.pixel_array, data) / 65535).astype("<f4").tofile(out / "palette.dcm")

colours = Image.fromarray(random.integers(0, 256, (5, 7, 3), "u1"))
for mode, ending in (
    ("L", "png"),
    ("LA", "png"),
    ("RGB", "png"),
    ("RGBA", "png"),
    ("P", "png"),
    ("L", "jpg"),
    ("RGB", "jpg"),
):
    name = f"{mode}.{ending}"
    colours.convert(mode).save(out / "pictures" / name, subsampling=0)
    read = Image.open(out / "pictures" / name).convert("L" if "L" in mode else "RGB")
    (np.asarray(read) / 255).astype("<f4").tofile(out / name)
deep = random.integers(0, 65536, (5, 7), "u2")
Image.fromarray(deep).save(out / "pictures/deep.png")
(deep / 65535).astype("<f4").tofile(out / "deep.png")

for orientation in range(1, 9):
    for name in f"exif-{orientation}.png", f"exif-{orientation}.jpg":
        exif = Image.Exif()
        exif[0x0112], exif.endian = orientation, "<>"[orientation % 2]
        colours.save(out / "pictures" / name, exif=exif.tobytes(), subsampling=0)
        read = ImageOps.exif_transpose(Image.open(out / "pictures" / name))
        (np.asarray(read) / 255).astype("<f4").tofile(out / name)
