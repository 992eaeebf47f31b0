"""PNG, WebP and AVIF filters preserve the image and remove personal metadata."""

import io
import itertools
import struct
import tracemalloc
from collections.abc import Callable, Iterable

import pytest
from hypothesis import given
from hypothesis import strategies as st
from PIL import Image

from tests.web.uploads.real_pictures import (
    COLOURS,
    ORIENTATION,
    PNG,
    SECRET,
    WEBP,
    XMP,
    drawn,
    exif,
    texts,
)
from zmqchat.errors import ErrorCode, Refused
from zmqchat.web.uploads.heif import AvifFilter
from zmqchat.web.uploads.picture import PictureFilter
from zmqchat.web.uploads.png import PngFilter
from zmqchat.web.uploads.webp import WebpFilter

ANIMATED_PNG = drawn("PNG", pnginfo=texts(), save_all=True)
ANIMATED_WEBP = drawn("WEBP", xmp=XMP, save_all=True, lossless=True)
AVIF = drawn("AVIF", xmp=XMP, append_images=[]) + b"what was cut away"


def with_origin(avif: bytes) -> bytes:
    """Put a box before ``meta``, as C2PA does, and shift the offsets of later items."""
    box = struct.pack(">I4s", 24 + len(SECRET), b"uuid") + bytes(16) + SECRET.encode()
    moved = bytearray(avif)
    places = avif.index(b"iloc") + 12
    for item in range(struct.unpack_from(">H", avif, places - 2)[0]):
        place = places + 14 * item + 6
        struct.pack_into(">I", moved, place, struct.unpack_from(">I", avif, place)[0] + len(box))
    start = struct.unpack_from(">I", avif)[0]
    return bytes(moved[:start]) + box + bytes(moved[start:])


PLAIN_WEBP = drawn("WEBP", exif=b"", icc_profile=b"")


def filtered(make: Callable[[], PictureFilter], pieces: Iterable[bytes]) -> bytes:
    """Filter a picture that comes in pieces."""
    stripper = make()
    return b"".join([*map(stripper.feed, pieces), stripper.finish()])


def seen(picture: bytes) -> list[bytes | None]:
    """The visible content of a picture: its colour profile and each frame."""
    with Image.open(io.BytesIO(picture)) as image:
        pixels = [image.info.get("icc_profile")]
        for number in range(getattr(image, "n_frames", 1)):
            image.seek(number)
            pixels.append(image.convert("RGBA").tobytes())
        return pixels


@pytest.mark.parametrize(
    ("make", "picture"),
    [
        (PngFilter, PNG),
        (PngFilter, ANIMATED_PNG),
        (WebpFilter, WEBP),
        (WebpFilter, ANIMATED_WEBP),
        (WebpFilter, PLAIN_WEBP),
        (AvifFilter, AVIF),
        (AvifFilter, with_origin(AVIF)),
    ],
    ids=["png", "moving png", "webp", "moving webp", "plain webp", "avif", "avif with origin"],
)
def test_filtered_picture_looks_the_same_and_has_no_metadata(
    make: Callable[[], PictureFilter], picture: bytes
) -> None:
    """Colours are preserved; location, maker, software and trailing data are removed."""
    kept = filtered(make, [picture])
    assert seen(kept) == seen(picture)
    is_plain = picture is PLAIN_WEBP
    assert (SECRET.encode() in picture, seen(picture)[0]) == (
        not is_plain,
        None if is_plain else COLOURS,
    )
    for word in (SECRET.encode(), b"gps", b"cut away", b"tIME", b"Text", b"TXt", b"XMP "):
        assert word not in kept
    assert filtered(make, [kept]) == kept


@pytest.mark.parametrize("orientation", [1, 3, 8])
def test_png_orientation_is_preserved(orientation: int) -> None:
    """Only where it affects the display."""
    kept = filtered(PngFilter, [drawn("PNG", exif=exif(orientation))])
    with Image.open(io.BytesIO(kept)) as image:
        image.load()
        assert dict(image.getexif()) == ({} if orientation == 1 else {ORIENTATION: orientation})


def test_webp_header_matches_the_filtered_content() -> None:
    """It announces no removed chunks, and its size is correct."""
    kept = filtered(WebpFilter, [WEBP])
    exif_and_xmp = 0x08 | 0x04
    assert WEBP[20] & exif_and_xmp == exif_and_xmp
    assert kept[20] == WEBP[20] & ~exif_and_xmp
    assert len(kept) == 8 + struct.unpack_from("<I", kept, 4)[0]


