"""Groups texts by the terms that they share."""

from collections import Counter, defaultdict, deque
from collections.abc import Mapping, Sequence
from itertools import chain

from zmqchat.features.proposals.messages import RecentMessage

_MAX_GROUPS_PER_TERM = 30  # keeps the work linear
_MAX_CANDIDATES = 5

Terms = Mapping[RecentMessage, set[str]]


def group_similar(terms: Terms, min_overlap: float) -> list[list[RecentMessage]]:
    """Add each message to the group whose first message is most similar, by Jaccard index."""
    groups: list[list[RecentMessage]] = []
    index: dict[str, deque[int]] = defaultdict(lambda: deque(maxlen=_MAX_GROUPS_PER_TERM))
    for message, own in terms.items():
        hits = Counter(chain.from_iterable(index.get(term, ()) for term in sorted(own)))
        candidates = (number for number, _ in hits.most_common(_MAX_CANDIDATES))
        scored = ((_overlap(own, terms[groups[number][0]]), number) for number in candidates)
        overlap, best = max(scored, default=(0.0, 0))
        if overlap >= min_overlap:
            groups[best].append(message)
        elif own:
            for term in own:
                index[term].append(len(groups))
            groups.append([message])
    return groups


def most_typical(group: Sequence[RecentMessage], terms: Terms) -> RecentMessage:
    """Return the message with the most terms of the majority, and the fewest others."""
    counts = Counter(chain.from_iterable(terms[one] for one in group))
    return max(group, key=lambda one: sum(2 * counts[term] - len(group) for term in terms[one]))


def _overlap(one: set[str], other: set[str]) -> float:
    shared = len(one & other)
    return shared / (len(one) + len(other) - shared)
