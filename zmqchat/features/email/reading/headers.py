"""Reads header values: encoded words, parameters, addresses, ids, dates and DMARC results.

The parsers of the standard library raise on some real mail, and differ between Python versions.
These accept any input.
"""

import binascii
import contextlib
import datetime
import email.utils
import itertools
import re
from collections.abc import Iterator
from urllib.parse import unquote_to_bytes

from zmqchat.features.email.reading import limits
from zmqchat.features.email.reading.charsets import Decoder, decode_key, decode_text
from zmqchat.features.email.reading.mail import MailAddress, SenderCheck
from zmqchat.features.email.reading.transfer import decode_base64
from zmqchat.protocol.customer_profile import MAX_EMAIL_CHARS, ascii_domain, clean_email
from zmqchat.protocol.names import one_line

_WORD = re.compile(
    r"=\?([\w.:-]{1,40})(?:\*[\w-]{1,20})?\?([bq])\?([ ->@-~]*)\?=", re.IGNORECASE | re.ASCII
)
_WORDS = re.compile(rf"{_WORD.pattern}(?:\s*{_WORD.pattern})*", re.IGNORECASE | re.ASCII)
_QUOTED = r'"(?:[^"\\]|\\.)*"'
_PARAMETER = re.compile(rf"[;\s]([\w*-]{{1,40}})\s*=\s*({_QUOTED}|[^;]*)", re.ASCII)
_PARAMETER_NAME = re.compile(r"(.+?)(?:\*(\d{1,3}))?(\*)?")
_TOKEN = re.compile(
    rf'{_QUOTED}|{_WORD.pattern}|\\.|[^"\\(),;:<>=\s]+|\s+|.', re.IGNORECASE | re.DOTALL
)
_ADDRESS = re.compile(r'[^\s@<>,;"]+@[^\s@<>,;"]+')
# Two bare words do not match: they may be one address with a space.
_UNBRACKETED = re.compile(
    rf'("[^"]*+"\s++|=\?\S++\s++|(?:[^\s@"]++\s++){{2,8}})?({_ADDRESS.pattern})>?'
)
_ID = re.compile(r"<([^<>]+)>")
_DMARC = re.compile(r"\s*dmarc\s*(?:/\s*\d+\s*)?=\s*(\w+)")
_DMARC_DOMAIN = re.compile(r'\sheader\.from\s*=\s*"?([^\s"]+)')


def decode_words(value: str, decode: Decoder = decode_text) -> str:
    """Decode the encoded words of RFC 2047.

    >>> decode_words("Re: =?utf-8?Q?Gr=C3?= =?utf-8?B?vMOfZQ?=")
    'Re: Grüße'
    """
    return _WORDS.sub(lambda run: _decode_adjacent_words(run[0], decode), value)


def _decode_adjacent_words(run: str, decode: Decoder) -> str:
    # Senders split a character over two words, so the bytes are joined first.
    groups = itertools.groupby(_WORD.finditer(run), key=lambda word: word[1].lower())
    return "".join(decode(b"".join(map(_decode_word, words)), charset) for charset, words in groups)


def _decode_word(word: re.Match[str]) -> bytes:
    data = word[3].encode()
    return decode_base64(data) if word[2] in "bB" else binascii.a2b_qp(data, header=True)


def read_keyword(value: str) -> str:
    """Return the start of a value in lower case, without parameters and comments."""
    return re.split(r"[;(\s]", value.strip(), maxsplit=1)[0].lower()


def read_parameters(value: str) -> dict[str, str]:
    """Read the parameters of a Content-Type or Content-Disposition, also in RFC 2231's form.

    >>> read_parameters("attachment; filename*0*=utf-8''%C3%A4; filename*1=b c.txt")
    {'filename': 'äb c.txt'}
    """
    plain: dict[str, str] = {}
    sections: dict[str, dict[int, tuple[str, bool]]] = {}
    for key, text in _PARAMETER.findall(value):
        parsed = _PARAMETER_NAME.fullmatch(key.lower())
        if parsed is None or parsed[1] == parsed[0]:
            plain.setdefault(key.lower(), _unquote(text.strip()))
        else:
            section = _unquote(text.strip()), bool(parsed[3])
            sections.setdefault(parsed[1], {})[int(parsed[2] or 0)] = section
    return plain | {name: _join_sections(found) for name, found in sections.items()}


def _join_sections(sections: dict[int, tuple[str, bool]]) -> str:
    charset, data = "", []
    for number, (text, is_encoded) in sorted(sections.items()):
        value = text
        if number == 0 and is_encoded and text.count("'") >= 2:
            charset, _language, value = text.split("'", 2)
        data.append(unquote_to_bytes(value) if is_encoded else value.encode())
    return decode_text(b"".join(data), charset)


def _unquote(text: str) -> str:
    if len(text) > 1 and text[0] == text[-1] == '"':
        return re.sub(r'\\(["\\])', r"\1", text[1:-1])  # other backslashes are Windows paths
    return text


def _split(value: str, separators: str) -> Iterator[list[str]]:
    """Split a value into lists of tokens. Quotes and comments hide separators."""
    tokens: list[str] = []
    comment: list[str] = []
    depth = 0
    for match in _TOKEN.finditer(value):
        token = match[0]
        if depth or token.startswith("("):
            depth += {"(": 1, ")": -1}.get(token, 0)
            comment.append(token)
            if not depth:
                tokens.append("".join(comment))
                comment = []
        elif token in separators:
            yield tokens
            tokens = []
        else:
            tokens.append(token)
    yield tokens


