"""Turns the bytes of a mail or an imported file into text."""

import codecs
import contextlib
import re
from collections.abc import Callable

import webencodings

Detector = Callable[[bytes], str]  # returns a codec

SEVEN_BIT = ("hz", "iso2022_kr", "utf-7")
JIS_ESCAPE = re.compile(rb"\x1b(?:\$[B@]|\(I)")  # with which ISO-2022-JP labels itself

# Labels that browsers refuse, or for which Python has a codec with more characters.
_CODECS = {"gbk": "gb18030", "hz-gb-2312": "hz", "iso-2022-kr": "iso2022_kr"}
_CODECS |= {"utf-7": "utf-7", "unicode-1-1-utf-7": "utf-7"}  # in Exchange's bounces
_ALIASES = {"cp932": "shift_jis", "cp936": "gbk", "cp949": "euc-kr", "cp950": "big5"}
# Python's codecs lack some of the web's characters. After an unknown pair of bytes, they also take
# its second byte for the start of a character, which garbles the following words.
_WEB_CODECS = dict.fromkeys(("big5", "big5hkscs", "cp950"), "whatwg-big5")
_WEB_CODECS |= dict.fromkeys(("gb2312", "gbk", "gb18030"), "whatwg-gb18030")
_WEB_CODECS |= dict.fromkeys(("cp932", "shift_jis"), "whatwg-shift_jis")
_WEB_CODECS |= dict.fromkeys(("cp949", "euc_kr"), "whatwg-euc-kr")
_WEB_CODECS |= {"euc_jp": "whatwg-euc-jp"}
_OTHER_CODEC = re.compile(r"(utf-(8|16|32)|cp\d|iso8859|mac-|gb|big5|shift_jis|euc_|koi8).*")
# The detector takes a language as a country's domain. Most languages have the same two letters.
_DOMAINS = {"ar": "sa", "be": "by", "cs": "cz", "el": "gr", "en": "uk", "et": "ee", "fa": "ir"}
_DOMAINS |= {"he": "il", "ja": "jp", "ko": "kr", "sl": "si", "sr": "rs", "uk": "ua", "ur": "pk"}
_DOMAINS |= {"vi": "vn", "zh": "cn", "zh-hant": "tw", "zh-hk": "hk", "zh-tw": "tw"}
_DOMAINS |= {"pl": "cz"}  # for "pl", the detector expects ISO-8859-2 rather than Windows' code page
# With these domains, the detector reads even a long Polish or Czech text as Windows-1252.
# Iceland's is left out: without it, Icelandic is sometimes misread.
_WESTERN = re.compile("bn|ca|da|de|ee|es|fi|fr|ga|gl|hi|id|it|mt|nb|nl|nn|no|pt|sv|uk")
_LETTERS = [byte for byte in range(128, 256) if bytes([byte]).decode("cp1250", "ignore").isalpha()]
_PRICE_SIGNS = "£¥¼¾".encode("cp1252")  # rare letters in Polish, but common in prices and sizes
_MIN_LETTERS = 4  # different ones; with fewer, or with signs such as €, Western texts are misread
_NOT_IN_SHEETS = frozenset(f"iso-8859-{number}" for number in (2, 4, 5, 6, 7, 8, 13))


def detect_codec(data: bytes, language: str = "", *, is_sheet: bool = False) -> str:
    """Ask the detector. Spreadsheets are saved in Windows' code pages, not in ISO's."""
    from turbohtml.detect import Detection, detect  # noqa: PLC0415 - 4 MB, and rarely needed

    tag = re.match(r"zh-(hant|hk|tw)|[a-z]{2}\b", language.lower())
    # English is what an import has unless another language is chosen, so there it is no hint.
    domain = _DOMAINS.get(tag[0], tag[0]) if tag and not (is_sheet and tag[0] == "en") else None
    letters = sum(byte in data for byte in _LETTERS if byte not in _PRICE_SIGNS)
    if _WESTERN.fullmatch(domain or "") and letters >= _MIN_LETTERS:
        domain = None  # the text is evidence enough
    excluded = frozenset({"replacement", *(_NOT_IN_SHEETS if is_sheet else ())})
    return detect(data, Detection(tld=domain, excluded=excluded)).codec or "utf-8"


def decode_bytes(data: bytes, label: str = "", detect: Detector = detect_codec) -> str:
    """Obey a byte-order mark or the label, or else detect the encoding. Errors become U+FFFD.

    Valid UTF-8 wins over ASCII and Latin-1, which programs declare by default, but over no other
    label: 图片 in GBK is also valid UTF-8.
    """
    codec = "utf-8" if data.startswith(codecs.BOM_UTF8) else find_codec(label)
    if not codec.startswith("utf-32"):  # whose mark begins like that of UTF-16
        codec = find_utf_16(data, label) or ("" if codec.startswith("utf-16") else codec)
    is_jis = codec == "iso2022_jp" or (data.isascii() and codec not in SEVEN_BIT)
    if codec in (*SEVEN_BIT, "iso2022_jp") and not data.isascii():
        codec = ""  # these labels promise ASCII too
    if is_jis and JIS_ESCAPE.search(data):
        # This codec has Microsoft's additions, but rejects the empty runs between joined words.
        codec, data = "whatwg-iso-2022-jp", data.replace(b"\x1b(B\x1b", b"\x1b")
    elif codec in ("", "cp1252", "iso8859-1"):
        with contextlib.suppress(UnicodeDecodeError):
            return data.decode()
    codec = _WEB_CODECS.get(codec, codec) or detect(data)
    if codec.startswith("whatwg-"):
        import turbohtml.detect  # noqa: F401, PLC0415 - registers these codecs
    return data.decode(codec, "replace").removeprefix("\ufeff")


def find_utf_16(data: bytes, label: str = "") -> str | None:
    """Return the codec if the data is UTF-16."""
    if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return "utf-16-le" if data.startswith(codecs.BOM_UTF16_LE) else "utf-16-be"
    if label.lower().startswith("utf-16") and b"\0" in data:
        return "utf-16-be" if label.lower().endswith("be") else "utf-16-le"
    return None


def find_codec(label: str) -> str:
    """Return Python's codec for a label, or "" if it is unknown or only says ASCII."""
    with contextlib.suppress(LookupError, ValueError):
        if codec := find_legacy_codec(label.strip().lower()):
            return codec
        if _OTHER_CODEC.fullmatch(codec := codecs.lookup(label[:40]).name):
            return codec
    return ""


def find_legacy_codec(label: str) -> str:
    """Look up a label of the web or of mail. Stored mail identities depend on the result."""
    if label in _CODECS:
        return _CODECS[label]
    if label in ("us-ascii", "ascii") or not label.isascii():
        return ""
    encoding = webencodings.lookup(_ALIASES.get(label, label))
    if encoding is None or encoding.name.startswith(("replacement", "x-user", "utf-")):
        return ""
    return _CODECS.get(encoding.name, str(encoding.codec_info.name))
