"""Finds and decodes the pictures that a mail's HTML contains as ``data:`` URLs."""

import re
from urllib.parse import unquote

from zmqchat.features.email.reading.transfer import decode_base64
from zmqchat.features.email.text.tokenizer import unescape

# Only a quoted attribute can have spaces and escapes: elsewhere, the mail's words would follow.
EMBEDDED_PICTURE = re.compile(
    r"""[dD](?P<quoted>(?<==["'].))?(?i:ata: ?(?P<mime>image/[\w.+-]{1,40})"""
    r"(?:; ?[\w-]{1,20}=[\w.%+ -]{0,200}){0,3}; ?base64 ?,)"
    r"""(?P<data>(?(quoted)[A-Za-z0-9+/=\s%&#;]++(?=["'])|(?!))|[A-Za-z0-9+/=\r\n]+)""",
    re.ASCII,
)


def decode_picture(picture: re.Match[str]) -> bytes:
    return decode_base64(unquote(unescape(picture["data"])).encode())
