"""Folds the digits and signs of other keyboards to ASCII, for patterns that read a person's text.

The copy has the same length, so a match's offsets apply to the original, which is what gets stored
and shown. Never fold passwords, tokens or addresses. `pages/ui/signs.js` is the same in the pages.
"""

_ZEROS = "٠۰߀०০੦૦୦௦౦೦൦෦๐໐༠၀០᠐"  # each script's zero, which is followed by its digits 1 to 9
DIGITS = {chr(ord(zero) + digit): str(digit) for zero in _ZEROS for digit in range(10)}
_FULL_WIDTH_OFFSET = ord("！") - ord("!")
_FULL_WIDTH = {chr(code + _FULL_WIDTH_OFFSET): chr(code) for code in range(ord("!"), ord("~") + 1)}
_SIGNS = {
    " ": "\u00a0\u2007\u2009\u202f\u3000",
    ",": "،٬、､﹐﹑",
    ".": "٫۔。｡﹒",
    ";": "؛﹔",
    ":": "﹕",
    "?": "؟﹖",
    "!": "﹗",
    "%": "٪﹪",
    "@": "﹫",
    "-": "\u2010\u2011\u2012\u2013\u2014\u2015\u2212﹣",
}
_TABLE = str.maketrans(
    DIGITS | _FULL_WIDTH | {one: plain for plain, forms in _SIGNS.items() for one in forms}
)


def list_forms(sign: str) -> list[str]:
    """Return the characters that are folded to an ASCII sign, for a search in the database.

    >>> list_forms("@")
    ['@', '＠', '﹫']
    """
    return [sign, *(chr(code) for code, plain in _TABLE.items() if plain == sign)]


def fold_signs(text: str) -> str:
    """Return a copy of the same length, with ASCII digits, signs, spaces and full-width letters.

    >>> fold_signs("＠Ｔｏｍ　٨:٣٠، ok؟")
    '@Tom 8:30, ok?'
    """
    return text if text.isascii() else text.translate(_TABLE)
