"""Splits a mail into its parts, and writes parts as a mail again.

The standard library's parser stores every line as an object, and has no limits. This one works on
slices of the input, and stops at the first limit.
"""

import base64
import binascii
import dataclasses
import io
import itertools
import re
from collections.abc import Iterator

from zmqchat.features.email.reading import limits
from zmqchat.features.email.reading.charsets import (
    Decoder,
    decode_key,
    decode_text,
    detect_together,
)
from zmqchat.features.email.reading.headers import decode_words, read_keyword, read_parameters
from zmqchat.features.email.reading.mail import MailProblem
from zmqchat.features.email.reading.transfer import decode_transfer
from zmqchat.protocol.names import one_line
from zmqchat.protocol.text_decoding import Detector, detect_codec

MAIL_TYPE = "message/rfc822"

_MAIL_START = re.compile(rb"(?:\xef\xbb\xbf)?\s{0,998}(?:From [^\n:][^\n]{0,998}\n)?")  # mbox
_FIELD = re.compile(rb"([!-9;-~]{1,200})[ \t]{0,8}:")
_FIELD_END = re.compile(rb"\n(?![ \t])|\Z")
# The rest of a header that was folded without indentation.
_STRAY_LINES = re.compile(
    rb"(?:[^\r\n][^\n]{0,998}\n){1,3}?(?=(?:\w{1,40}-[\w-]{1,60}|From|To|Cc|Subject|Date):)"
)
_BLANK_LINE = re.compile(rb"\r?\n")
_MIME_TYPE = re.compile(r"[a-z0-9.+_-]{1,60}/[a-z0-9.+_-]{1,100}")
_MAIL_HEADERS = frozenset({"from", "to", "subject", "date", "message-id", "content-type"})
_WRITTEN_HEADERS = frozenset({"from", "subject", "content-type", "content-disposition"})
_MAX_QUOTED_PRINTABLE_BYTES = 2**20  # it is readable, but can triple the size
_BASE64_CHUNK_BYTES = 57 * 1024  # 57 bytes make one line


class MailError(Exception):
    """A mail exceeds a limit, or is not a mail."""

    def __init__(self, problem: MailProblem) -> None:
        super().__init__(problem)
        self.problem = problem


@dataclasses.dataclass(eq=False)
class Part:
    """A mail or one of its parts. An attached mail is the only child of its part."""

    headers: list[tuple[str, bytes]]
    mime: str = "text/plain"
    parameters: dict[str, str] = dataclasses.field(default_factory=dict)
    content: bytes = b""  # without the transfer encoding
    children: list[Part] = dataclasses.field(default_factory=list)
    detect: Detector = detect_codec  # finds a charset that is not declared
    own_group: str = ""  # the address of the shop's group that passed this mail on

    def set_language(self, default: str) -> None:
        """Detect one charset for this mail, with its declared language or ``default`` as a hint.

        A subject or a name is too short to be detected alone. An attached mail has its own charset.
        """
        parts = list(self.walk(attached_mails=False))
        language = next(filter(None, (part.get("content-language") for part in parts)), default)
        headers = (header for part in parts for header in part.headers)
        texts = [value for name, value in headers if name.lower() in _WRITTEN_HEADERS]
        detect = detect_together(texts + [part.content for part in parts if part.is_body], language)
        for part in parts:
            part.detect = detect
            if part.children and not part.is_multipart:
                part.children[0].set_language(language)

    def get_all(self, name: str, decode: Decoder = decode_text) -> list[str]:
        return [self.decode(value, decode) for key, value in self.headers if key.lower() == name]

    def get(self, name: str, decode: Decoder = decode_text) -> str:
        """Return the top header with this lower-case name, or ""."""
        values = (value for key, value in self.headers if key.lower() == name)
        return self.decode(next(values, b""), decode)

    def has(self, *names: str) -> bool:
        return any(key.lower() in names for key, _ in self.headers)

    def replace(self, name: str, value: str) -> None:
        self.headers = [header for header in self.headers if header[0].lower() != name.lower()]
        self.headers.append((name, f" {value}".encode()))

    def decode(self, value: bytes, decode: Decoder = decode_text) -> str:
        """Unfold a header value, and decode raw 8-bit text in it, in the body's legacy charset."""
        charset = "" if value.isascii() or self.charset in ("utf-8", "utf8") else self.charset
        unfolded = value.translate(None, b"\r\n")
        if decode is decode_key or (charset and _has_raw_key(value)):
            return decode_key(unfolded, charset).strip()
        return decode_text(unfolded, charset, self.detect).strip()

    @property
    def charset(self) -> str:
        return read_keyword(self.parameters.get("charset", "")).strip("'\"")

    @property
    def file_name(self) -> str:
        name = read_parameters(self.get("content-disposition")).get("filename")
        name = name or read_parameters(self.get("content-type")).get("name", "")
        return one_line(decode_words(name))

    @property
    def disposition(self) -> str:
        return read_keyword(self.get("content-disposition"))

    @property
    def is_multipart(self) -> bool:
        return self.mime.startswith("multipart/")

    @property
    def is_body(self) -> bool:
        """Whether this is text to read, rather than a file."""
        is_text = self.mime in ("text/plain", "text/html")
        return is_text and self.disposition != "attachment" and not self.file_name

    def walk(self, *, attached_mails: bool = True) -> Iterator[Part]:
        yield self
        if attached_mails or self.is_multipart:
            for child in self.children:
                yield from child.walk(attached_mails=attached_mails)


