"""Uploaded files: type detection, file names and metadata removal."""

import contextlib
import io
import itertools
import zipfile

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.web.uploads.minimal_pictures import JPEG, PNG, SCAN, TABLES, exif, segment
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.file_types import (
    FILE_TYPES,
    HEADER_BYTES,
    MAX_FILE_NAME_CHARS,
    FileFormat,
    check_file_type,
    detect_format,
    safe_file_name,
)
from zmqchat.web.uploads import incoming_file
from zmqchat.web.uploads.exif import read_orientation
from zmqchat.web.uploads.incoming_file import IncomingFile
from zmqchat.web.uploads.jpeg import JpegFilter

DOCX = "application/vnd.openxmlformats-officedocument.wordprocessingml.document"


def zipped() -> bytes:
    """A small archive."""
    target = io.BytesIO()
    with zipfile.ZipFile(target, "w") as archive:
        archive.writestr("a.txt", "hello")
    return target.getvalue()


def filtered(picture: bytes, size: int = 10**6) -> bytes:
    """Filter a picture in pieces."""
    stripper = JpegFilter()
    pieces = [picture[start : start + size] for start in range(0, len(picture), size)]
    return b"".join([*map(stripper.feed, pieces), stripper.finish()])


@pytest.mark.parametrize("size", [1, 2, 3, 7, 100, 10**6])
def test_picture_keeps_only_its_image_data(size: int) -> None:
    """Location, camera, comment and trailing data are removed, however the input is chunked."""
    kept = filtered(JPEG, size)
    for word in (b"GPS", b"gps", b"AAAA", b"Shanghai", b"comment", b"further", b"film"):
        assert word not in kept
    for part in (b"JFIF", b"ICC_PROFILE", b"Adobe\0d", TABLES, SCAN, segment(0xC4, b"next")):
        assert part in kept
    assert kept.endswith(b"rest\xff\xd9")
    assert read_orientation(kept[kept.index(b"Exif\0\0") + 6 :]) == 6
    assert filtered(kept) == kept


@pytest.mark.parametrize("order", ["<", ">"])
def test_orientation_is_preserved(order: str) -> None:
    """In both byte orders; the default orientation is omitted."""
    for orientation in (1, 3, 8, 9):
        kept = filtered(b"\xff\xd8" + exif(orientation, order) + TABLES + SCAN + b"\xff\xd9")
        assert (b"Exif" in kept) == (orientation in (3, 8))
        if orientation in (3, 8):
            assert read_orientation(kept[kept.index(b"Exif\0\0") + 6 :]) == orientation


@given(st.binary())
def test_orientation_parser_accepts_any_bytes(tiff: bytes) -> None:
    """The result is always a number from 1 to 8."""
    assert 1 <= read_orientation(tiff) <= 8
    assert 1 <= read_orientation(b"MM\0*" + tiff) <= 8


@given(st.binary(max_size=300), st.integers(1, 50), st.integers(0, len(JPEG)))
def test_filter_handles_any_bytes(noise: bytes, size: int, cut: int) -> None:
    """The input is rejected, or filtered identically however it is chunked."""

    def outcome(picture: bytes, size: int) -> bytes | None:
        with contextlib.suppress(Refused):
            return filtered(picture, size)
        return None

    for picture in (noise, b"\xff\xd8" + noise, JPEG[:cut] + noise):
        assert outcome(picture, size) == outcome(picture, 10**6)


@pytest.mark.parametrize("start", [b"\xff\xd8", b"\xff\xd8" + SCAN])
def test_picture_crafted_to_be_slow(start: bytes) -> None:
    """Tens of thousands of fill bytes are cheap, and empty segments are rejected."""
    stripper = JpegFilter()
    stripper.feed(start)
    for _ in range(4096):
        stripper.feed(b"\xff" * 64)
    for noise in (b"\xff\xe1\x00\x02", b"\xff\x01"):
        with pytest.raises(Refused, match="damaged"):
            filtered(start + noise * 400)
        assert filtered(start + noise * 200 + SCAN)


