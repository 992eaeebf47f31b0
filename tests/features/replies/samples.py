"""Pictures for replies."""

import struct
import zlib


def picture_of_size(size):
    """Return an uncompressed PNG of a little more than ``size`` bytes."""
    chunks = (
        b"IHDR" + struct.pack(">IIB4x", 99, size // 100, 8),
        b"IDAT" + zlib.compress(bytes(size // 100 * 100), 0),
        b"IEND",
    )
    return b"\x89PNG\r\n\x1a\n" + b"".join(
        struct.pack(">I", len(chunk) - 4) + chunk + struct.pack(">I", zlib.crc32(chunk))
        for chunk in chunks
    )
