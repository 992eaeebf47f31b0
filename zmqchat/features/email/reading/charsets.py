"""Decodes text whose charset label may be wrong, unknown or missing."""

from __future__ import annotations

import codecs
import contextlib
import functools
import re
from collections.abc import Callable

import webencodings

from zmqchat.protocol.codec_choice import choose_codec

Decoder = Callable[[bytes, str], str]  # `decode_text` or `decode_key`

# Labels that browsers refuse, or for which Python has a codec with more characters.
_CODECS = {
    "gbk": "gb18030",
    "hz-gb-2312": "hz",
    "iso-2022-kr": "iso2022_kr",
    "unicode-1-1-utf-7": "utf-7",  # Exchange's bounces
    "utf-7": "utf-7",
}
_JIS = b"\x1b$B"  # starts a run of two-byte characters
_SEVEN_BIT = ("hz", "iso2022_kr", "utf-7")
_UNINFORMATIVE = ("us-ascii", "ascii", "utf-8", "utf8")
_UNSTORABLE = re.compile("[\0\ud800-\udfff]")


def decode_text(data: bytes, label: str = "", *, is_body: bool = False) -> str:
    r"""Decode ``data`` as its author meant it; the result has neither NUL nor lone surrogates.

    >>> decode_text("Grüße".encode(), "us-ascii"), decode_text(b"\x80 5", "iso-8859-1")
    ('Grüße', '€ 5')
    """
    return _decode(data, label, "gb18030" if is_body else "gb2312", is_key=False)


def decode_key(data: bytes, label: str = "") -> str:
    """Decode a header for a mail's identity, its ids or its addresses.

    Stored keys depend on the result, so it must never change, even where it is wrong: valid UTF-8
    wins over any label, and Microsoft's additions to ISO-2022-JP are read as JIS X 0213.
    """
    return _decode(data, label, "gb2312", is_key=True)


def find_utf_16(data: bytes, label: str = "") -> str | None:
    """Return the codec if the data is UTF-16."""
    if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return "utf-16-le" if data.startswith(codecs.BOM_UTF16_LE) else "utf-16-be"
    if label.lower().startswith("utf-16") and b"\0" in data:
        return "utf-16-be" if label.lower().endswith("be") else "utf-16-le"
    return None


def _decode(data: bytes, label: str, chinese_codec: str, *, is_key: bool) -> str:
    codec = _find_codec(label := label.strip().lower())
    if utf_16 := find_utf_16(data, label):
        text = data.decode(utf_16, "replace")
    elif data.isascii() and codec in _SEVEN_BIT:
        text = data.decode(codec, "replace")
    elif data.isascii() and re.search(rb"\x1b(?:\$[B@]|\(I)", data):
        text = _decode_iso_2022_jp(data, _decode_jis_x_0213 if is_key else _decode_microsoft_jis)
    elif codec and not is_key:
        text = data.decode(choose_codec(data, codec), "replace")
    else:
        try:
            text = data.decode()
        except UnicodeDecodeError:
            text = data.decode(codec or _guess_codec(data, chinese_codec), "replace")
    return _UNSTORABLE.sub("", text).removeprefix("\ufeff")


def _find_codec(label: str) -> str:
    if label in _CODECS:
        return _CODECS[label]
    if label in _UNINFORMATIVE or not label.isascii():
        return ""
    aliases = {"cp932": "shift_jis", "cp936": "gbk", "cp949": "euc-kr", "cp950": "big5"}
    encoding = webencodings.lookup(aliases.get(label, label))
    if encoding is None or encoding.name.startswith(("replacement", "x-user", "utf-")):
        return ""
    return _CODECS.get(encoding.name, str(encoding.codec_info.name))


def _guess_codec(data: bytes, chinese_codec: str) -> str:
    text = data.decode(errors="replace")
    errors = text.count("\ufffd")
    if len(text) - len(text.encode("ascii", "ignore")) > 2 * errors:
        return "utf-8"  # with a few damaged characters
    with contextlib.suppress(UnicodeDecodeError):
        # Western text is often valid GBK, but then has few of the common characters of GB2312.
        chinese = data.decode(chinese_codec)
        common = chinese.encode("gb2312", "replace").decode("gb2312")
        rare = common.count("?") - chinese.count("?")
        if len(re.findall("[\u4e00-\u9fff](?=[\u4e00-\u9fff])", common)) > 2 * rare:
            return "gb18030"
    return "cp1252"


def _decode_iso_2022_jp(data: bytes, decode_pairs: Callable[[bytes], str]) -> str:
    """``decode_pairs`` reads the two-byte runs of a text that has non-standard characters."""
    try:
        return data.decode("iso2022_jp_ext")
    except UnicodeDecodeError:
        return "".join(
            decode_pairs(run.removeprefix(_JIS))
            if run.startswith(_JIS)
            else run.decode("iso2022_jp_ext", "replace")
            for run in re.split(rb"(?=\x1b)", data)
        )


def _decode_jis_x_0213(pairs: bytes) -> str:
    return (b"\x1b$(Q" + pairs).decode("iso2022_jp_2004", "replace")


def _decode_microsoft_jis(pairs: bytes) -> str:
    return re.sub("[!-~]{2}", lambda pair: _decode_jis_pair(pair[0]), pairs.decode())


@functools.cache
def _decode_jis_pair(pair: str) -> str:
    """Microsoft's additions, such as ① and 髙, have the same row and cell in cp932."""
    with contextlib.suppress(UnicodeDecodeError):
        return (_JIS + pair.encode()).decode("iso2022_jp")
    row, cell = (code - 0x21 for code in pair.encode())
    lead, trail = divmod(94 * row + cell, 188)
    shifted = (lead + (0x81 if lead < 0x1F else 0xC1), trail + (0x40 if trail < 0x3F else 0x41))
    return bytes(shifted).decode("cp932", "replace")[0]
