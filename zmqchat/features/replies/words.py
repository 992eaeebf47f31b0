"""Searches replies by their words, in any script, tolerating word endings and one typo."""

import bisect
import itertools
import math
import operator
import re
import threading
import unicodedata
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence

from zmqchat.features.replies.article_text import replace_variable_parts, to_plain
from zmqchat.features.replies.records import Reply
from zmqchat.protocol.search_text import fold_letters

MAX_QUERY_CHARS = 500
MAX_QUERY_TERMS = 40
# The team has one index, and so has each site with its own articles.
_MIN_INDEXES, _MAX_INDEXES = 2, 32
_MAX_POSTINGS = 1_000_000  # in all cached indexes
_MAX_SIMILAR = 200  # terms that one term of a query is compared with, on either side
_MIN_STEM = 4
_MIN_TYPO_CHARS = 5

# Scripts without spaces between words, and Korean, which attaches particles to them.
_UNSPACED = "\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u3040-\u30ff\u3400-\u9fff\uac00-\ud7af"
_RUN = re.compile(f"([{_UNSPACED}]+)|([^ {_UNSPACED}]+)")
_IDEOGRAPH = re.compile("[\u3400-\u9fff]")
_NOT_ALPHANUMERIC = re.compile(r"[^\w ]|_")
_ARABIC_ARTICLE = re.compile("^(?:[وبف]?ال|لل)(?=...)")


def split(text: str) -> list[str]:
    """Return the normalized words; for scripts without spaces, pairs of characters.

    >>> split("Größe: XL的退货")
    ['grosse', 'xl', '的退', '退货']
    """
    terms = []
    for run, word in _RUN.findall(_NOT_ALPHANUMERIC.sub(_keep_mark, fold_letters(text))):
        if word:
            terms.append(word if word.isascii() else _ARABIC_ARTICLE.sub("", word))
        else:
            terms += [run[start : start + 2] for start in range(max(len(run) - 1, 1))]
    return terms


def _keep_mark(match: re.Match[str]) -> str:
    return match[0] if unicodedata.category(match[0])[0] == "M" else " "


def rank(replies: Sequence[Reply], query: str) -> list[tuple[Reply, float]]:
    """Return the matching replies, best first. Blocking, when it builds an index.

    The score is the share of the query that a reply contains, from 0 to 1. Rare words count more,
    and so do words in titles and example questions.
    """
    terms = list(dict.fromkeys(split(query[:MAX_QUERY_CHARS])))[:MAX_QUERY_TERMS]
    if not terms or not replies:
        return []
    index = _get_index({reply.name: _searched_texts(reply) for reply in replies})
    scores: dict[str, float] = defaultdict(float)
    total = 0.0
    for term in terms:
        matches = index.find(term)
        rarity = math.log(1 + len(replies) / max(len(matches), 1))
        total += rarity
        for name, weight in matches.items():
            scores[name] += rarity * weight
    found = [reply for reply in replies if reply.name in scores]
    found.sort(key=lambda reply: -scores[reply.name])
    return [(reply, scores[reply.name] / total) for reply in found]


_Searched = tuple[tuple[str, ...], tuple[str, ...]]  # titles and questions; texts


def _searched_texts(reply: Reply) -> _Searched:
    names = [] if reply.public else [reply.name]
    return (*names, *map(reply.title, reply.texts), *reply.questions), (*reply.texts.values(),)


def _weigh_terms(titles: Sequence[str], texts: Sequence[str]) -> dict[str, float]:
    text = replace_variable_parts("\n".join(map(to_plain, texts)), " ")
    counts = Counter(split(text) + _IDEOGRAPH.findall(text))
    title = "\n".join(titles)
    weights = {term: 0.6 if count == 1 else 0.7 for term, count in counts.items()}
    return weights | dict.fromkeys(split(title) + _IDEOGRAPH.findall(title), 1.0)