def _has_raw_key(value: bytes) -> bool:
    """Whether an address or an id has 8-bit text, which is UTF-8 by RFC 6532."""
    words = re.findall(rb"<[^<>]*>|[^\s<>,]+", value)
    return any(not word.isascii() and (b"@" in word or word.startswith(b"<")) for word in words)


def split_mail(raw: bytes) -> Part:
    """Split a mail into its parts; raise `MailError` if that is not possible."""
    return read_part(_skip_mail_start(memoryview(raw)), 1, itertools.count(1))


def read_head(raw: bytes) -> Part:
    """Read only a mail's headers, as far as they are within the limit."""
    return _read_headers(_skip_mail_start(memoryview(raw))[: limits.MAX_HEADER_BYTES])[0]


def is_mail(part: Part) -> bool:
    return part.has(*_MAIL_HEADERS)


def _skip_mail_start(data: memoryview) -> memoryview:
    start = _MAIL_START.match(data)
    return data[start.end() if start else 0 :]


def _read_headers(data: memoryview, default_type: str = "text/plain") -> tuple[Part, memoryview]:
    """Return a part with only its headers, and the data that follows them."""
    headers, position = [], 0
    while field := _FIELD.match(data, position):
        end = next(_FIELD_END.finditer(data, field.end())).end()
        if stray := _STRAY_LINES.match(data, end) if not _FIELD.match(data, end) else None:
            end = stray.end()
        if end > limits.MAX_HEADER_BYTES:
            raise MailError(MailProblem.HEADERS_TOO_LONG)
        headers.append((field[1].decode(), bytes(data[field.end() : end]).rstrip(b"\r\n")))
        position = end
    if blank := _BLANK_LINE.match(data, position):
        position = blank.end()
    part = Part(headers)
    content_type = part.get("content-type")
    mime = read_keyword(content_type)
    part.mime = mime if _MIME_TYPE.fullmatch(mime) else default_type
    part.parameters = read_parameters(content_type)
    return part, data[position:]


