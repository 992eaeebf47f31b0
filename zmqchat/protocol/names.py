"""Validation of names (accounts, nodes, client ids), and the rule for all one-line texts.

Databases compare names byte by byte, so names that look alike must be identical: NFC only, no
control characters, no leading or trailing spaces (MySQL's ``utf8mb4_bin`` ignores trailing spaces).
A name must have visible characters, and must not change the direction of the text around it, such
as a list of names or a log line.
"""

import re
import unicodedata

from zmqchat.errors import ErrorCode, Refused

MAX_NAME_CHARS = 64
DESK = "super_admin"  # the account that customers write to, by default
FIRST_ANSWERS_BOT = "zmqchat first answers"  # the account of the bot inside the node
VISITOR_PREFIX = "v-"  # name prefix for anonymous visitors
_CHANNEL_CUSTOMER = re.compile(rf"{VISITOR_PREFIX}([a-z]+)-[0-9a-f]{{16}}(?:@[^:]+)?")
# Embeddings, overrides and isolates. Unlike direction marks, they affect the text that follows.
_BIDI_CONTROL = re.compile("[\u202a-\u202e\u2066-\u2069]")
# Control characters that are not white space, and halves of surrogate pairs.
_CONTROL = re.compile(r"[\x00-\x08\x0e-\x1b\x7f-\x84\x86-\x9f\ud800-\udfff]")
# Tags and supplementary variation selectors, or more zero-width characters than any script needs.
_HIDDEN_TEXT = re.compile(
    r"[\U000e0000-\U000e0fff]+"
    r"|[\xad\u034f\u061c\u180b-\u180f\u200b-\u200f\u2060-\u206f\ufe00-\ufe0f\ufeff]{3,}"
)

_INVISIBLE_CATEGORIES = frozenset({"Cc", "Cf", "Cs", "Zs", "Zl", "Zp", "Mn", "Mc", "Me"})
_BLANKS = frozenset("\u115f\u1160\u2800\u3164\uffa0")  # letters and a symbol that look like spaces


def name_problem(text: str, label: str = "name") -> str | None:
    """Return why a name is invalid, in one sentence, or None if it is valid."""
    if not 1 <= len(text) <= MAX_NAME_CHARS:
        return f"{label} has {len(text)} characters; expected 1 to {MAX_NAME_CHARS}"
    if text != text.strip():
        return f"{label} {text!r} begins or ends with a space"
    if text.isascii() and text.isprintable():  # the fast path for nearly all names and client ids
        return None
    # Cc: control, Cs: surrogate, Zl and Zp: line and paragraph separators.
    if any(unicodedata.category(character) in {"Cc", "Cs", "Zl", "Zp"} for character in text):
        return f"{label} {text!r} contains a control character"
    if _BIDI_CONTROL.search(text):
        return f"{label} {text!r} contains a character that changes the text direction"
    if not unicodedata.is_normalized("NFC", text):
        return f"{label} {text!r} is not in Unicode normal form C"
    if is_blank(text):
        return f"{label} {text!r} has no visible characters"
    return None


def is_blank(text: str) -> bool:
    r"""Whether a string has no visible characters: only spaces, controls and combining marks.

    Characters unknown to Python count as visible, since new emoji appear each year.

    >>> is_blank("\u200b \u3164"), is_blank("👍"), is_blank("\U0001fae8")
    (True, False, False)
    """
    if "!" <= text[:1] <= "~":  # the fast path for most messages
        return False
    return all(
        character in _BLANKS or unicodedata.category(character) in _INVISIBLE_CATEGORIES
        for character in text
    )


def to_site_user(site: str, user_id: str | int) -> str:
    """Return the account name of a site's user. It may be invalid; see `name_problem`."""
    return f"{site}:{user_id}"


def is_site_user(customer: str) -> bool:
    return ":" in customer


def get_customer_site(customer: str) -> str:
    """Return a customer's site, or "" if it is unknown.

    >>> get_customer_site("shop:42"), get_customer_site("v-0123456789abcdef@shop")
    ('shop', 'shop')
    >>> get_customer_site("v-0123456789abcdef")
    ''
    """
    site, colon, _ = customer.partition(":")
    if colon:
        return site
    return customer.partition("@")[2] if customer.startswith(VISITOR_PREFIX) else ""


def get_customer_channel(customer: str) -> str:
    """Return the kind of channel that a customer belongs to, or "" for the chat.

    >>> get_customer_channel("v-email-0123456789abcdef@shop"), get_customer_channel("shop:42")
    ('email', '')
    """
    match = _CHANNEL_CUSTOMER.fullmatch(customer)
    return match[1] if match else ""


def one_line(text: str) -> str:
    r"""Make any name, title or other one-line text safe to show within a line of other text.

    Line breaks and other white space become single spaces. Control characters, and characters that
    change the direction of the following text, are removed. Joiners stay: scripts and emoji need
    them. The result is never longer than the input.

    >>> one_line(" Tents\r\n\u2028Answer:\x1b \u202eexample ")
    'Tents Answer: example'
    """
    return " ".join(without_controls(text).split())


def without_controls(text: str) -> str:
    """Like `one_line`, but line breaks and other white space stay."""
    return _BIDI_CONTROL.sub("", _CONTROL.sub("", text))


def mark_hidden_text(text: str) -> str:
    """Replace invisible characters that can carry a second text past a reviewer with U+FFFD."""
    return _HIDDEN_TEXT.sub("\ufffd", without_controls(text))


def clean_name(text: str) -> str:
    r"""Convert external input to a valid display name, or to "" if nothing usable remains.

    >>> clean_name(" Mu\u0308ller\t& Co "), clean_name("\u200b")
    ('Müller & Co', '')
    """
    truncated = unicodedata.normalize("NFC", one_line(text)).strip()[:MAX_NAME_CHARS].rstrip()
    return truncated if name_problem(truncated) is None else ""


def normalize_name(text: str) -> str:
    r"""Normalize a name that a user has typed or pasted.

    >>> normalize_name(" Mu\u0308ller ")
    'Müller'
    """
    if len(text) > 10 * MAX_NAME_CHARS:  # too long in any form, and slow to normalize
        return text
    return unicodedata.normalize("NFC", text).strip()


def parse_name(text: str, label: str = "name") -> str:
    """Normalize and validate a name entered by a user.

    Raises `Refused` with ``bad_name`` if the name is invalid.
    """
    return check_name(normalize_name(text), label)


def name_key(name: str) -> str:
    """Return a key that is equal for names that differ only in case or width.

    >>> name_key("Ｂoss") == name_key("BOSS")
    True
    """
    return unicodedata.normalize("NFKC", unicodedata.normalize("NFKC", name).casefold())


def check_name(text: str, label: str = "name") -> str:
    """Return the name unchanged, or raise `Refused` with ``bad_name``."""
    if (problem := name_problem(text, label)) is not None:
        raise Refused(ErrorCode.BAD_NAME, problem)
    return text
