"""Finds the mbox files in folders, and the mails in an mbox file."""

import contextlib
import functools
import itertools
import re
from collections.abc import Callable, Iterator, Sequence, Set
from pathlib import Path
from typing import BinaryIO, NamedTuple

from zmqchat.features.email.reading.limits import MAX_HEADER_BYTES, MAX_MAIL_BYTES
from zmqchat.features.importing.format.errors import BadImport

MAX_FILES = 10_000
_LINE_BYTES = 2**16  # a longer line is read in pieces
_PROGRESS_LINES = 100_000
_PADDING = b"\xef\xbb\xbf\r\n"  # a byte order mark, and empty lines
# Not every program escapes "From " in a text, so a separator must have a date or nothing at all,
# and a header must follow it.
_SEPARATOR = re.compile(
    rb"From (?:-?|.{0,320}?((?:Mon|Tue|Wed|Thu|Fri|Sat|Sun),? [\w ]{5,13} \d\d?:\d\d.{0,60}))\s*"
)
_HEADER = re.compile(rb"[!-9;-~]{1,200}:")
_ESCAPED = re.compile(rb"\n>(?=>*From )")


class MailSpan(NamedTuple):
    """Where a mail is in its file."""

    start: int
    end: int
    date: str  # of its separator line; may be empty

    @property
    def size(self) -> int:
        return self.end - self.start


def list_files(paths: Sequence[Path]) -> list[Path]:
    """Return each file once. In a folder, files of other formats are ignored."""
    found = list(itertools.islice((one for path in paths for one in _expand(path)), MAX_FILES + 1))
    if len(found) > MAX_FILES:
        raise BadImport(f"more than {MAX_FILES} mbox files")
    return list({path.resolve(): path for path in found}.values())


def list_omitted(paths: Sequence[Path], read: Set[Path]) -> Iterator[str]:
    """Describe the mail in these folders that is not in the files that are ``read``."""
    for file in (one for path in paths for one in path.rglob("*") if one not in read):
        if file.suffix in (".eml", ".emlx"):  # its name may be a subject
            yield f"{file.parent.name}: e-mail that is not in an mbox file"
        elif file.suffix == ".msf" and not (mails := file.with_suffix("")).exists():
            yield f"{mails.name}: folder that is empty or was not downloaded"


def _expand(path: Path) -> list[Path]:
    if path.is_dir():
        files = (one for one in path.rglob("*") if one.is_file())
        if found := sorted(one for one in files if _SEPARATOR.fullmatch(_read_first_line(one))):
            return found
        raise BadImport("the folder contains no mbox file", file=path.name)
    if not path.is_file():
        raise BadImport("not a regular file" if path.exists() else "no such file", file=path.name)
    line = _read_first_line(path)
    if line.startswith((b"PK\3\4", b"\x1f\x8b")):
        raise BadImport("the file is compressed; unpack it first", file=path.name)
    if line.startswith(b"!BDN"):
        cause = "Outlook's files cannot be read; download the mail with Thunderbird instead"
        raise BadImport(cause, file=path.name)
    if line and not _SEPARATOR.fullmatch(line):
        cause = 'not an mbox file; expected a line such as "From - Mon Jan 5 09:00:00 2026"'
        raise BadImport(cause, file=path.name, record="line 1")
    return [path]


def _read_first_line(path: Path) -> bytes:
    with _open(path) as file:
        return file.read(_LINE_BYTES).lstrip(_PADDING).partition(b"\n")[0]


def find_mails(path: Path, on_position: Callable[[int], None]) -> Iterator[MailSpan]:
    with _open(path) as file:
        first = file.read(_LINE_BYTES)
        position = file.seek(len(first) - len(first.lstrip(_PADDING)))
        start, date, separator, previous = 0, "", None, b"\n"
        for count, line in enumerate(iter(functools.partial(file.readline, _LINE_BYTES), b"")):
            if separator and (not start or _HEADER.match(line)):
                if start:
                    yield MailSpan(start, position - len(previous), date)
                start, date = position, (separator[1] or b"").decode("latin-1").strip()
            if separator or count % _PROGRESS_LINES == 0:
                on_position(position)
            is_candidate = line.startswith(b"From ") and previous.endswith(b"\n")
            separator = _SEPARATOR.fullmatch(line) if is_candidate else None
            position, previous = position + len(line), line
        if start:
            yield MailSpan(start, position, date)


def read_mail(path: Path, span: MailSpan) -> bytes:
    """Return a mail as it was received, or only its start if it is too large."""
    with _open(path) as file:
        file.seek(span.start)
        raw = file.read(span.size if span.size <= MAX_MAIL_BYTES else MAX_HEADER_BYTES)
    return _ESCAPED.sub(b"\n", raw)


@contextlib.contextmanager
def _open(path: Path) -> Iterator[BinaryIO]:
    try:
        with path.open("rb") as file:
            yield file
    except OSError as error:
        raise BadImport(f"cannot read the file: {error.strerror}", file=path.name) from None
