"""Splits a message wherever a second request could begin; see docs/owners/articles-in-chat.md.

An extra clause only keeps a customer waiting, but a missed one closes an unanswered request. So,
unlike in `question_text`, quotes and postscripts count, and only known courtesies are left out.
"""

import re

from zmqchat.features.suggestions.question_text import FILLER, GREETING, HELLO, SIGN_OFF, keywords
from zmqchat.store.cases.thanks import is_thanks

_NAME = r"(?-i:[A-ZÀ-Þ][a-zß-ÿ]+)"
_SALUTATION = re.compile(
    rf"\A(?:{HELLO}|dear|sehr geehrter?|liebe[rs]?|cher|chère|estimad[oa]s?|gentile)"
    rf"(?: (?:mrs?|ms|herr|frau)\.?)? (?:{_NAME}|team|support|all|zusammen|damen und herren)"
    r" ?[,!\n]",
    re.IGNORECASE,
)
_SIGNATURE = re.compile(
    rf"^{SIGN_OFF.pattern}\s+{_NAME}(?: {_NAME})?\Z|(?<=thanks),\s+{_NAME}\Z",
    re.IGNORECASE | re.MULTILINE,
)
_SENTENCE_END = re.compile(r"(?<=[!?؟।。！？…\n\r\u2028])(?![!?！？])|(?<=\.)(?![.\d])")
_PUNCTUATION = (
    r"[,;:،؛，；：、()（）&+|•\u2013\u2014\t](?!(?<=\d[,:])\d)|\s[-/*>]+\s"
    r"|(?<=[\u3040-\u9fff])\s(?=[\u3040-\u9fff])"
)
_CONJUNCTIONS = (
    "and|but|or|also|plus|then|besides|btw|by the way|as well as|ps"
    "|und|aber|oder|außerdem|ausserdem|sowie|zudem|übrigens|et|mais|ou|puis|aussi"
    "|y|o|pero|además|también|e|ed|ma(?= (?:il|la|non|perché) )|inoltre|anche|mas|também"
    "|maar|ook|verder|oraz|ale|lub|albo|także|też|ve|ama|veya|ayrıca|bir de"
    "|и|а|но|или|также|ещё|еще|لكن|أو|أيضا|그리고|또"
)
# These begin a request even without a conjunction.
_OPENERS = (
    r"why|where|how|what|please|pls|cancel|(?:can|could|would) you|i (?:also|need|want|was)"
    r"|my(?: \w+){1,2} (?:is|was|were|has|did)(?:n.t)?|warum|wieso|bitte|pourquoi|por qué|perché"
    r"|waarom|dlaczego|neden|почему|لماذا"
)
_UNSPACED = "另外|还有|而且|并且|以及|顺便|但是|然后|それと|それから|そして|ついでに|あと"
_CLAUSE_END = (
    rf"{_PUNCTUATION}|(?<!\S)(?:{_CONJUNCTIONS})(?![^\s,])|\s(?=(?:{_OPENERS})\b)"
    rf"|{_UNSPACED}|(?<=吗)|(?<=すか)|\sو|(?<=[하되]고)\s"
)
# In other languages, "en", "of", "i" and "a" are no conjunctions.
_DUTCH = re.compile(r"\b(?:ik|mijn|kan|het|een|jullie)\b", re.IGNORECASE)
_POLISH = re.compile(r"[ąęłńśźż]|\b(?:czy|jak|moge|prosze)\b", re.IGNORECASE)
_LEAD_IN = re.compile(
    r"\b(?:tell|know|wondering|like|quick|just|sorry|excuse|so|wissen|sagen|wollte|fragen|kurze"
    r"|savoir|dire)\b|すみません",
    re.IGNORECASE,
)
_COURTESY = re.compile(
    r"(?:(?:many )?thanks?(?: you)? in advance|(?:vielen )?danke? im voraus|merci d.avance"
    r"|s.il vous pla[iî]t|por favor|per favore)\W*",
    re.IGNORECASE,
)


def list_clauses(text: str) -> list[str]:
    """Return every part that could be a request.

    >>> list_clauses("Hi, can I return yarn and cancel 1234? Thanks!")
    ['can I return yarn', 'cancel 1234?']
    """
    text = _SIGNATURE.sub("", _SALUTATION.sub("", text.strip()))
    ends = _CLAUSE_END
    if _DUTCH.search(text):
        ends += r"|\s(?:en|of)\s"
    if _POLISH.search(text):
        ends += r"|\s[ia]\s"
    clause_end = re.compile(ends, re.IGNORECASE)
    sentences = (one for one in _SENTENCE_END.split(text) if not _is_courtesy(one.strip()))
    return [clause for one in sentences for clause in _split_sentence(one, clause_end)]


def _split_sentence(sentence: str, clause_end: re.Pattern[str]) -> list[str]:
    parts = [one for one in map(str.strip, clause_end.split(sentence)) if not _is_courtesy(one)]
    # A beginning such as "Can you tell me" belongs to the next part.
    start = next((index for index, one in enumerate(parts) if _has_subject(one)), 0)
    return parts[start:]


def _has_subject(part: str) -> bool:
    return any(map(str.isalnum, keywords(_LEAD_IN.sub(" ", part))))


def _is_courtesy(part: str) -> bool:
    if any(map(str.isdigit, part)):
        return False
    patterns = (FILLER, GREETING, SIGN_OFF, _COURTESY)
    return is_thanks(part) or any(pattern.fullmatch(part) for pattern in patterns)
