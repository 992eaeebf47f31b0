"""Encodes a file upload as browsers do (RFC 7578)."""

from __future__ import annotations

import secrets
from collections.abc import Mapping

from zmqchat.outbound.http_request import Payload

_ESCAPES = str.maketrans({'"': "%22", "\r": "%0D", "\n": "%0A", "\\": "%5C"})


def encode_form(
    fields: Mapping[str, str], field: str, filename: str, content_type: str, content: bytes
) -> Payload:
    """Return a form with the text ``fields``, and one file under the name ``field``."""
    boundary = secrets.token_hex(16)
    start = f"--{boundary}\r\nContent-Disposition: form-data; name="
    head = "".join(f'{start}"{name}"\r\n\r\n{value}\r\n' for name, value in fields.items())
    head += f'{start}"{field}"; filename="{filename.translate(_ESCAPES)}"\r\n'
    head += f"Content-Type: {content_type}\r\n\r\n"
    body = b"".join((head.encode(), content, f"\r\n--{boundary}--\r\n".encode()))
    return Payload(body, {"Content-Type": f"multipart/form-data; boundary={boundary}"})
