"""Decides between UTF-8 and a legacy encoding, for mail, imports and configuration files.

Many programs label UTF-8 wrongly. But a short text in a legacy encoding is often valid UTF-8 by
chance: 图片 in GBK has the bytes of ``ͼƬ``. Such accidents don't look like words.
"""

from __future__ import annotations

import contextlib
import re

UTF_8 = "utf-8"

# Longer sequences of UTF-8, and bytes that legacy encodings use only for rare characters and signs.
_UTF_8_BYTE = re.compile(rb"[\x80-\xa0\xe0-\xff]")
_LATIN = "[¡-žơư]"  # accented letters, and signs
_UTF_8_TEXT = re.compile(
    rf"[A-Za-z]{_LATIN}|{_LATIN}[A-Za-z]"  # Müller, ¿Y
    rf"|[A-Za-z][ ']{_LATIN}(?![^\0-\x7f])|(?<![^\0-\x7f]){_LATIN} [A-Za-z]"  # non è
    r"|[£¥§©] ?\d|\d ?[£°]|\d ?× ?\d"
    r"|[А-я][а-я]{2}|[Α-ία-ώ]([ά-ία-ώ])(?!\1)[ά-ία-ώ]|[ա-ֆ]{4}"
    r"|[\u05d0-\u05ea]{3}|[\u0621-\u06d3]{2}"  # Hebrew, Arabic
)
_NOT_ASCII = re.compile(r"[^\0-\x7f]+")


def choose_codec(data: bytes, labelled: str) -> str:
    """Return the labelled codec, unless the data is more plausible as UTF-8.

    >>> choose_codec("图片".encode("gbk"), "gbk"), choose_codec("Müller".encode(), "gbk")
    ('gbk', 'utf-8')
    """
    try:
        text = data.decode()
    except UnicodeDecodeError:
        return labelled
    if data.isascii() or _UTF_8_BYTE.search(data) or _UTF_8_TEXT.search(text):
        return UTF_8
    with contextlib.suppress(UnicodeDecodeError):
        if all(_is_word(run[0]) for run in _NOT_ASCII.finditer(data.decode(labelled))):
            return labelled
    return UTF_8


def describe_doubt(data: bytes) -> str:
    """Return a warning if unlabelled UTF-8 may be Chinese in GBK, or else ""."""
    text = data.decode(errors="replace")
    if "\ufffd" in text or choose_codec(data, "gbk") == UTF_8:
        return ""
    read = next(_NOT_ASCII.finditer(text))[0][:20]
    return f"{read!r} is read as UTF-8, but would be {read.encode().decode('gbk')!r} in GBK"


def _is_word(letters: str) -> bool:
    """UTF-8 in a code page has signs and capitals among its letters, as in ``Ã©`` and ``РЇРЅ``."""
    return letters.isalpha() and letters[1:] == letters[1:].lower()