def outcome(make: Callable[[], PictureFilter], pieces: Iterable[bytes]) -> bytes | None:
    """The filtered picture, or None if it is rejected."""
    try:
        return filtered(make, pieces)
    except Refused:
        return None


@given(st.data())
def test_result_is_independent_of_chunking(data: st.DataObject) -> None:
    """Holds for complete, truncated and corrupted pictures."""
    make, picture = data.draw(
        st.sampled_from(
            [(PngFilter, PNG), (WebpFilter, WEBP), (WebpFilter, ANIMATED_WEBP), (AvifFilter, AVIF)]
        )
    )
    at = data.draw(st.integers(0, len(picture)))
    noise = data.draw(st.binary(max_size=40))
    picture = picture[:at] + noise + data.draw(st.sampled_from([b"", picture[at:]]))
    cuts = sorted(data.draw(st.lists(st.integers(0, len(picture)), max_size=30)))
    pieces = [picture[start:end] for start, end in itertools.pairwise([0, *cuts, len(picture)])]
    assert outcome(make, pieces) == outcome(make, [picture])


@given(st.binary(max_size=200))
def test_any_bytes_are_filtered_or_rejected(noise: bytes) -> None:
    for make, start in (
        (PngFilter, PNG[:33]),
        (WebpFilter, WEBP[:12]),
        (WebpFilter, WEBP[:30]),
        (AvifFilter, AVIF[:32]),
        (AvifFilter, AVIF[: AVIF.index(b"iloc") + 8]),
        (AvifFilter, AVIF[: AVIF.index(b"iinf") + 8]),
    ):
        for picture in (noise, start + noise):
            outcome(make, [picture])


PNG_START, WEBP_START = PNG[:8], b"RIFF\x64\0\0\0WEBP"


@pytest.mark.parametrize(
    ("make", "picture"),
    [
        (PngFilter, b""),
        (PngFilter, PNG[:20]),
        (PngFilter, PNG_START + b"\0\0\0\x04tEXtabcd"),
        (PngFilter, PNG[:33] + PNG[8:]),  # duplicate header
        (PngFilter, PNG[:33] + b"\xff\0\0\0IDAT"),
        (PngFilter, PNG[:33] + b"\0\0\0\0ID\0T"),
        (PngFilter, PNG[:33]),
        (PngFilter, PNG[:33] + b"\0\0\0\0IDAT\0\0\0\0" * 400),  # each takes time
        (WebpFilter, b"RIFF\x64\0\0\0WAVE"),
        (WebpFilter, WEBP[:20]),
        (WebpFilter, WEBP_START + b"EXIF\x04\0\0\0abcd"),
        (WebpFilter, WEBP_START + b"VP8L\xff\0\0\0"),  # chunk exceeds the file
        (WebpFilter, WEBP_START + b"VP8X\x02\0\0\0ab"),
        (AvifFilter, AVIF[:100]),
        (AvifFilter, AVIF[:32] + b"\0\0\0\x10mdat12345678"),  # data before the item locations
        (AvifFilter, AVIF[:32] + b"\0\0\0\x0cmeta\0\0\0\0"),
        (AvifFilter, AVIF[:32] + b"\x7f\0\0\0meta"),
    ],
)
def test_corrupt_pictures_are_rejected(make: Callable[[], PictureFilter], picture: bytes) -> None:
    """They could hide anything."""
    with pytest.raises(Refused, match="damaged") as refused:
        filtered(make, [picture])
    assert refused.value.code is ErrorCode.FILE_TYPE


@pytest.mark.parametrize(("make", "picture"), [(PngFilter, PNG), (WebpFilter, PLAIN_WEBP)])
def test_truncated_picture(make: Callable[[], PictureFilter], picture: bytes) -> None:
    """The part that arrived is still viewable."""
    at = max(picture.find(b"IDAT"), picture.find(b"VP8 ")) + 30
    kept = filtered(make, [picture[:at]])
    assert kept.endswith(picture[at - 30 : at])


@pytest.mark.parametrize(
    ("make", "start", "chunk"),
    [(PngFilter, PNG[:33], b"\0\x10\0\0tEXt"), (WebpFilter, WEBP[:30], b"XMP \0\0\x10\0")],
)
def test_large_dropped_chunks_are_not_buffered(
    make: Callable[[], PictureFilter], start: bytes, chunk: bytes
) -> None:
    stripper, piece = make(), b"x" * 2**14
    stripper.feed(start.replace(WEBP[4:8], b"\xfe\xff\xff\x7f") + chunk)
    tracemalloc.start()
    for _ in range(64):
        assert not any(stripper.feed(piece))
    _, peak = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert peak < 8 * len(piece)
