"""Turns opaquely signed mail and uuencoded files into ordinary parts."""

import binascii
import contextlib
import itertools
import mimetypes
import re
from collections.abc import Iterator
from urllib.parse import quote

from zmqchat.features.email.reading import limits
from zmqchat.features.email.reading.mime import MailError, Part, read_head, read_part

_SMIME_TYPES = ("application/pkcs7-mime", "application/x-pkcs7-mime")
_UUENCODED = re.compile(
    rb"^begin [0-7]{3,4} (\S[^\r\n]{0,254})\r?\n([ -`\r\n]++)(?<=\n)end[ \r]*$", re.MULTILINE
)


def unwrap(mail: Part) -> None:
    """Change the parts in place. A part that is damaged or exceeds a limit stays as it is."""
    _unwrap(mail, 1, itertools.count(sum(1 for _ in mail.walk()) + 1))


def _unwrap(part: Part, depth: int, counter: Iterator[int]) -> None:
    with contextlib.suppress(MailError, binascii.Error):
        sources = _open_signed(part) or _split_uuencoded(part)
        if children := [read_part(memoryview(one), depth + 1, counter) for one in sources]:
            part.mime, part.content, part.children = "multipart/mixed", b"", children
            part.replace("Content-Type", part.mime)
            part.replace("Content-Disposition", "inline")
    for child in part.children:
        _unwrap(child, depth + 1, counter)


def _open_signed(part: Part) -> list[bytes]:
    """Return the content of S/MIME's signed data (RFC 8551). The signature is not checked."""
    name = part.file_name.lower()  # another name is a signed document, such as invoice.xml.p7m
    is_smime = name == "smime.p7m" or (part.mime in _SMIME_TYPES and not name)
    if not is_smime or len(part.content) > limits.MAX_SIGNED_BYTES:
        return []
    from pyasn1.codec.ber.decoder import decode  # noqa: PLC0415 - slow, and rarely needed
    from pyasn1_modules import rfc5652  # noqa: PLC0415

    with contextlib.suppress(Exception):  # damaged data also raises built-in errors
        outer, _ = decode(part.content, asn1Spec=rfc5652.ContentInfo())
        if outer["contentType"] == rfc5652.id_signedData:
            signed, _ = decode(outer["content"], asn1Spec=rfc5652.SignedData())
            content = bytes(signed["encapContentInfo"]["eContent"])
            return [content] if read_head(content).has("content-type") else []
    return []


def _split_uuencoded(part: Part) -> list[bytes]:
    if part.mime != "text/plain" or not part.is_body:
        return []
    pieces = _UUENCODED.split(part.content, limits.MAX_PARTS)
    if len(pieces) == 1:
        return []
    sources = [f"Content-Type: {part.get('content-type')}\n\n".encode() + b"".join(pieces[::3])]
    for name, lines in zip(map(part.decode, pieces[1::3]), pieces[2::3], strict=True):
        mime = mimetypes.guess_type(quote(name))[0] or "application/octet-stream"
        disposition = f"attachment; filename*=utf-8''{quote(name)}"
        head = f"Content-Type: {mime}\nContent-Disposition: {disposition}\n\n"
        sources.append(head.encode() + b"".join(map(_decode_line, lines.splitlines())))
    return sources


def _decode_line(line: bytes) -> bytes:
    """Ignore the padding and the checksum that some encoders append."""
    return line and binascii.a2b_uu(line[: 1 + ((line[0] - 32) % 64 * 4 + 2) // 3])