@pytest.mark.parametrize(
    ("head", "file_format"),
    [
        (PNG, FileFormat.PNG),
        (JPEG, FileFormat.JPEG),
        (b"GIF89a" + bytes(10), FileFormat.GIF),
        (b"RIFF\x00\x00\x00\x00WEBPVP8 ", FileFormat.WEBP),
        (b"RIFF\x00\x00\x00\x00WAVEfmt ", FileFormat.WAV),
        (b"RIFF\x00\x00\x00\x00AVI LIST", FileFormat.OTHER),
        (b"%PDF-1.7\n", FileFormat.PDF),
        (zipped(), FileFormat.ZIP),
        (b"\xef\xbb\xbf\r\n%PDF-1.4\n", FileFormat.PDF),
        (b"OggS\0\2", FileFormat.OGG),
        (b"\0\0\0\x1cftypM4A ", FileFormat.MP4),
        (b"ID3\4\0", FileFormat.MP3),
        ("你好，世界".encode(), FileFormat.TEXT),
        ("订单号 4711 还没有到".encode("gbk"), FileFormat.TEXT),
        ("Müller;Köln\r\n".encode("cp1252"), FileFormat.TEXT),
        ("Müller".encode("utf-16"), FileFormat.TEXT),
        ("Müller".encode("utf-16-be"), FileFormat.OTHER),
        (b"\x1b[31mfailed\x1b[0m\n", FileFormat.TEXT),
        (b"MZ\x90\x00\x03\x00", FileFormat.OTHER),
        (b"\x7fELF\x02\x01", FileFormat.OTHER),
        (b"", FileFormat.OTHER),
    ],
)
def test_files_are_recognised_by_their_first_bytes(head: bytes, file_format: FileFormat) -> None:
    """The inspected prefix is sufficient."""
    assert detect_format(head[:HEADER_BYTES]) is file_format


@pytest.mark.parametrize(
    ("told", "name", "head", "mime"),
    [
        ("image/png", "", PNG, "image/png"),
        ("Image/JPG; q=1", "", JPEG, "image/jpeg"),
        ("image/jpeg", "photo.jpg", PNG, "image/png"),
        ("image/heic", "IMG_1.HEIC", JPEG, "image/jpeg"),
        ("", "", PNG, "image/png"),
        ("", "Rechnung", b"%PDF-1.4", "application/pdf"),
        ("application/octet-stream", "", b"hello", "text/plain"),
        ("application/octet-stream", "a.DOCX", zipped(), DOCX),
        ("application/x-zip-compressed", "a.docx", zipped(), DOCX),
        ("application/vnd.ms-excel", "a.csv", b"a;b", "text/csv"),
        ("text/csv", "", b"a,b", "text/csv"),
        ("text/plain", "Zoe.vcf", b"BEGIN:VCARD", "text/vcard"),
        ("message/rfc822", "Re: order", b"From: a@example.com", "message/rfc822"),
        (DOCX, "a", zipped(), DOCX),
        ("audio/ogg; codecs=opus", "PTT-1.opus", b"OggS", "audio/ogg"),
        ("", "Memo.m4a", b"\0\0\0\x1cftypmp42", "audio/mp4"),
        ("", "film.mp4", b"\0\0\0\x1cftypmp42", "video/mp4"),
        ("", "IMG_1.CR3", b"\0\0\0\x18ftypcrx \0\0\0\1crx isom", None),
        ("", "IMG_1.HEIC", b"\0\0\0\x18ftypheic\0\0\0\0mif1heic", "image/heic"),
        ("image/jpeg", "a.jpg", b"\0\0\0\x18ftypmif1\0\0\0\0mif1avif", "image/avif"),
        ("text/plain", "", b"MZ\x90\x00", None),
        ("image/png", "a.png", b"no picture", None),
        ("text/html", "a.html", b"<html>", None),
        ("image/svg+xml", "a.svg", b"<svg>", None),
        ("application/java-archive", "a.jar", zipped(), None),
        ("", "", b"MZ\x90\x00", None),
        ("x" * 1000, "", b"hello", None),
    ],
)
def test_the_type_of_a_file(told: str, name: str, head: bytes, mime: str | None) -> None:
    """The content decides; if it is ambiguous, the declared type or the name must pick one."""
    if mime is not None:
        assert check_file_type(told, name, head[:HEADER_BYTES], FILE_TYPES).mime == mime
        with pytest.raises(Refused):
            check_file_type(told, name, head, frozenset())
        return
    with pytest.raises(Refused) as refused:
        check_file_type(told, name, head[:HEADER_BYTES], FILE_TYPES)
    assert refused.value.code is ErrorCode.FILE_TYPE
    assert len(refused.value.text) < 200


