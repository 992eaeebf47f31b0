"""Matches a first message to the words and senders of teams; see docs/owners/teams.md."""

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from zmqchat.config.field_rules import Fields
from zmqchat.config.sections.teams import TeamConfig
from zmqchat.protocol.search_text import fold_letters

MAX_MATCHED_CHARS = 5000  # matching runs in the writer's transaction

_UNSPACED = "\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u3040-\u30ff\u3400-\u9fff"
_TOKEN = re.compile(rf"[^\W_{_UNSPACED}]+|\S")
# Hebrew, Arabic and Korean attach articles or other words to the start of a word.
_ATTACHING_SCRIPT = re.compile("[\u0590-\u06ff\uac00-\ud7af]")
_QUOTED_LINE = re.compile(r"^[ \t]*>.*", re.MULTILINE)


class FirstMessage(NamedTuple):
    """What a customer wrote to start a conversation."""

    text: str
    subject: str = ""
    sender: str = ""  # a lower-case e-mail address; "" if it failed the sender check
    fields: Fields | None = None  # of an e-mail's sender, if that is proven


class MessageRules:
    """The words and senders of all teams. If teams share an entry, the first one gets it."""

    def __init__(self, teams: Sequence[TeamConfig]) -> None:
        self._by_sender = {one: team.id for team in reversed(teams) for one in team.senders}
        self._by_term = {_to_term(one): team.id for team in reversed(teams) for one in team.words}

    def find_team(self, message: FirstMessage) -> str | None:
        return (
            self._match_sender(message.sender)
            or self._match_words(message.subject)
            or self._match_words(message.text)
        )

    def _match_sender(self, address: str) -> str | None:
        teams = map(self._by_sender.get, _list_covering_rules(address))
        return next(filter(None, teams), None)

    def _match_words(self, text: str) -> str | None:
        """Return the team of the earliest word, or of the longest one that starts there."""
        if not (text and self._by_term):
            return None
        tokens = _join_tokens(_QUOTED_LINE.sub("", text)[:MAX_MATCHED_CHARS])
        found = [term for term in self._by_term if term in tokens]
        best = min(found, key=lambda term: (tokens.index(term), -len(term)), default="")
        return self._by_term.get(best)


def _join_tokens(text: str) -> str:
    """Put one space before each place where a rule's word can start.

    >>> _join_tokens("Café,  要PDF发票")
    ' cafe , 要 pdf 发 票'
    """
    folded = fold_letters(text).replace("\N{RIGHT SINGLE QUOTATION MARK}", "'")
    return " " + " ".join(_TOKEN.findall(folded))


def _to_term(word: str) -> str:
    term = _join_tokens(word)
    return term.lstrip() if _ATTACHING_SCRIPT.match(word) else term


def _list_covering_rules(address: str) -> Iterator[str]:
    """Yield the rules that an address matches, the closest first.

    >>> list(_list_covering_rules("a+7@eu.pay.example"))
    ['a+7@eu.pay.example', 'a@eu.pay.example', 'eu.pay.example', 'pay.example']
    """
    local, _, domain = address.rpartition("@")
    yield address
    yield f"{local.partition('+')[0]}@{domain}"
    while "." in domain:
        yield domain
        domain = domain.partition(".")[2]
