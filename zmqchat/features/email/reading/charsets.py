"""Decodes the texts of a mail. The results have neither NUL nor lone surrogates."""

import contextlib
import functools
import re
from collections.abc import Callable, Sequence

from zmqchat.protocol import text_decoding
from zmqchat.protocol.text_decoding import Detector, detect_codec

Decoder = Callable[[bytes, str], str]  # `decode_text` or `decode_key`

_UNSTORABLE = re.compile("[\0\ud800-\udfff]")


def decode_text(data: bytes, label: str = "", detect: Detector = detect_codec) -> str:
    return _UNSTORABLE.sub("", text_decoding.decode_bytes(data, label, detect))


def detect_together(texts: Sequence[bytes], language: str) -> Detector:
    """Return a detector that reads all of a mail's texts, once and only if one needs it."""

    @functools.cache
    def detect_shared() -> str:
        # The @ completes most characters that were cut in half, which would rule out their charset.
        sample = b"".join(text + b"@\n" for text in texts if _is_legacy_text(text))
        return detect_codec(sample, language) if sample else ""

    return lambda data: detect_shared() or detect_codec(data, language)


def _is_legacy_text(data: bytes) -> bool:
    try:
        data.decode()
    except UnicodeDecodeError:
        return not text_decoding.find_utf_16(data)
    return False


def decode_key(data: bytes, label: str = "") -> str:
    """Decode a header for a mail's identity, its ids or its addresses.

    Stored keys depend on the result, so it must never change, even where it is wrong, and cannot
    depend on a library's detector. Otherwise a mail that is read again would arrive twice.
    """
    codec = text_decoding.find_legacy_codec(label := label.strip().lower())
    if utf_16 := text_decoding.find_utf_16(data, label):
        text = data.decode(utf_16, "replace")
    elif data.isascii() and codec in text_decoding.SEVEN_BIT:
        text = data.decode(codec, "replace")
    elif data.isascii() and text_decoding.JIS_ESCAPE.search(data):
        text = _decode_jis_key(data)
    else:
        try:
            text = data.decode()
        except UnicodeDecodeError:
            text = data.decode(codec or _guess_key_codec(data), "replace")
    return _UNSTORABLE.sub("", text).removeprefix("\ufeff")


def _guess_key_codec(data: bytes) -> str:
    text = data.decode(errors="replace")
    if len(text) - len(text.encode("ascii", "ignore")) > 2 * text.count("\ufffd"):
        return "utf-8"  # with a few damaged characters
    with contextlib.suppress(UnicodeDecodeError):
        if re.search("[\u4e00-\u9fff]{2}", data.decode("gb2312")):
            return "gb18030"
    return "cp1252"


def _decode_jis_key(data: bytes) -> str:
    with contextlib.suppress(UnicodeDecodeError):
        return data.decode("iso2022_jp_ext")
    return "".join(
        (b"\x1b$(Q" + run[3:]).decode("iso2022_jp_2004", "replace")
        if run.startswith(b"\x1b$B")
        else run.decode("iso2022_jp_ext", "replace")
        for run in re.split(rb"(?=\x1b)", data)
    )