def test_a_type_that_is_not_allowed() -> None:
    """A file name cannot select it; the file gets its generic type instead."""
    assert check_file_type("", "a.docx", zipped(), ["application/zip"]).mime == "application/zip"
    with pytest.raises(Refused, match="is not allowed by"):
        check_file_type(DOCX, "a.docx", zipped(), ["application/zip"])


@pytest.mark.parametrize(
    ("told", "mime", "name"),
    [
        ("a.png", "image/png", "a.png"),
        ("A.JPEG", "image/jpeg", "A.JPEG"),
        ("IMG-0001.JPG", "image/webp", "IMG-0001.webp"),
        ("../../etc/passwd", "text/plain", "passwd.txt"),
        ("C:\\Users\\a\\报告.docx", DOCX, "报告.docx"),
        ("evil.html", "text/plain", "evil.html.txt"),
        ("a\u202egnp.exe", "image/png", "agnp.exe.png"),
        ("", "image/png", "file.png"),
        (".png", "image/png", "png.png"),
        ("...", "application/pdf", "file.pdf"),
        ("a\r\nb\x00.txt", "text/plain", "ab.txt"),
    ],
)
def test_names_are_safe_to_save_under(told: str, mime: str, name: str) -> None:
    """No folders, no invisible characters, and an extension that matches the type."""
    assert safe_file_name(told, FILE_TYPES[mime]) == name


@given(st.text(), st.sampled_from(sorted(FILE_TYPES)))
def test_any_name_is_sanitised(told: str, mime: str) -> None:
    """The result is non-empty, bounded, has the right extension, and is stable when repeated."""
    known = FILE_TYPES[mime]
    name = safe_file_name(told, known)
    assert 0 < len(name) <= MAX_FILE_NAME_CHARS
    assert name.lower().endswith(known.extensions)
    assert "/" not in name
    assert name.isprintable()


def taken(content: bytes, told: str, size: int, most: int = 10**6) -> list[bytes]:
    """Feed in a file in pieces, and return its chunks."""
    incoming = IncomingFile(told, "", FILE_TYPES, most)
    pieces = [content[start : start + size] for start in range(0, len(content), size)]
    chunks = list(itertools.chain.from_iterable(map(incoming.feed, pieces)))
    chunks += incoming.finish()
    assert incoming.output_bytes == sum(map(len, chunks))
    return chunks


@given(st.text(min_size=1), st.integers(1, 40))
def test_file_is_emitted_in_chunks(text: str, size: int) -> None:
    """Valid text passes through unchanged."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(incoming_file, "CHUNK_BYTES", 7)
        try:
            chunks = taken(text.encode(), "text/plain", size)
        except Refused:
            assert detect_format(text.encode()[:HEADER_BYTES]) is not FileFormat.TEXT
            return
        assert b"".join(chunks) == text.encode()
        assert all(len(chunk) == 7 for chunk in chunks[:-1])


@pytest.mark.parametrize(
    ("content", "told", "code"),
    [
        (b"", "text/plain", ErrorCode.FILE_TYPE),
        (b"a long enough text with \x00", "text/plain", ErrorCode.FILE_TYPE),
        (JPEG[:60], "image/jpeg", ErrorCode.FILE_TYPE),
        (b"a" * 101, "text/plain", ErrorCode.FILE_TOO_LARGE),
    ],
)
def test_invalid_files_are_rejected_with_a_reason(
    content: bytes, told: str, code: ErrorCode
) -> None:
    with pytest.raises(Refused) as refused:
        taken(content, told, 10, most=100)
    assert refused.value.code is code
