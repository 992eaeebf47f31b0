"""Finds payment card numbers in a text, and masks all but their last four digits.

A card number has an issuer's prefix, one of that issuer's lengths, and a correct Luhn check digit.
Grouped as on a card, or not at all, it is found anywhere. Grouped in another way, it must have one
kind of separator and no other numbers beside it, so that dates and phone numbers stay.

Every pattern looks at a bounded part of the text or never backtracks, so the time is linear.
Checking costs about 2 µs per digit, in the event loop, so it is limited to `MAX_CHECKED_DIGITS`.
"""

import re
from collections.abc import Iterator
from typing import Final

from zmqchat.protocol.signs import fold_signs

MASK: Final = "•••• "  # not asterisks, which formatted text would interpret
MAX_CHECKED_DIGITS = 2000  # in a text with more, every number in the shape of a card is masked
_MAX_COMPARED_CHARS = 2000

# The prefixes that the networks issue, by the length of the number. Shorter numbers (old Visa and
# some Maestro cards) are left out: they look like EANs, phone numbers and tracking numbers.
_DINERS = "30[0-5]|3095|3[689]"
_MASTERCARD = "5[1-5]|222[1-9]|22[3-9]|2[3-6]|27[01]|2720"
_MAESTRO = "5[06-9]|6"  # includes Discover, Elo, Hipercard, Dankort, Verve and most of RuPay
_JCB_MIR_UNIONPAY = "352[89]|35[3-8]|220[0-4]|62|81"
_PREFIXES = {
    14: re.compile(_DINERS),
    15: re.compile("3[47]"),  # American Express
    16: re.compile(f"4|{_MASTERCARD}|{_MAESTRO}|{_JCB_MIR_UNIONPAY}|{_DINERS}|82|9682|9792"),
    17: re.compile(_JCB_MIR_UNIONPAY),
    18: re.compile(f"{_MAESTRO}|{_JCB_MIR_UNIONPAY}"),
    19: re.compile(f"4|{_MAESTRO}|{_JCB_MIR_UNIONPAY}|{_DINERS}"),
}
_MIN_DIGITS, _MAX_DIGITS = min(_PREFIXES), max(_PREFIXES)
_LUHN_DOUBLES = bytes.maketrans(b"0123456789", b"0246813579")

_SPACES = r"\s\u00ad\u061c\u200b-\u200f\u202a-\u202e\u2060-\u2069\ufeff"  # also invisible marks
_DASHES = r"\-_\u30fc"  # the patterns read folded text, which has no other dashes and dots
_DOTS = r".\u00b7\u30fb"
_SPACE = f"[{_SPACES}]{{0,8}}+"
_SEPARATORS = f"[{_SPACES}{_DASHES}{_DOTS}/+*]"
_QUOTE_MARKS = r"\n {0,3}+(?:[A-Z]{0,3}+>|\|)[>|\s]{0,40}+"  # where a quote wraps inside a number
_QUOTED_SPACE = f"(?:{_SPACE}|[{_SPACES}]{{0,8}}{_QUOTE_MARKS})"
_GAP = f"(?:{_SEPARATORS}{{0,8}}+|{_SEPARATORS}{{0,8}}{_QUOTE_MARKS})"

_MANY_DIGITS = re.compile(rf"\d(?:(?:%20|{_GAP})\d){{{_MIN_DIGITS - 1}}}")
_TOO_MANY_DIGITS = re.compile(rf"(?:\D*+\d){{{MAX_CHECKED_DIGITS + 1}}}")
_RARE_DIGIT = re.compile(r"[^\D0-9]")  # one that `fold_signs` leaves, such as a mathematical one
_NUMBER = re.compile(r"\d+")

_LATER_GROUPS = (
    rf"(?:\d{{4}}{_GAP}\d{{4}}{_GAP}(?:\d{{4}}{_GAP}\d{{1,3}}|\d{{2,4}})|\d{{6}}{_GAP}\d{{4,5}})"
)
# The start of a number in groups of four, or of four and six, with all that may belong to it.
_CARD_GROUPING = re.compile(rf"(?<!\d)(?=([2-689]\d{{3}}{_GAP}{_LATER_GROUPS}))")
# Such a number with all further groups of four, since a card could start at any of them.
_CARD_SHAPE = re.compile(rf"(?<!\d)\d{{4}}{_GAP}{_LATER_GROUPS}\d*+(?:{_GAP}\d{{4}}(?!\d))*")
# Numbers with one kind of separator. A single dot is a decimal point.
_OTHER_GROUPINGS = [
    re.compile(
        rf"(?<!\d)\d++(?:(?:{space}\d++)+|(?:{space}[{_DASHES}]{space}\d++)+"
        rf"|(?:{space}[{_DOTS}]{space}\d++){{2,}})"
    )
    for space in (_SPACE, _QUOTED_SPACE)  # the next quoted line may start with another number
]