class _ReplyIndex:
    """The terms of some replies. It never changes once it is built, so a search needs no lock."""

    def __init__(self) -> None:
        self.replies: Mapping[str, _Searched] = {}  # by name
        self.size = 0
        self._postings: dict[str, dict[str, float]] = {}
        # A word with one typo shares its first or its second half with the correct word.
        self._forwards: list[str] = []
        self._backwards: list[str] = []

    def count_differences(self, replies: Mapping[str, _Searched]) -> int:
        return len(_subtract(self.replies, replies)) + len(_subtract(replies, self.replies))

    def derive(self, replies: Mapping[str, _Searched]) -> _ReplyIndex:
        """Return the index of other replies. It parses only those that differ."""
        changed: dict[str, dict[str, float]] = {}

        def edit(term: str) -> dict[str, float]:
            if term not in changed:
                changed[term] = self._postings.get(term, {}).copy()
            return changed[term]

        for name in _subtract(self.replies, replies):
            for term in _weigh_terms(*self.replies[name]):
                del edit(term)[name]
        for name in _subtract(replies, self.replies):
            for term, weight in _weigh_terms(*replies[name]).items():
                edit(term)[name] = weight
        added = [term for term in changed if term not in self._postings]
        removed = [term for term, weights in changed.items() if not weights]
        index = _ReplyIndex()
        index.replies, index._postings = replies, self._postings | changed
        for term in removed:
            del index._postings[term]
        index.size = sum(map(len, index._postings.values()))
        index._forwards = _edit_sorted(self._forwards, added, removed)
        index._backwards = _edit_sorted(self._backwards, _reverse(added), _reverse(removed))
        return index

    def find(self, term: str) -> dict[str, float]:
        """Return the weight of a term in each reply that contains it or a similar one."""
        found = dict(self._postings.get(term, {}))
        if len(term) < 3 or term.isdigit():
            return found
        by_ending = (other[::-1] for other in _neighbours(self._backwards, term[::-1]))
        for other in {*_neighbours(self._forwards, term), *by_ending}:
            if similarity := _similarity(term, other, may_be_typo=term not in self._postings):
                for name, weight in self._postings[other].items():
                    found[name] = max(found.get(name, 0), weight * similarity)
        return found


def _subtract(replies: Mapping[str, _Searched], others: Mapping[str, _Searched]) -> list[str]:
    return [name for name, texts in replies.items() if others.get(name) != texts]


def _reverse(terms: Iterable[str]) -> list[str]:
    return [term[::-1] for term in terms]


def _edit_sorted(terms: list[str], added: list[str], removed: list[str]) -> list[str]:
    edited = sorted(terms + added) if added else terms.copy()
    for term in removed:
        del edited[bisect.bisect_left(edited, term)]
    return edited


_indexes: list[_ReplyIndex] = []  # the least recently used one first
_index_lock = threading.Lock()


def _get_index(replies: Mapping[str, _Searched]) -> _ReplyIndex:
    with _index_lock:
        if index := next((one for one in reversed(_indexes) if one.replies == replies), None):
            _indexes.remove(index)
            index.replies = replies  # equal, but identical strings compare faster
        else:
            bases = (_ReplyIndex(), *_indexes)
            index = min(bases, key=lambda one: one.count_differences(replies)).derive(replies)
            # An index of the same replies has their texts from before an edit.
            _indexes[:] = [one for one in _indexes if one.replies.keys() != replies.keys()]
        _indexes.append(index)
        while len(_indexes) > _MIN_INDEXES and (
            len(_indexes) > _MAX_INDEXES or sum(one.size for one in _indexes) > _MAX_POSTINGS
        ):
            del _indexes[0]
        return index


def _neighbours(terms: list[str], term: str) -> Iterator[str]:
    start = term[: min(max((len(term) - 1) // 2, 2), _MIN_STEM)]
    middle = bisect.bisect_left(terms, term)
    nearby = terms[max(middle - _MAX_SIMILAR, 0) : middle + _MAX_SIMILAR]
    return (other for other in nearby if other.startswith(start))


def _similarity(term: str, other: str, *, may_be_typo: bool) -> float:
    shared = sum(
        itertools.takewhile(bool, map(operator.eq, term, other, strict=False))
    )  # the common prefix
    shorter = min(len(term), len(other))
    if shared == len(term):
        return 0.85 if shared >= _MIN_STEM else 0.5
    if shared >= _MIN_STEM and shared >= 0.7 * shorter:  # another ending
        return 0.7
    if shorter >= _MIN_TYPO_CHARS and (other.endswith(term) or term.endswith(other)):  # a compound
        return 0.6
    if not may_be_typo or max(len(term), len(other)) < _MIN_TYPO_CHARS:
        return 0
    typed, right = term[shared:], other[shared:]
    is_typo = right in (typed[1:], typed[1::-1] + typed[2:]) or right[1:] in (typed, typed[1:])
    return 0.7 if is_typo else 0
