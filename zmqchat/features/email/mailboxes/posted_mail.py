"""Takes a mail from the body of a request: as it is, from Mailgun's form or Postmark's JSON."""

from __future__ import annotations

import io
import re
from urllib.parse import unquote_to_bytes

import msgspec

from zmqchat.errors import ErrorCode, Refused

MAX_POSTED_BYTES = 100 * 2**20  # Postmark sends each file twice
MAX_FORM_FIELDS = 1000
_CHUNK_BYTES = 2**16

_BOUNDARY = re.compile(r'boundary="?([^";]{1,200})', re.IGNORECASE)
_MAIL_FIELD = re.compile(rb'; *name="?body-mime\b')


def unwrap(content_type: str, body: bytes) -> bytes:
    """Return the mail in a body, or raise `Refused`. Blocking."""
    match content_type.partition(";")[0].strip().lower():
        case "application/json":
            raw = _from_json(body)
        case "application/x-www-form-urlencoded":
            raw = _from_form(body)
        case "multipart/form-data":
            raw = _from_multipart(content_type, body)
        case _:
            raw = body
    if not raw:
        raise Refused(
            ErrorCode.BAD_ARGUMENT,
            "expected a mail with the Content-Type message/rfc822,"
            " a form with body-mime, or JSON with RawEmail",
        )
    return raw


def _from_multipart(content_type: str, body: bytes) -> bytes:
    if (boundary := _BOUNDARY.search(content_type)) is None:
        return b""
    delimiter, start = b"\r\n--" + boundary[1].encode(), 0
    for _ in range(MAX_FORM_FIELDS):
        if (end := body.find(delimiter, start)) < 0:
            break
        blank_line = body.find(b"\r\n\r\n", start, min(end, start + _CHUNK_BYTES))
        if blank_line >= 0 and _MAIL_FIELD.search(body, start, blank_line):
            return body[blank_line + 4 : end]
        start = end + len(delimiter)
    return b""


class _PostmarkBody(msgspec.Struct, rename="pascal"):
    raw_email: str = ""


def _from_json(body: bytes) -> bytes:
    try:
        return msgspec.json.decode(body, type=_PostmarkBody).raw_email.encode()
    except (msgspec.DecodeError, ValueError, RecursionError) as error:
        raise Refused(ErrorCode.BAD_JSON, f"request body: {error}") from None


def _from_form(body: bytes) -> bytes:
    """Decode in chunks, since `unquote_to_bytes` needs many times the memory of its input."""
    field = 0 if body.startswith(b"body-mime=") else body.find(b"&body-mime=")
    if field < 0:
        return b""
    start = body.index(b"=", field) + 1
    if (end := body.find(b"&", start)) < 0:
        end = len(body)
    mail = io.BytesIO()
    while start < end:
        stop = min(start + _CHUNK_BYTES, end)
        if stop < end and (escape := body.find(b"%", stop - 2, stop)) >= 0:
            stop = escape
        mail.write(unquote_to_bytes(body[start:stop].replace(b"+", b" ")))
        start = stop
    return mail.getvalue()
