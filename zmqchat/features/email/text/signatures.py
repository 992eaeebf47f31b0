"""Tells the words of a mail from its signature, and from the notice of a reaction."""

import re
from collections.abc import Sequence

from zmqchat.features.email.text import vocabulary
from zmqchat.features.email.text.sent_texts import letters_of
from zmqchat.store.cases.thanks import ends_with_question

_POSTSCRIPT = re.compile(r"p\.? ?s\b", re.IGNORECASE)
_WORD_END = re.compile(r"\s|(?<=[\uff1f\u061f])")  # an ASCII question mark may be inside a link
SENTENCE = re.compile(r"(?: [^\W\d_A-Z][\w']*+,?){3}| [a-z]{3,}+[.!]\Z|[\u3002\uff01]")
MAX_WORDS_CHARS = 1000

_WORD = re.compile(r"[^\W\d_]+")
_CONTACT = re.compile(r"\w@\w|www\.|https?://|\d(?:[ ()/-]{0,3}\d){6}")
_PICTURE_ID = re.compile(r"\[cid:[^\s\]\[]++\]")  # differs in each mail
_MAX_BARS = 3  # in the row of a signature's table
_NAME_END = re.compile(r"[,|]| [-\u2013] ")
_REACTION = re.compile(
    r"(\[\w+\]|[^\w\s]{1,8})\s+(?:"
    rf"(?P<who>[^\s?]+) +(?:[^\s?]+ +){{0,7}}"  # Outlook
    rf"(?:{vocabulary.REACTED.pattern})[^\n?:]{{0,30}}:"
    r"|(?:[^\s?]+ ){1,5}reacted via Gmail(?:\s?[<(]https://\S+)?"
    r"|[^\n?]{0,100}Gmail\s?[<(]https://\S*emojireaction\S*(?:\s[^\s?]+){0,2})"
)
_FRIENDLY = {
    "[like]",
    "[heart]",
    "[celebrate]",
    "[laugh]",
    *"👍👌❤💖💯🙏👏🙌🎉🥳😊🙂😀😃😄😁😂😍🥰🤗",
}


def is_name(line: str, names: str) -> bool:
    """Whether a line has words, and all of them are in ``names``."""
    words = set(_WORD.findall(line.casefold()))
    return bool(words) and words <= set(_WORD.findall(names.casefold()))


def read_words(lines: Sequence[str], earlier: Sequence[Sequence[str]], names: str) -> str:
    """Return the lines without a greeting at the end, and without an ``earlier`` signature.

    A friendly reaction becomes 👍. The result is empty if it is too long to be a thank-you.
    """
    end = min((_find_signature(lines, other, names) for other in earlier), default=len(lines))
    words = "\n".join(line for line in lines[:end] if not vocabulary.SIGN_OFF.fullmatch(line))
    if len(words) > MAX_WORDS_CHARS:
        return ""
    reaction = _REACTION.fullmatch(words)
    if not reaction or _FRIENDLY.isdisjoint((reaction[1], reaction[1][0])):
        return words
    # People also type an emoji, and say that something does not react.
    is_typed = reaction["who"] and reaction[1][0] != "[" and not is_name(reaction["who"], names)
    return words if is_typed else "👍"


def is_no_signature(line: str) -> bool:
    """Whether a line is a postscript or asks something, and so must stay visible."""
    return bool(_POSTSCRIPT.match(line)) or any(map(ends_with_question, _WORD_END.split(line)))


def find_repeated(lines: Sequence[str], other: Sequence[str], names: str) -> int:
    """Return where the details below the sender's name start, if ``other`` ends with the same.

    Customers also repeat orders and addresses, so the lines must follow a closing or the name.
    """
    same = len(lines)
    for line, old in zip(reversed(lines[1:]), reversed(other), strict=False):
        is_equal = _PICTURE_ID.sub("", line).split() == _PICTURE_ID.sub("", old).split()
        is_data = line.startswith("|") and line.count("|") > _MAX_BARS
        if not is_equal or is_data or is_no_signature(line):
            break
        same -= 1
    candidates = range(max(1, same - 1), len(lines))
    for index in reversed(candidates):
        if vocabulary.SIGN_OFF.fullmatch(lines[index].strip("*_")):
            has_name = index + 1 < len(lines) and not lines[index + 1].startswith("|")
            return index + 1 + has_name
    for index in candidates:
        is_announced = lines[index - 1].endswith((":", "\uff1a"))
        if not is_announced and (
            lines[index] == "--" or is_name(_NAME_END.split(lines[index], 1)[0], names)
        ):
            has_contact = any(map(_CONTACT.search, lines[index + 1 :]))
            return index + (lines[index] != "--") if has_contact else len(lines)
    return len(lines)


def _find_signature(lines: Sequence[str], other: Sequence[str], names: str) -> int:
    """Return where the signature starts with which both mails end.

    It must start like one, since a customer may also repeat a request.
    """
    start, has_sentence = len(lines), False
    for index, old in zip(range(len(lines) - 1, 0, -1), reversed(other), strict=False):
        line = lines[index]
        if (letters_of(line) or line) != (letters_of(old) or old) or is_no_signature(line):
            break
        first = _NAME_END.split(line, 1)[0]
        # Any sentence starts with one capital, so a name that we don't know needs two.
        is_title = " " in first and line.istitle() and not re.search(r"[\d!]", first)
        is_title &= not has_sentence
        if is_title or line == "--" or is_name(first, names) or vocabulary.SIGN_OFF.fullmatch(line):
            start = index
        has_sentence |= bool(SENTENCE.search(line))
    return start