def read_part(
    data: memoryview, depth: int, counter: Iterator[int], default_type: str = "text/plain"
) -> Part:
    if depth > limits.MAX_NESTING:
        raise MailError(MailProblem.TOO_DEEP)
    if next(counter) > limits.MAX_PARTS:
        raise MailError(MailProblem.TOO_MANY_PARTS)
    part, body = _read_headers(data, default_type)
    if part.is_multipart:
        child_type = MAIL_TYPE if part.mime == "multipart/digest" else "text/plain"
        part.children = [
            read_part(section, depth + 1, counter, child_type)
            for section in _split_multipart(body, part.parameters.get("boundary", ""))
        ]
        if part.children:
            return part
        part.mime = "text/plain"  # without its boundary, show everything
        part.replace("Content-Type", part.mime)
    content = decode_transfer(body, read_keyword(part.get("content-transfer-encoding")))
    is_attached_mail = part.mime in (MAIL_TYPE, "message/global")
    if (is_attached_mail or part.file_name.lower().endswith(".eml")) and is_mail(
        read_head(content)
    ):
        part.mime = MAIL_TYPE
        part.children = [read_part(_skip_mail_start(memoryview(content)), depth + 1, counter)]
    else:
        part.content = content
    return part


def _split_multipart(body: memoryview, boundary: str) -> Iterator[memoryview]:
    """Yield the parts between the boundaries. The closing boundary may be missing."""
    if not 0 < len(boundary) <= 200:
        return
    start = None
    for line in re.finditer(
        b"--" + re.escape(boundary.encode()) + rb"(--)?[ \t]*\r?$", body, re.MULTILINE
    ):
        before = bytes(body[max(0, line.start() - 2) : line.start()])
        if before and not before.endswith(b"\n"):
            continue
        if start is not None:
            yield body[start : max(start, line.start() - (2 if before == b"\r\n" else 1))]
        if line[1]:
            return
        start = line.end() + 1
    if start is not None:
        yield body[start:]


def write_mail(mail: Part) -> bytes:
    """Write a mail from its parts. Anything outside of headers and parts is left out."""
    output = io.BytesIO()
    _write_part(mail, output, 0)
    return output.getvalue()


def _write_part(part: Part, output: io.BytesIO, depth: int) -> None:
    boundary = f"=_part_{depth:02}"  # neither transfer encoding can produce "=_"
    is_readable = (
        part.is_body
        and len(part.content) <= _MAX_QUOTED_PRINTABLE_BYTES
        and b"\0" not in part.content
    )
    written = Part([header for header in part.headers if not header[0].startswith("--")])
    if part.is_multipart:
        kept = (
            f'; {name}="{value}"'
            for name, value in read_parameters(part.get("content-type")).items()
            if name != "boundary" and re.fullmatch(r"[\w/+.@<>-]{1,100}", value, re.ASCII)
        )
        written.replace("Content-Type", f'{part.mime}; boundary="{boundary}"{"".join(kept)}')
    elif part.children and read_keyword(part.get("content-type")) != MAIL_TYPE:
        written.replace("Content-Type", MAIL_TYPE)
    encoding = "8bit" if part.children else "quoted-printable" if is_readable else "base64"
    written.replace("Content-Transfer-Encoding", encoding)
    for name, value in written.headers:
        lines = (line for line in re.split(rb"[\r\n]+[ \t]?", value) if line.strip())
        output.write(name.encode() + b":" + b"\r\n ".join(lines) + b"\r\n")
    output.write(b"\r\n")

    if part.is_multipart:
        for child in part.children:
            output.write(f"--{boundary}\r\n".encode())
            _write_part(child, output, depth + 1)
            output.write(b"\r\n")
        output.write(f"--{boundary}--\r\n".encode())
    elif part.children:
        _write_part(part.children[0], output, depth + 1)
    elif is_readable:
        text = binascii.b2a_qp(part.content.replace(b"\r\n", b"\n").replace(b"\r", b"\n"))
        output.write(text.replace(b"\n", b"\r\n"))
    else:
        for start in range(0, len(part.content), _BASE64_CHUNK_BYTES):
            chunk = part.content[start : start + _BASE64_CHUNK_BYTES]
            output.write(base64.encodebytes(chunk).replace(b"\n", b"\r\n"))
