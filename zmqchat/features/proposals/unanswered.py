"""Finds frequent questions for which no reply is suggested."""

import asyncio
import contextlib
from collections.abc import Iterator, Sequence

from zmqchat.features.proposals.grouping import group_similar, most_typical
from zmqchat.features.proposals.history import RecentHistory
from zmqchat.features.proposals.messages import FrequentText, RecentMessage
from zmqchat.features.proposals.personal_text import GAP, find_introductions, mask
from zmqchat.features.replies import words
from zmqchat.features.replies.records import Reply
from zmqchat.features.suggestions.model.embedder import Embedder, ModelUnavailable
from zmqchat.features.suggestions.question_text import essence, keywords
from zmqchat.features.suggestions.suggester import Suggester
from zmqchat.features.suggestions.vectors.phrases import SMALL_TALK
from zmqchat.store.cases.thanks import is_question
from zmqchat.store.db.visibility import Viewer
from zmqchat.web.rest.services import Services

MIN_ASKERS = 3
MAX_QUESTIONS = 20
MAX_EMBEDDED = 300  # wordings: the most frequent, then the newest
_MAX_CHECKED = 100
_MIN_OVERLAP = 0.6
_NEW_VISIT_MS = 60 * 60 * 1000

_Group = list[RecentMessage]  # the most typical message is first


async def find(
    services: Services, history: RecentHistory, replies: Sequence[Reply], viewer: Viewer
) -> list[FrequentText]:
    """Return the questions, most frequent first."""
    groups = await asyncio.to_thread(_group_by_words, history)
    embedder, suggester = services.component(Embedder), services.component(Suggester)
    if groups and embedder.is_ready:
        with contextlib.suppress(ModelUnavailable):
            groups = await _merge_by_meaning(embedder, groups, set(history.dismissed))
    found = []
    for one in await asyncio.to_thread(_select_frequent, groups, history):
        if not await suggester.rank([one.source.text], replies, viewer, background=True):
            found.append(one)
        if len(found) == MAX_QUESTIONS:
            break
    return found


def _wording(message: RecentMessage) -> str:
    return mask(essence(message.text)).replace(GAP, "…")


def _terms(text: str) -> set[str]:
    return set(words.split(keywords(text)))


def _questions(history: RecentHistory) -> Iterator[tuple[RecentMessage, set[str]]]:
    """Later messages of a visit must be questions: most of them answer the agent."""
    small_talk = [set(), *map(_terms, SMALL_TALK)]
    written_at: dict[str, int] = {}
    for one in history.recent:
        text = _wording(one)
        names = _terms(" ".join(find_introductions(text)))
        if (terms := _terms(text) - names) in small_talk or (names and len(terms) < 3):
            continue
        if one.at - written_at.get(one.customer, 0) > _NEW_VISIT_MS or is_question(text):
            yield one, terms
        written_at[one.customer] = one.at


def _group_by_words(history: RecentHistory) -> list[_Group]:
    terms = {one: _terms(_wording(one)) for one in history.dismissed} | dict(_questions(history))
    groups = group_similar(terms, _MIN_OVERLAP)
    for group in groups:
        group.insert(0, group.pop(group.index(most_typical(group, terms))))
    return sorted(groups, key=lambda group: (len(group), max(group)), reverse=True)


async def _merge_by_meaning(
    embedder: Embedder, groups: list[_Group], dismissed: set[RecentMessage]
) -> list[_Group]:
    from zmqchat.features.proposals.meanings import group_vectors  # noqa: PLC0415 - an extra

    rare = [group for group in groups[MAX_EMBEDDED:] if not dismissed.isdisjoint(group)]
    groups = groups[:MAX_EMBEDDED] + rare
    texts = await asyncio.to_thread(lambda: [_wording(group[0]) for group in groups])
    vectors = await embedder.embed(texts, background=True)
    small_talk = await embedder.embed(SMALL_TALK, background=True)
    merged = await embedder.run(group_vectors, vectors, list(map(len, groups)), small_talk)
    return [[one for number in numbers for one in groups[number]] for numbers in merged]


def _select_frequent(groups: list[_Group], history: RecentHistory) -> list[FrequentText]:
    found = [
        FrequentText(group[0], _wording(group[0]), count)
        for group in filter(set(history.dismissed).isdisjoint, groups)
        if (count := len(history.one_per_person(group))) >= MIN_ASKERS
    ]
    return sorted(found, key=lambda one: -one.customers)[:_MAX_CHECKED]