def read_addresses(value: str) -> tuple[MailAddress, ...]:
    """Read a list of addresses, without invalid and repeated ones.

    >>> [(one.name, one.address) for one in read_addresses('Lee, Ann <Ann@a.example>, b@b.example')]
    [('Lee, Ann', 'ann@a.example'), ('', 'b@b.example')]
    """
    found: dict[str, MailAddress] = {}
    surname = ""  # the part of a name before a comma that lacks quotes
    for tokens in _split(value, ",;"):
        text, name = _split_mailbox(tokens)
        if address := normalize_address(text):
            name = one_line(decode_words(f"{surname}, {name}" if surname and name else name))
            found.setdefault(address, MailAddress(address, name[: limits.MAX_SUBJECT_CHARS]))
        surname = "" if "@" in text else text.strip()
        if len(found) == limits.MAX_ADDRESSES:
            break
    return tuple(found.values())


def read_unbracketed(value: str) -> MailAddress | None:
    """Read a sender whose angle brackets are missing or incomplete."""
    named = _UNBRACKETED.fullmatch(value)
    return next(iter(read_addresses(f"{named[1] or ''}<{named[2]}>")), None) if named else None


def _split_mailbox(tokens: list[str]) -> tuple[str, str]:
    """Return the address and the name."""
    comments = " ".join(token[1:-1] for token in tokens if token.startswith("("))
    words = [token for token in tokens if not token.startswith("(")]
    if "<" not in words:
        words = _after_last(":", words)  # the name of a group
        return "".join(map(_unquote, words)), comments
    inside = _after_last("<", words)
    phrase = words[: -len(inside) - 1]
    name = "".join(map(_unquote, _after_last(":", phrase))).strip()
    address = _after_last(":", list(itertools.takewhile(lambda word: word != ">", inside)))
    return "".join(map(_unquote, address)), name or comments


def _after_last(separator: str, words: list[str]) -> list[str]:
    return list(itertools.takewhile(lambda word: word != separator, reversed(words)))[::-1]


def normalize_address(text: str) -> str:
    """Return an address in lower case, or "". It may be one that SMTP cannot send to."""
    address = text.strip().lower()
    if len(address) > MAX_EMAIL_CHARS or not (_ADDRESS.fullmatch(address) and text.isprintable()):
        return ""
    if not text.rpartition("@")[0].isascii():  # normalizing could turn it into another person's
        return re.sub("[A-Z]", lambda letter: letter[0].lower(), text.strip())
    with contextlib.suppress(ValueError):
        return clean_email(address)
    return address


def read_ids(value: str) -> tuple[str, ...]:
    """Read message ids as plain text, since many are not valid.

    >>> read_ids("<[a1]@b> (comment) <c@ d>"), read_ids("e@f")
    (('[a1]@b', 'c@d'), ('e@f',))
    """
    value = decode_words(value, decode_key)  # some programs encode long ids
    found = _ID.findall(value) or [word for word in value.split() if "@" in word]
    cleaned = (one_line(one).replace(" ", "") for one in found)
    ids = tuple(dict.fromkeys(one for one in cleaned if 0 < len(one) <= limits.MAX_ID_CHARS))
    return ids[:1] + ids[1:][1 - limits.MAX_REFERENCES :]


def read_date_ms(value: str) -> int | None:
    try:
        date = email.utils.parsedate_to_datetime(value[:100])
        seconds = date.replace(tzinfo=date.tzinfo or datetime.UTC).timestamp()
    except ValueError, OverflowError, IndexError, TypeError:
        return None
    return int(seconds) * 1000 if seconds >= 0 and date.year < datetime.MAXYEAR else None


def read_sender_check(value: str, sender: str) -> SenderCheck:
    """Read an Authentication-Results header (RFC 8601) for the address in From.

    >>> read_sender_check("mx.example; dmarc=pass (p=NONE) header.from=a.example", "ann@a.example")
    SenderCheck(server='mx.example', dmarc='pass')
    """
    clauses = [
        "".join(" " if token.startswith("(") else token for token in tokens).lower()
        for tokens in _split(value, ";")
    ]
    server = "" if "=" in clauses[0] else _unquote(read_keyword(clauses[0]))
    results = {
        result[1]
        for clause in clauses
        if (result := _DMARC.match(clause))
        and (domain := _DMARC_DOMAIN.search(clause))
        and _is_same_domain(domain[1], sender.rpartition("@")[2])
    }
    # A second result can come from the sender, through a value that the server did not quote.
    if "pass" in results:  # it can also open a comment or a quote, which hides the server's result
        results.update(one[1] for one in map(_DMARC.match, value.lower().split(";")) if one)
    dmarc = min(results, key=lambda result: (result == "pass", result), default="")
    return SenderCheck(one_line(server)[:MAX_EMAIL_CHARS], dmarc[:20])


def _is_same_domain(first: str, second: str) -> bool:
    try:
        return ascii_domain(first) == ascii_domain(second)
    except ValueError:
        return False
