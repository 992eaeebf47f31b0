"""Detection of file types whose signatures are ordinary text, of other types and of programs."""

import pytest

from zmqchat.config import Files
from zmqchat.errors import Refused
from zmqchat.protocol.file_types import (
    FILE_TYPES,
    ProgramRefused,
    check_file_type,
    safe_file_name,
    without_generic_type,
)

OGG = b"OggS\0\2" + bytes(20)
OLE = bytes.fromhex("d0cf11e0a1b11ae1") + bytes(20)
OTHER = "application/octet-stream"


@pytest.mark.parametrize("mime", ["text/plain", ""])
@pytest.mark.parametrize(
    "start",
    [
        b"ID3",
        b"OggS",
        b"GIF89a",
        b"The ftyp",
        b"RIFF or WEBP",
        b"%PDF- is",
        b"%PDF-1.7",
        b"\xff\xfa",
    ],
)
def test_text_that_starts_with_a_signature_is_text(start, mime):
    file_type = check_file_type(mime, "notes.txt", start + b" and more\n", FILE_TYPES)
    assert file_type.mime == "text/plain"


@pytest.mark.parametrize(
    ("mime", "name", "header", "detected"),
    [
        ("text/plain", "a.txt", b"ID3\4\0\0\0\0\0\0", "audio/mpeg"),
        ("text/plain", "a.txt", b"%PDF-1.4\n1 0 obj", "application/pdf"),
        ("video/ogg", "a.ogg", OGG, "audio/ogg"),
    ],
)
def test_content_decides_over_the_label(mime, name, header, detected):
    assert check_file_type(mime, name, header, FILE_TYPES).mime == detected


@pytest.mark.parametrize(
    ("mime", "header", "reason"),
    [
        ("video/ogg", OGG, "video/ogg is not supported"),
        ("text/html", b"<p>", "text/html is not supported"),
        ("image/bmp", b"BM\0\0", "image/bmp is not supported"),
        ("", b"BM\0\0", "it looks like an unknown format, which is not supported"),
        ("image/png", b"PK\3\4", "it was sent as image/png, but looks like a ZIP archive"),
    ],
)
def test_only_a_wrong_label_is_described_as_one(mime, header, reason):
    with pytest.raises(Refused) as caught:
        check_file_type(mime, "file", header, FILE_TYPES)
    assert caught.value.detail.endswith(reason)


def receive(name, mime, header, **settings):
    allowed = Files(**settings).with_other_types()
    file_type = check_file_type(without_generic_type(mime), name, header, allowed)
    return safe_file_name(name, file_type), file_type.mime


@pytest.mark.parametrize(
    ("name", "mime", "header"),
    [
        ("order.doc", "application/msword", OLE),
        ("encrypted.xlsx", "", OLE),
        ("route.GPX", "text/plain; charset=utf-8", b"<gpx/>"),
        ("route.gpx", "application/xml", b"<gpx/>"),
        ("logo.svg", "image/svg+xml", b"<svg/>"),
        ("page.html", OTHER, b"<html>"),
        ("page.png", "image/png", b"<html>"),
        ("logo.ai", "application/postscript", b"%PDF-1.5\n"),
        ("letter.pages", "application/zip", b"PK\3\4"),
        ("parts.tsv", "", b"MZ-250\t4"),
        ("shop.com.7z", "", b"7z\xbc\xaf\x27\x1c"),
        ("data", "", bytes(9)),
    ],
)
def test_other_files_keep_their_names_and_get_no_type(name, mime, header):
    assert receive(name, mime, header) == (name, OTHER)


@pytest.mark.parametrize(
    ("name", "mime"),
    [
        ("order.json", "application/json"),
        ("compose.YML", "application/x-yaml"),
        ("nodes.yaml", "text/yaml"),
        ("dump.sql", "application/sql"),
        ("invoice.xml", "application/xml"),
        ("invoice.XML", "text/xml; charset=utf-8"),
    ],
)
def test_data_files_are_plain_text(name, mime):
    for declared in (mime, "", OTHER, "text/plain"):
        assert receive(name, declared, b"a: 1") == (name, "text/plain")
        in_chat = check_file_type(declared, name, b"a: 1", FILE_TYPES)
        assert in_chat.mime == "text/plain"
        # A visitor's XML could hold a script.
        assert safe_file_name(name, in_chat) == name + ".txt" * ("xml" in mime)
    for header, allowed in ((bytes(9), FILE_TYPES), (b"PK\3\4", FILE_TYPES), (b"a", ["text/csv"])):
        with pytest.raises(Refused):
            check_file_type(mime, name, header, allowed)


def test_known_types_are_still_detected():
    assert receive("Bill of shop.com", "", b"%PDF-1.5\n")[0] == "Bill of shop.com.pdf"
    assert receive("Notes 1.5.2026", "text/plain", b"a") == ("Notes 1.5.2026.txt", "text/plain")
    assert receive("a.csv", "application/vnd.ms-excel", b"a;b") == ("a.csv", "text/csv")


@pytest.mark.parametrize(
    ("name", "header"),
    [
        ("bill.pdf.EXE", b"text"),
        ("run.b\u200bat. ", b"echo"),
        ("tool.jar", b"PK\3\4"),
        ("tool.cgi", b"#!/bin/sh\n"),
    ],
)
def test_a_program_passes_only_as_a_text_or_an_archive(name, header):
    assert receive(name, "", header)[0].endswith((".txt", ".zip"))
    assert receive(name, "text/plain", header) == receive(name, "", header)
    with pytest.raises(ProgramRefused):
        receive(name, "application/pdf", header)


@pytest.mark.parametrize(
    ("name", "header"),
    [
        ("setup.msi", OLE),
        ("bill.pdf", b"MZ\x90\0"),
        ("plan.dwg", b"\x7fELF\2"),
        ("tool", b"\xcf\xfa\xed\xfe\7"),
    ],
)
@pytest.mark.parametrize("mime", ["", "text/plain", "application/pdf"])
def test_programs_are_refused(name, mime, header):
    with pytest.raises(ProgramRefused):
        receive(name, mime, header)


def test_shortening_a_name_keeps_its_extension():
    name, _ = receive("a" * 116 + ".exe and more.tar.gz", "", bytes(9))
    assert (len(name), name[-7:]) == (120, ".tar.gz")


def test_a_chosen_list_holds():
    chosen = {"types": ["image/png"], "other_types": True}
    assert receive("a.doc", "", OLE, **chosen) == ("a.doc", OTHER)
    for name, header, settings in (
        ("a.doc", OLE, {"types": ["image/png"]}),
        ("a.doc", OLE, {"other_types": False}),
        ("a.doc", OLE, {"types": [], "other_types": True}),
        ("a.xlsx", OLE, chosen),
        ("a.ai", b"%PDF-1.5\n", chosen),
    ):
        with pytest.raises(Refused):
            receive(name, "", header, **settings)
