"""Decodes transfer encodings, also damaged ones, and flowed text."""

import binascii
import contextlib
import re

_BASE64_START = re.compile(rb"\s*[A-Za-z0-9+/=]*[ \t]*(?:[\r\n]|\Z)")
_NOT_BASE64 = re.compile(rb"[^A-Za-z0-9+/=\s]")
_INNER_PADDING = re.compile(rb"=[^A-Za-z0-9+/=]*[A-Za-z0-9+/]")


def decode_transfer(data: memoryview, encoding: str) -> bytes:
    if encoding == "base64" and _BASE64_START.match(data):  # otherwise the label is wrong
        return decode_base64(data)
    if encoding == "quoted-printable":
        return binascii.a2b_qp(re.sub(rb"=[ \t]+(?=\r?\n)", b"=", data))
    return bytes(data)


def decode_base64(data: bytes | memoryview) -> bytes:
    """Decode base64 whose padding may be missing, or repeated within it.

    >>> decode_base64(b"YQ== Yg")
    b'ab'
    """
    padding = _INNER_PADDING.search(data)
    if padding and _NOT_BASE64.search(data, padding.start()):  # a footer that a server appended
        data, padding = data[: padding.start()], None
    if padding is None:
        with contextlib.suppress(binascii.Error):
            return binascii.a2b_base64(data)
    decoded = bytearray()
    for run in re.finditer(rb"[^=]+", data):
        letters = _NOT_BASE64.sub(b"", run[0]).translate(None, b" \t\r\n\f\v")
        decoded += binascii.a2b_base64(letters[: -1 if len(letters) % 4 == 1 else None] + b"==")
    return bytes(decoded)


def unflow(text: str, *, delete_space: bool) -> str:
    r"""Join the lines of ``format=flowed`` text (RFC 3676).

    >>> unflow("> one \n> two\nthree \nfour\n-- \nAnn", delete_space=False)
    '> one two\nthree four\n-- \nAnn'
    """
    pieces: list[str] = []
    open_depth = None  # the quote depth of a paragraph that continues
    for line in text.split("\n"):
        content = line.lstrip(">")
        depth, content = len(line) - len(content), content.removeprefix(" ")
        is_signature = content == "-- "
        if depth != open_depth or is_signature:
            pieces.append("\n" + ">" * depth + (" " if depth else ""))
        is_flowed = content.endswith(" ") and not is_signature
        pieces.append(content[:-1] if is_flowed and delete_space else content)
        open_depth = depth if is_flowed and content.strip() else None
    return "".join(pieces)[1:]
