"""Takes a mail from the body of a request: as it is, from Mailgun's form or Postmark's JSON."""

import re
from collections.abc import Iterator
from urllib.parse import unquote_to_bytes

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.store.messages.spooled_bytes import SpooledBytes

MAX_POSTED_BYTES = 100 * 2**20  # Postmark sends each file twice
MAX_FORM_FIELDS = 1000
_CHUNK_BYTES = 2**16

_BOUNDARY = re.compile(r'boundary="?([^";]{1,200})', re.IGNORECASE)
_MAIL_FIELD = re.compile(rb'; *name="?body-mime\b')
# Ends neither within an escape, nor within a surrogate pair or a character of UTF-8.
_JSON_PIECE_END = re.compile(rb"[^\\]{6}(?=[^\x80-\xbf])")


def unwrap(content_type: str, body: SpooledBytes) -> None:
    """Replace a body with the mail in it, or raise `Refused`. Blocking."""
    pieces: Iterator[bytes | memoryview] | None = None
    match content_type.partition(";")[0].strip().lower():
        case "application/json":
            pieces = _from_json(body.read())
        case "application/x-www-form-urlencoded":
            pieces = _from_form(body.read())
        case "multipart/form-data":
            pieces = _from_multipart(content_type, body.read())
    if pieces is not None:
        body.clear()
        for piece in pieces:
            body.write(piece)
    if not body:
        raise Refused(
            ErrorCode.BAD_ARGUMENT,
            "expected a mail with the Content-Type message/rfc822,"
            " a form with body-mime, or JSON with RawEmail",
        )


def _from_multipart(content_type: str, body: bytes) -> Iterator[memoryview]:
    if (boundary := _BOUNDARY.search(content_type)) is None:
        return
    delimiter, start = b"\r\n--" + boundary[1].encode(), 0
    for _ in range(MAX_FORM_FIELDS):
        if (end := body.find(delimiter, start)) < 0:
            return
        blank_line = body.find(b"\r\n\r\n", start, min(end, start + _CHUNK_BYTES))
        if blank_line >= 0 and _MAIL_FIELD.search(body, start, blank_line):
            yield memoryview(body)[blank_line + 4 : end]
            return
        start = end + len(delimiter)


class _PostmarkBody(msgspec.Struct, rename="pascal"):
    raw_email: msgspec.Raw = msgspec.Raw(b'""')


def _from_json(body: bytes) -> Iterator[bytes]:
    """Decode in chunks, since one emoji makes a string take four bytes per character."""
    try:
        text = memoryview(msgspec.json.decode(body, type=_PostmarkBody).raw_email)
        if bytes(text[:1]) != b'"':
            raise Refused(ErrorCode.BAD_JSON, "request body: RawEmail must be a string")
        text, start = text[1:-1], 0
        while start < len(text):
            piece_end = _JSON_PIECE_END.search(text, start + _CHUNK_BYTES)
            end = piece_end.end() if piece_end else len(text)
            yield msgspec.json.decode(b'"%b"' % bytes(text[start:end]), type=str).encode()
            start = end
    except (msgspec.DecodeError, ValueError, RecursionError) as error:
        raise Refused(ErrorCode.BAD_JSON, f"request body: {error}") from None


def _from_form(body: bytes) -> Iterator[bytes]:
    """Decode in chunks, since `unquote_to_bytes` needs many times the memory of its input."""
    field = 0 if body.startswith(b"body-mime=") else body.find(b"&body-mime=")
    if field < 0:
        return
    start = body.index(b"=", field) + 1
    if (end := body.find(b"&", start)) < 0:
        end = len(body)
    while start < end:
        stop = min(start + _CHUNK_BYTES, end)
        if stop < end and (escape := body.find(b"%", stop - 2, stop)) >= 0:
            stop = escape
        yield unquote_to_bytes(body[start:stop].replace(b"+", b" "))
        start = stop
