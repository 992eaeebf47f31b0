"""Finds the answers that agents often write. It needs no model."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain

from zmqchat.features.proposals import common_text
from zmqchat.features.proposals.common_text import MIN_CUSTOMERS
from zmqchat.features.proposals.grouping import Terms, group_similar, most_typical
from zmqchat.features.proposals.history import RecentHistory
from zmqchat.features.proposals.messages import MAX_TEXT_CHARS, FrequentText, RecentMessage
from zmqchat.features.proposals.personal_text import GAP, find_identifiers, find_masked_names
from zmqchat.features.replies import words
from zmqchat.features.replies.records import Reply
from zmqchat.features.suggestions.reply_text import ReplyMatcher

MAX_PROPOSALS = 50
MAX_GUESTS = 15  # an identifier that more customers were sent is the shop's own
_MAX_COMPARED = 40  # answers of a group
_MAX_GROUPS = 300
_MIN_WORDS = 6
_MIN_OVERLAP = 0.5
_MIN_VARIANT_SHARE = 0.4
_BOILERPLATE_SHARE = 0.2
_MIN_OWN_TERMS = 8


def find(history: RecentHistory, replies: Sequence[Reply]) -> list[FrequentText]:
    """Return the proposals, most frequent first. Blocking."""
    terms = {
        one: common_text.outline(common_text.split(one))
        for one in history.recent + history.dismissed
        if len(one.text) < MAX_TEXT_CHARS
    }
    groups = group_similar(dict(_distinctive(terms)), _MIN_OVERLAP)
    names, found, members = _known_names(history), {}, {}
    for group in sorted(groups, key=len, reverse=True)[:_MAX_GROUPS]:
        if proposal := _propose(history.one_per_person(group), terms, history, names):
            found[proposal.source], members[proposal.source] = proposal, group
    if not found:
        return []
    saved, dismissed, proposals = ReplyMatcher(replies), set(history.dismissed), []
    for sources in _join_variants(found.values()):
        best, group = found[sources[0]], [one for source in sources for one in members[source]]
        if dismissed.isdisjoint(group) and not saved.find(best.text):
            proposals.append(best._replace(customers=len(history.one_per_person(group))))
    return sorted(proposals, key=lambda one: -one.customers)[:MAX_PROPOSALS]


def _known_names(history: RecentHistory) -> set[str]:
    """Return the capitalised words of names and addresses, unless they are ordinary words too."""
    texts = {one.text for one in history.recent}
    names = set(" ".join(history.names.values()).split()).union(*map(find_masked_names, texts))
    counts = Counter(chain.from_iterable(map(str.split, texts)))
    return {
        name
        for name in names
        if name[0].isupper() and name[1:] and counts[name.lower()] <= counts[name]
    }


def _join_variants(proposals: Iterable[FrequentText]) -> list[list[RecentMessage]]:
    """Different greetings can split one answer into several groups."""
    joined: dict[frozenset[str], list[RecentMessage]] = {}
    for one in proposals:
        own = frozenset(words.split(one.text))
        first = next((other for other in joined if _is_variant(own, other)), own)
        joined.setdefault(first, []).append(one.source)
    return list(joined.values())


def _is_variant(one: frozenset[str], other: frozenset[str]) -> bool:
    shorter, longer = sorted((len(one), len(other)))
    missing = min(shorter // _MIN_WORDS, 2)
    return len(one & other) >= max(shorter - missing, _MIN_VARIANT_SHARE * longer)


def _distinctive(terms: Terms) -> Iterator[tuple[RecentMessage, set[str]]]:
    """Leave out rare terms, and the greetings and signatures that surround many answers."""
    counts = Counter(chain.from_iterable(terms.values()))
    frequent = {term for term, count in counts.items() if count >= MIN_CUSTOMERS}
    boilerplate = {term for term in frequent if counts[term] > _BOILERPLATE_SHARE * len(terms)}
    # Short answers come first, since they have the fewest additions.
    for message in sorted(terms, key=lambda one: len(terms[one])):
        shared = terms[message] & frequent
        if 2 * len(shared) >= len(terms[message]):
            own = shared - boilerplate
            yield message, own if len(own) >= _MIN_OWN_TERMS else shared


def _propose(
    group: list[RecentMessage], terms: Terms, history: RecentHistory, names: set[str]
) -> FrequentText | None:
    compared = _without_repeated_identifiers(sorted(group)[-_MAX_COMPARED:])
    if len(compared) < MIN_CUSTOMERS:
        return None
    typical = most_typical(compared, terms)
    text = common_text.extract(typical, compared, history, names)
    is_useful = len(words.split(text)) >= max(_MIN_WORDS, 2 * text.count(GAP))
    return FrequentText(typical, text, len(group)) if is_useful else None


def _without_repeated_identifiers(group: list[RecentMessage]) -> list[RecentMessage]:
    """Guests who were sent the same order number are probably one person."""
    recipients: dict[str, list[RecentMessage]] = {}
    for one in group:
        for identifier in set(find_identifiers(one.text)):
            recipients.setdefault(identifier, []).append(one)
    repeats = {one for same in recipients.values() if len(same) <= MAX_GUESTS for one in same[1:]}
    return [one for one in group if one not in repeats]
