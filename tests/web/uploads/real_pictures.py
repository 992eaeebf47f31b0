"""Pictures with metadata, as an image library writes them."""

import io
import struct
from typing import Any

from PIL import Image, ImageCms, PngImagePlugin

ORIENTATION, MAKER = 0x0112, 0x010F
SECRET = "Shanghai"
COLOURS = ImageCms.ImageCmsProfile(ImageCms.createProfile("sRGB")).tobytes()


def exif(orientation: int = 6) -> Image.Exif:
    """Exif data as a camera writes it."""
    noted = Image.Exif()
    noted[ORIENTATION], noted[MAKER] = orientation, SECRET
    return noted


def frames() -> list[Image.Image]:
    """Three frames of an animation."""
    return [Image.linear_gradient("L").resize((17, 9)).rotate(turn) for turn in (0, 90, 180)]


def drawn(kind: str, **options: Any) -> bytes:
    """Create a picture with every kind of metadata."""
    target = io.BytesIO()
    first, *others = frames()
    told = {"exif": exif(), "icc_profile": COLOURS, "append_images": others}
    first.convert("RGB").save(target, kind, **(told | options))
    return target.getvalue()


def texts() -> PngImagePlugin.PngInfo:
    """Software notes in every kind of PNG text chunk."""
    notes = PngImagePlugin.PngInfo()
    notes.add_text("Author", SECRET)
    notes.add_text("Comment", SECRET * 20, zip=True)
    notes.add_itxt("XML:com.adobe.xmp", f"<gps>{SECRET}</gps>", "en", SECRET)
    notes.add(b"tIME", struct.pack(">H5B", 2025, 3, 1, 10, 0, 0))
    notes.add(b"prVt", SECRET.encode())
    notes.add(b"tEXt", SECRET.encode(), after_idat=True)
    return notes


PNG = drawn("PNG", pnginfo=texts()) + b"what was cut away"
XMP = f"<gps>{SECRET}</gps>".encode()
WEBP = drawn("WEBP", xmp=XMP, lossless=True) + b"what was cut away"
