"""Recognises personal data by its form, for the cases in which comparing answers cannot."""

import re

from zmqchat.protocol.signs import fold_signs

GAP = "{?}"

_HAN = "[\u3400-\u9fff]"
_NAME = r"[A-ZÀ-ÞА-Я][\w'’-]{1,30}"
_NAMES = rf"{_NAME}(?: {_NAME}){{0,2}}"
_ASCII_RUN = re.compile(r"https?://[!-~]*[\w/]|\+?\w(?:[\w@.+/-]|(?<=\d) (?=\d))*(?<=\w)", re.ASCII)
_PAUSE = re.compile("[。｡۔—]")  # folded to a dot or hyphen, it would join two identifiers
_IDENTIFYING = re.compile(r"@|(?:\d[ -]?){5}|[A-Za-z]-?\d{4}|(?!20[2-4])\d{4}")
_HELLO = r"\b(?i:hi|hello|hey|dear|hallo|liebe|lieber|guten tag|bonjour|hola|ciao)"
_TITLE = r"\b(?:Mrs?|Ms|Miss|Dr|Herrn?|Frau|Madame|Monsieur|Mme|Sra?)\.?"
_INTRODUCTION = re.compile(
    rf"\b(?i:name is|i am|i['’]m|this is|name ist|ich bin|ich heiße|m['’]appelle) ({_NAMES})"
    rf"|我叫({_HAN}{{2,3}})"
)
_SALUTATION = re.compile(
    rf"(?:{_TITLE} )+{_NAMES}|({_HELLO} )(?!there|again|{_TITLE} )(?:{_NAMES}|\w+(?=[,!]))"
)
_CHINESE_NAME = re.compile(
    rf"(?:(?![的好]){_HAN}){{1,3}}(?:先生|女士|小姐)|^{_HAN}{{2,3}}(?=，?[你您]好)"
)
_STREET = re.compile(
    rf"\b(?:\d{{1,5}}[a-z]?,? (?:{_NAMES} (?:Street|St|Road|Rd|Lane|Avenue|Ave|Drive|Way|Close)\b"
    rf"|(?:rue|avenue|boulevard) (?:de |la |du |des )*{_NAMES})"
    rf"|{_NAME} ?(?i:straße|strasse|str\.|weg|platz|gasse|allee) \d{{1,4}}[a-z]?)"
    rf"(?:(?:,| in)?(?: \d{{4,5}})? {_NAMES})?"
    rf"|(?:(?![到往至是为在]){_HAN}){{1,20}}[路街道巷]\d{{1,5}}[号號](?:\d{{1,5}}[栋楼室])*"
)
_AROUND_GAP = re.compile(
    rf"[王李张刘陈杨]?\{{\?\}}(?:(?: in)? {_NAMES}|(?<=....), {_NAMES}(?=\.|,? \{{)"
    rf"|(?![你您]好|元){_HAN}{{1,2}}(?!{_HAN}))?"
)
_DIGIT = re.compile(r"\d")


def find_identifiers(text: str) -> list[str]:
    """Return e-mail addresses, and words with a long number.

    >>> find_identifiers("Order A-4821 of 3 May, 订单48213号, ann@example.com.")
    ['A-4821', '48213', 'ann@example.com']
    """
    folded = fold_signs(_PAUSE.sub(",", text))
    if not _IDENTIFYING.search(folded):
        return []
    runs = _ASCII_RUN.finditer(folded)
    return [text[run.start() : run.end()] for run in runs if _IDENTIFYING.search(run[0])]


def find_introductions(text: str) -> list[str]:
    return ["".join(groups) for groups in _INTRODUCTION.findall(text)]


def find_masked_names(text: str) -> set[str]:
    """Return the capitalised words that `mask` replaces."""
    return set(re.findall(_NAME, text)) - set(re.findall(_NAME, mask(text)))


def widen_gaps(text: str) -> str:
    """Add what may be the rest of a name to each gap.

    >>> widen_gaps("for {?} Smith today"), widen_gaps("改为{?}伟，谢谢")
    ('for {?} today', '改为{?}，谢谢')
    """
    return _AROUND_GAP.sub(GAP, text)


def mask(text: str) -> str:
    """Replace identifiers, street addresses and the names in salutations.

    >>> mask("Dear Mr. Berg, order 48213 reaches 12 Mill Road, Leeds in 3 days.")
    'Dear {?}, order {?} reaches {?} in 3 days.'
    """
    text = _SALUTATION.sub(rf"\1{GAP}", text)
    if not text.isascii():
        text = _CHINESE_NAME.sub(GAP, text)
    if _DIGIT.search(text):
        text = _STREET.sub(GAP, text)
    for identifier in sorted(find_identifiers(text), key=len, reverse=True):
        text = text.replace(identifier, GAP)
    return text
