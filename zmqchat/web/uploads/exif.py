"""Reads and writes the Exif orientation, the only tag that affects how a picture is shown."""

import struct

UPRIGHT = 1
_ORIENTATION, _SHORT = 0x0112, 3


def read_orientation(tiff: bytes) -> int:
    """Return the orientation (1 to 8), or `UPRIGHT` if the tag is missing or invalid."""
    byte_order = {b"II*\0": "<", b"MM\0*": ">"}.get(tiff[:4])
    if byte_order is None:
        return UPRIGHT
    try:
        (start,) = struct.unpack_from(f"{byte_order}I", tiff, 4)
        (entry_count,) = struct.unpack_from(f"{byte_order}H", tiff, start)
        for index in range(entry_count):
            offset = start + 2 + 12 * index
            tag, kind, count, value = struct.unpack_from(f"{byte_order}HHIH", tiff, offset)
            if (tag, kind, count) == (_ORIENTATION, _SHORT, 1) and UPRIGHT <= value <= 8:
                return int(value)
    except struct.error:  # truncated
        pass
    return UPRIGHT


def build_exif(orientation: int) -> bytes:
    """Return Exif data with only the orientation."""
    entry = struct.pack(">HHIHH", _ORIENTATION, _SHORT, 1, orientation, 0)
    return b"MM\0*" + struct.pack(">IH", 8, 1) + entry + bytes(4)