_MONTH = "(?:0[1-9]|1[0-2])"
_EXPIRY = rf"{_MONTH} ?[/.-]? ?(?:20)?[2-4]\d"
# An expiry date, a CVC, or both, with nothing between them and the number but a separator.
_TAIL = re.compile(rf"{_GAP}(?:{_EXPIRY}(?:{_GAP}\d{{3,4}})?|\d{{3}}(?:{_GAP}{_EXPIRY})?)(?!\d)")
_ONE_DETAIL = re.compile(rf"{_GAP}(?:{_MONTH}[2-4]\d|\d{{1,3}})")
_LONG_CVC = re.compile(rf"{_GAP}\d{{4}}(?!\d)")  # American Express
_CVC_NAME = "cv[cvn]|cid|csc|security code|安全[码碼]|セキュリティー?コード|رمز ال[أا]مان"
# An expiry date or a CVC that stands apart. A bare number counts only where no word follows it.
_DETAIL = re.compile(
    rf"\D{{1,20}}({_MONTH} ?/ ?(?:20)?\d\d)(?![/.]?\d)"
    rf"|\D{{0,20}}(?:{_CVC_NAME})2?\W{{0,4}}(\d{{3,4}})(?!\d)"
    rf"|[\s,;|/-]{{1,3}}(\d{{3,4}})(?=[ .\r]{{0,3}}$| \d{{3,4}}$|\W{{1,3}}{_MONTH}/)",
    re.IGNORECASE | re.MULTILINE,
)

# Numbers of a known shape, a part of which can look like a card number.
_SHIPMENT_NUMBER = re.compile(
    r"(?<!\d)(?:9[1-5]\d\d(?: \d{4}){4,5} \d\d"  # USPS
    r"|003[47](?: \d{4}){4}"  # DHL
    r"|\d{3}-\d{7}-\d{7})(?! ?\d)"  # Amazon
)
_IBAN = re.compile(  # only those with enough digits to matter
    r"\b(?=([A-Za-z]{2}\d\d)(?=[\w\s-]{0,22}?\d(?:[\s-]?\d){11})((?:[\s-]?[A-Za-z\d]){11,30}))",
    re.ASCII,
)
_IBAN_PART = re.compile(r"[A-Za-z\d]+")
_IBAN_VALUES = {ord(char): str(int(char, 36)) for char in "ABCDEFGHIJKLMNOPQRSTUVWXYZ"}

_Span = tuple[int, int]


def mask_card_numbers(text: str) -> str:
    """Mask each card number, and an expiry date and a CVC right after it.

    >>> mask_card_numbers("Order 20240517, card 4111 1111 1111 1111 12/29 CVC 123")
    'Order 20240517, card •••• 1111 ••/•• CVC •••'
    """
    folded = fold_signs(text)
    if len(text) > MAX_CHECKED_DIGITS and _TOO_MANY_DIGITS.match(text):
        return _mask_card_shapes(text, folded)
    if not _MANY_DIGITS.search(folded):
        return text
    plain = _normalize(folded)
    spans = _join_overlaps(plain, sorted({*_find_card_grouping(plain), *_find_other(plain)}))
    parts, position = [], 0
    for index, (start, end) in enumerate(spans):
        parts += [text[position:start], MASK, _last_four(plain[start:end])]
        position = end
        limit = spans[index + 1][0] if index + 1 < len(spans) else len(text)
        for detail_start, detail_end in _find_details(plain, end, limit):
            parts += [
                text[position:detail_start],
                re.sub(r"\d", "•", text[detail_start:detail_end]),
            ]
            position = detail_end
    return "".join(parts) + text[position:]


def is_same_text(first: str, second: str) -> bool:
    """Whether two texts are equal, or one is the masked form of the other.

    Masking may be switched on or off between a message and its retry. Long texts must be equal,
    since the caller may hold database locks.
    """
    if first == second or max(len(first), len(second)) > _MAX_COMPARED_CHARS:
        return first == second
    return first == mask_card_numbers(second) or mask_card_numbers(first) == second


def _mask_card_shapes(text: str, folded: str) -> str:
    parts, position = [], 0
    for match in _CARD_SHAPE.finditer(folded):
        parts += [text[position : match.start()], MASK, _last_four(text[slice(*match.span())])]
        position = match.end()
    return "".join(parts) + text[position:]


