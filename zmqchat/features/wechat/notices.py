"""Verifies and decrypts WeCom's callbacks. A notice only says that messages can be fetched."""

import base64
import hashlib
import hmac
import re
from collections.abc import Mapping

from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.padding import PKCS7

from zmqchat.errors import ErrorCode, Refused

MAX_NOTICE_BYTES = 2**16
_PADDING_BITS = 256  # twice the block size


def read_element(xml: str, name: str) -> str:
    """Return an id or a Base64 text. They have no escapes, so no XML parser is exposed.

    >>> read_element("<xml><Token><![CDATA[a+b=]]></Token></xml>", "Token")
    'a+b='
    """
    match = re.search(rf"<{name}>\s*(?:<!\[CDATA\[)?([^<\]\s]*)", xml)
    return match[1] if match else ""


def verify(ciphertext: str, query: Mapping[str, str], token: str) -> None:
    """Check the signature, for which WeCom prescribes SHA-1."""
    signed = "".join(
        sorted((token, query.get("timestamp", ""), query.get("nonce", ""), ciphertext))
    )
    expected = hashlib.sha1(signed.encode(errors="replace")).hexdigest()  # noqa: S324
    given = query.get("msg_signature", "")
    if not given.isascii() or not hmac.compare_digest(given, expected):
        raise Refused(ErrorCode.FORBIDDEN, "msg_signature is missing or wrong")


def decrypt(ciphertext: str, encoded_key: str, corp_id: str) -> str:
    """The plain text is 16 random bytes, the content's length, the content, and the company ID."""
    key = base64.b64decode(f"{encoded_key}=")
    decryptor = Cipher(algorithms.AES(key), modes.CBC(key[:16])).decryptor()
    unpadder = PKCS7(_PADDING_BITS).unpadder()
    try:
        padded = decryptor.update(base64.b64decode(ciphertext)) + decryptor.finalize()
        plain = unpadder.update(padded) + unpadder.finalize()
    except ValueError:
        plain = b""
    end = 20 + int.from_bytes(plain[16:20], "big")
    if plain[end:] != corp_id.encode():
        raise Refused(ErrorCode.FORBIDDEN, "the EncodingAESKey or the company ID is wrong")
    return plain[20:end].decode(errors="replace")
