"""Reduces similar answers to the words that most of their recipients were sent."""

import re
from collections.abc import Iterator, Sequence
from itertools import groupby, pairwise

from zmqchat.features.proposals.history import RecentHistory
from zmqchat.features.proposals.messages import RecentMessage
from zmqchat.features.proposals.personal_text import GAP, mask, widen_gaps
from zmqchat.protocol.signs import fold_signs

MIN_CUSTOMERS = 5
_MIN_SHARE = 2 / 3
_MIN_SHARE_IF_NAME = 0.95
_SMALL_GROUP = 20  # fewer people can share a name or a city by chance

_UNSPACED = "\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u3040-\u30ff\u3400-\u9fff"
_LETTER = rf"(?:[^\W{_UNSPACED}]|[\u0300-\u036f\u064b-\u065f\u0900-\u0963\u0966-\u0dff])"
_TOKEN = re.compile(
    rf"\s*+(?:\{{\?\}}|\{{agent\}}|https?://[!-~]*[a-zA-Z0-9/]"
    rf"|{_LETTER}++(?:(?:['’-]|[.,:/](?=\d)){_LETTER}++)*|\S)"
)
_GAPS = re.compile(r"\{\?\}(?:[ ,，、،]*\{\?\})+")
_SENTENCE_ENDS = frozenset(".!?")
_PUNCTUATION = _SENTENCE_ENDS | {","}
_GREETING_GAP = re.compile(r"^\{\?\}(?:[,!]?\n|[,!] (?=[A-Z])|，)\s*")


def split(answer: RecentMessage) -> list[str]:
    """Return the words, gaps and punctuation marks, each with the whitespace before it."""
    text, names = mask(answer.text), (answer.agent or "").split()
    if names and names[0] in text:
        name = f"{re.escape(' '.join(names))}|{re.escape(names[0])}"
        text = re.sub(rf"(?<!{_LETTER})(?:{name})(?!{_LETTER})", "{agent}", text)
    return _tokens(text)


def pair_up(tokens: Sequence[str]) -> list[str]:
    """Return the pairs of neighbours. Token n is in the pairs n and n + 1."""
    return list(map(" ".join, pairwise([".", *(one.lstrip().lower() for one in tokens), ""])))


def outline(tokens: Sequence[str]) -> set[str]:
    """Return the terms to group by. With names among them, all the Annas would form a group."""
    words = [
        GAP if word[0].isdigit() or (word[0].isupper() and word != "I") else word
        for word in map(str.lstrip, tokens)
        if word != ","
    ]
    return set(pair_up([word for word, _ in groupby(words)]))


def extract(
    typical: RecentMessage, group: Sequence[RecentMessage], history: RecentHistory, names: set[str]
) -> str:
    """Return the typical answer with gaps.

    The group has one answer per person. ``names`` are words that were personal data elsewhere.
    """
    tokens = split(typical)
    votes = zip(*(_vote(tokens, one, history) for one in group), strict=True)
    parts = []
    for token, previous, own in zip(tokens, [".", *tokens], votes, strict=False):
        word, counted = token.lstrip(), [vote for vote in own if vote is not None]
        starts_sentence = fold_signs(previous) in _SENTENCE_ENDS and word.istitle()
        share = _MIN_SHARE_IF_NAME if _may_be_name(word) and not starts_sentence else _MIN_SHARE
        is_common = sum(counted) >= max(MIN_CUSTOMERS, share * len(counted), len(group) / 2)
        is_common &= len(group) >= _SMALL_GROUP or word not in names
        is_kept = is_common or fold_signs(word) in _PUNCTUATION
        parts.append(token if is_kept else token.replace(word, GAP))
    text = "".join(parts)
    text = _GAPS.sub(GAP, text if len(group) >= _SMALL_GROUP else widen_gaps(text))
    return _GREETING_GAP.sub("", text)


def _vote(
    tokens: list[str], answer: RecentMessage, history: RecentHistory
) -> Iterator[bool | None]:
    """Yield whether an answer has each token beside the same neighbour; None if it is personal."""
    pairs, sent = pair_up(tokens), set(pair_up(split(answer)))
    words = [token.lstrip() for token in tokens]
    names = {token.lstrip() for token in _tokens(history.names[answer.customer].lower())}
    written = history.written[answer.customer].lower()
    # Two capitalised words or numbers that the customer wrote, such as "Rose Cottage".
    repeated = {
        word
        for pair in pairwise(words)
        if all(map(_may_be_name, pair)) and " ".join(pair).lower() in written
        for word in pair
    }
    for word, around in zip(words, pairwise(pairs), strict=True):
        is_personal = word in repeated or (word[0].isalpha() and word.lower() in names)
        yield None if is_personal else not sent.isdisjoint(around)


def _may_be_name(word: str) -> bool:
    return word[0].isalnum() and not word[0].islower()


def _tokens(text: str) -> list[str]:
    return _TOKEN.findall(text.strip())