def _last_four(number: str) -> str:
    return "".join(_NUMBER.findall(number[-200:]))[-4:]


def _normalize(text: str) -> str:
    """Return a text of the same length, with ASCII digits and without IBANs or shipment numbers."""
    if not text.isascii():
        text = _RARE_DIGIT.sub(lambda match: str(int(match[0])), text)
    text = text.replace("%20", "   ")
    chars = list(_SHIPMENT_NUMBER.sub(lambda match: "x" * len(match[0]), text))
    for start, end in _find_ibans(text):
        chars[start:end] = "x" * (end - start)
    return "".join(chars)


def _find_ibans(text: str) -> Iterator[_Span]:
    for match in _IBAN.finditer(text):
        country, account = match[1].upper().translate(_IBAN_VALUES), ""
        for part in _IBAN_PART.finditer(text, *match.span(2)):
            account += part[0].upper().translate(_IBAN_VALUES)
            if len(account) > 10 and int(account + country) % 97 == 1:
                yield match.start(), part.end()
                break


def _find_card_grouping(text: str) -> Iterator[_Span]:
    for match in _CARD_GROUPING.finditer(text):
        for end in _find_ends(text, *match.span(1)):
            if not text[end : end + 1].isdecimal() or _find_tail(text, match.start(), end):
                yield match.start(), end
                break


def _find_other(text: str) -> Iterator[_Span]:
    for start, stop in {one.span() for kind in _OTHER_GROUPINGS for one in kind.finditer(text)}:
        if stop - start <= _MIN_DIGITS or text[start - 1 : start] == "+":
            continue
        for end in _find_ends(text, start, stop):
            is_alone = end == stop or (
                not text[end].isdecimal() and _find_tail(text, start, end) >= stop
            )
            if is_alone and not _is_list_of_sizes(_NUMBER.findall(text, start, end)):
                yield start, end
                break


def _find_ends(text: str, start: int, stop: int) -> Iterator[int]:
    """Yield each position up to which the digits from ``start`` on are a card number."""
    digits = ""
    for group in _NUMBER.finditer(text, start, stop):
        known = len(digits)
        digits += group[0][:_MAX_DIGITS]
        for length in range(max(known + 1, _MIN_DIGITS), min(len(digits), _MAX_DIGITS) + 1):
            if _PREFIXES[length].match(digits) and _has_check_digit(digits[:length].encode()):
                yield group.start() + length - known
        if len(digits) >= _MAX_DIGITS:
            return


def _has_check_digit(digits: bytes) -> bool:
    total = sum(digits[::-2]) + sum(digits[-2::-2].translate(_LUHN_DOUBLES))
    return (total - ord("0") * len(digits)) % 10 == 0


def _is_list_of_sizes(groups: list[str]) -> bool:
    return all(len(group) == 2 for group in groups) and groups == sorted(set(groups))


def _find_tail(text: str, start: int, end: int) -> int:
    """Return the end of the expiry date and CVC that directly follow a card number, or 0."""
    tail = _TAIL.match(text, end)
    if tail is None and text.startswith(("34", "37"), start):
        tail = _LONG_CVC.match(text, end)
    return 0 if tail is None else tail.end()


def _find_details(text: str, end: int, limit: int) -> Iterator[_Span]:
    """Yield the expiry date and the CVC after the card number that ends at ``end``."""
    if text[end : end + 1].isdecimal() and (
        tail := _TAIL.match(text, end, limit) or _NUMBER.match(text, end, limit)
    ):
        yield tail.span()
        end = tail.end()
    for _ in range(2):
        if detail := _DETAIL.match(text, end, limit):
            yield detail.span(detail.lastindex or 0)
            end = detail.end()


def _join_overlaps(text: str, found: list[_Span]) -> list[_Span]:
    """Join overlapping numbers, since any of them may be the real one.

    An overlap is ignored if it only reaches into an expiry date, a CVC or the next card number.
    """
    spans: list[_Span] = []
    reach = 0  # the furthest end of the numbers that overlap the last span
    for start, end in [*found, (len(text), len(text))]:
        if spans and start < spans[-1][1]:
            reach = max(reach, end)
            continue
        if (
            spans
            and spans[-1][1] < reach <= start
            and not _ONE_DETAIL.fullmatch(text, spans[-1][1], reach)
        ):
            spans[-1] = spans[-1][0], reach
        spans.append((start, end))
    return spans[:-1]
