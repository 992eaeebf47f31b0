"""Builds the bytes of mails, and finds the remains of a token in a record."""

import base64
import email
import email.header
import email.policy
import re
from urllib.parse import quote

import msgspec

from zmqchat.features.email.reading.mail import Mail
from zmqchat.protocol.tokens import Purpose, Tokens, UserToken

TOKEN = Tokens(b"secret", "shop").make(
    Purpose.MAIL,
    UserToken(
        "visitor-17@shop", "customer", "Zoë 张?>", 1_800_000_000, 1_800_604_800, jti="a" * 32
    ),
)
GIF = b"GIF89a\x01\x00\x01\x00\x00\x00\x00;"
LINK = f"https://chat.shop.example/mail?site=shop&lang=de#open={TOKEN}"
PNG = b"\x89PNG\r\n\x1a\n" + bytes(range(256))


def part(content: str | bytes, mime: str = "text/plain; charset=utf-8", **headers: str) -> bytes:
    """An underscore in the name of a header stands for a hyphen."""
    fields = {"Content-Type": mime} | {key.replace("_", "-"): one for key, one in headers.items()}
    head = "".join(f"{name}: {value}\r\n" for name, value in fields.items()).encode()
    return head + b"\r\n" + (content.encode() if isinstance(content, str) else content)


def file(content: bytes, mime: str, name: str = "", **headers: str) -> bytes:
    if name:
        headers["Content_Disposition"] = f'attachment; filename="{name}"'
    return part(base64.encodebytes(content), mime, Content_Transfer_Encoding="base64", **headers)


def multipart(subtype: str, *parts: bytes) -> bytes:
    boundary = f"b{sum(map(len, parts))}"
    body = b"".join(f"--{boundary}\r\n".encode() + one + b"\r\n" for one in parts)
    return part(body + f"--{boundary}--\r\n".encode(), f"multipart/{subtype}; boundary={boundary}")


def mail(content: str | bytes = "Where is my tent?", **headers: str | None) -> bytes:
    """Build a mail from a text or a part. A header that is None is left out."""
    fields = {
        "From": "Ann Lee <ann@home.example>",
        "To": "support@shop.example",
        "Subject": "My order",
        "Date": "Fri, 15 Jan 2027 09:00:00 +0100",
        "Message_ID": "<1@home.example>",
    } | headers
    head = "".join(
        f"{name.replace('_', '-')}: {value}\r\n"
        for name, value in fields.items()
        if value is not None
    )
    return head.encode() + (part(content) if isinstance(content, str) else content)


def broken(text, width, gap):
    return gap.join(text[start : start + width] for start in range(0, len(text), width))


def safe_link(link):
    return f"https://eur01.safelinks.protection.outlook.com/?url={quote(link, safe='')}&reserved=0"


def proofpoint_2(link):
    encoded = quote(link, safe="/").replace("-", "%2D").replace("_", "%5F")
    target = encoded.replace("%", "-").replace("/", "_")
    return f"https://urldefense.proofpoint.com/v2/url?u={target}&d=DwMFaQ&e="


def proofpoint_3(link):
    return f"https://urldefense.com/v3/__{link.replace('#', '*')}__;Iw!!AbC!dEf$"


def read_everything(parsed: Mail) -> str:
    """Return all that a record holds. The standard library decodes its original."""
    pieces = [msgspec.msgpack.encode(parsed)]
    for one in email.message_from_bytes(parsed.original, policy=email.policy.compat32).walk():
        pieces += [
            str(email.header.make_header(email.header.decode_header(value))).encode(
                errors="replace"
            )
            for value in one.values()
        ]
        pieces.append(one.get_payload(decode=True) or b"")
    return b"\n".join(pieces).replace(b"\0", b"").decode(errors="replace")


def has_signature(text: str) -> bool:
    """Whether ten consecutive characters of the token's signature are in the text."""
    signature, flat = TOKEN.rpartition(".")[2], re.sub(r"[\s>=]", "", text)
    return any(signature[start : start + 10] in flat for start in range(len(signature) - 9))
