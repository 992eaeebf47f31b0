"""Decodes the manifest and the lines of datasets."""

import codecs
import re
from collections.abc import Iterator
from typing import Annotated, Any

import msgspec

from zmqchat.features.export.archive import FORMAT_VERSION
from zmqchat.features.importing.format.errors import BadImport
from zmqchat.features.importing.sources.archive.members import MANIFEST, Members

MAX_LINE_BYTES = 8_000_000  # also of the manifest


class Manifest(msgspec.Struct, rename="camel"):
    """The description of an archive."""

    format_version: int
    zmqchat_version: str = ""  # empty if a converter wrote it
    source: Annotated[str, msgspec.Meta(max_length=200)] = ""
    records: dict[str, int] = {}
    incomplete_files: frozenset[str] = frozenset()


def read_manifest(members: Members) -> Manifest:
    with members.open(MANIFEST) as file:
        data = file.read(MAX_LINE_BYTES + 1)
    if len(data) > MAX_LINE_BYTES:
        raise BadImport(f"has more than {MAX_LINE_BYTES:,} bytes", file=MANIFEST)
    manifest = decode(data.removeprefix(codecs.BOM_UTF8), Manifest, MANIFEST)
    if manifest.format_version != FORMAT_VERSION:
        cause = f"formatVersion is {manifest.format_version}; this zmqchat reads {FORMAT_VERSION}"
        raise BadImport(cause, file=MANIFEST)
    return manifest


def read_lines(members: Members, path: str) -> Iterator[tuple[int, bytes]]:
    """Yield the lines with their numbers, including blank ones."""
    with members.open(path) as file:
        for number, line in enumerate(iter(lambda: file.readline(MAX_LINE_BYTES + 1), b""), 1):
            if len(line) > MAX_LINE_BYTES:
                raise line_error(f"has more than {MAX_LINE_BYTES:,} bytes", path, number)
            yield number, line.removeprefix(codecs.BOM_UTF8)


def line_error(cause: str, path: str, line: int) -> BadImport:
    return BadImport(cause, file=path, record=f"line {line}" if line else "")


def decode[T](data: bytes, record_type: type[T], path: str, line: int = 0) -> T:
    try:
        try:
            return msgspec.json.decode(data, type=record_type)
        except msgspec.ValidationError:  # null is also allowed where it is not the default
            fields = msgspec.json.decode(data, type=dict[str, Any])
            given = {key: value for key, value in fields.items() if value is not None}
            return msgspec.convert(given, record_type)
    except (msgspec.DecodeError, UnicodeError, RecursionError) as error:
        raise line_error(_explain(error, data, is_line=line > 0), path, line) from None


def _explain(error: Exception, data: bytes, *, is_line: bool) -> str:
    is_utf16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    if is_utf16 or isinstance(error, UnicodeError):
        return "expected the encoding UTF-8"
    if isinstance(error, RecursionError):
        return "the JSON is nested too deeply"
    cause, _, field = str(error).partition(" - at `$.")
    if re.search("datetime|RFC3339", cause):
        cause = "expected a time with its zone, such as 2019-03-01T09:30:00Z"
    if field:
        return f"{field.removesuffix('`')}: {cause}"
    is_object = isinstance(error, msgspec.ValidationError) and data.lstrip().startswith(b"{")
    return f"{cause}; expected one JSON object per line" if is_line and not is_object else cause
