"""Minimal pictures with metadata, built byte by byte."""

import struct

# The start of a picture that any further bytes extend.
PNG = b"\x89PNG\r\n\x1a\n" + b"\0\0\0\x0dIHDR" + bytes(17) + b"\x7f\0\0\0IDAT"


def segment(marker: int, content: bytes) -> bytes:
    """A segment of a JPEG."""
    return bytes((0xFF, marker)) + struct.pack(">H", 2 + len(content)) + content


def exif(orientation: int, order: str = "<") -> bytes:
    """Exif with a camera, an orientation and a location."""
    entries = [(0x010F, 2, 4, 0x41414141), (0x0112, 3, 1, orientation), (0x8825, 4, 1, 99)]
    tiff = (b"II*\0" if order == "<" else b"MM\0*") + struct.pack(f"{order}IH", 8, len(entries))
    for tag, kind, count, value in entries:
        written = struct.pack(f"{order}H2x" if kind == 3 else f"{order}I", value)
        tiff += struct.pack(f"{order}HHI", tag, kind, count) + written
    return segment(0xE1, b"Exif\0\0" + tiff + b"GPS 31.2N 121.5E")


SCAN = segment(0xDA, b"\x01\x02\x03") + b"data\xff\x00more\xff\xd0again\xff\xd7"
TABLES = segment(0xDB, bytes(64)) + segment(0xC4, b"huffman")
JPEG = (
    b"\xff\xd8"
    + segment(0xE0, b"JFIF\0\x01\x02")
    + exif(6)
    + segment(0xE1, b"http://ns.adobe.com/xap/1.0/\0<gps>")
    + segment(0xE2, b"ICC_PROFILE\0\x01\x01colours")
    + segment(0xE2, b"MPF\0further pictures")
    + segment(0xED, b"Photoshop 3.0\0Shanghai")
    + segment(0xEE, b"Adobe\0d")
    + segment(0xFE, b"a comment")
    + b"\xff\xff"
    + TABLES
    + SCAN
    + b"\xff"
    + segment(0xC4, b"next")
    + segment(0xDA, b"x")
    + b"rest"
    + b"\xff\xd9"
    + b"\xff\xd8 a film with GPS"
)
