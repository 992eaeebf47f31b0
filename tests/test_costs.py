"""The cost of an operation follows its job, not the size of the store."""

import re

import pytest

from tests.support.accounts import cheap_hashes
from tests.tools.growth.everyday import measure
from tests.tools.growth.history import fill_history

pytestmark = pytest.mark.long

SMALL = 1000
LARGE = 5000
# A scan takes at least three steps per row, so this notices one over a third of the added rows.
SPARE_STEPS = LARGE - SMALL
SPARE_QUERIES = 30  # for jobs that happen to run at the same time
# Work grows up to these limits, so they are lowered until the small store reaches them too.
LIMITS = {
    "chat.sessions.event_filter.MAX_KNOWN_OWNERS": 100,
    "features.email.answers.sent_mails.MAX_RECENT": 200,
    "features.proposals.messages.MAX_SCANNED": 200,
    "features.search.scope.FEW_ROWS": 50,
    "features.search.candidates.SAMPLE_ROWS": 500,
    "features.search.customers.MAX_FIRST_MATCHES": 300,
    "features.search.customers.MAX_RECENT": 100,
    "features.search.customers.MAX_SUBJECTS": 200,
    "store.cases.topics.RARE_LABEL_USES": 50,
    "web.api.original_api.USERS_MAX": 100,
}
# Patterns for the operations that may grow, with the reasons.
EXCEPTIONS = {
    r"GET /api/export\?": "its job is the whole store",
    r"export a chat": "is rare, and an index of authors would slow down every message",
    r"erase a ": "is rare, and looks for the person in other people's texts",
    r"GET /api/search\?q=warehouse": "sorts all notes with the word: 0.2 s after three years",
    r"GET /api/numbers/now\?": "takes 50 ms after three years",
}


def has_grown(small, large):
    if large.queries > small.queries + SPARE_QUERIES:
        return True
    return large.steps.total() > small.steps.total() + SPARE_STEPS


def describe(name, small, large):
    sql = max(large.steps, key=lambda one: large.steps[one] - small.steps[one], default="")
    return (
        f"{name}: {small.steps.total()} -> {large.steps.total()} steps,"
        f" {small.queries} -> {large.queries} queries, such as{sql[sql.find(' FROM ') :][:600]}"
    )


async def measure_store(folder, conversations):
    folder.mkdir()
    # Even the small store covers a month's report, and the month that it is compared with.
    fill_history(folder / "chat.db", conversations, per_day=10, recent=60)
    with cheap_hashes():
        return await measure(folder)


async def test_everyday_work_does_not_grow_with_the_store(tmp_path, monkeypatch):
    for name, value in LIMITS.items():
        monkeypatch.setattr(f"zmqchat.{name}", value)
    small = await measure_store(tmp_path / "small", SMALL)
    large = await measure_store(tmp_path / "large", LARGE)
    grown = [name for name in large if has_grown(small[name], large[name])]
    faults = [name for name in grown if not re.match("|".join(EXCEPTIONS), name)]
    assert not faults, "\n".join(describe(name, small[name], large[name]) for name in faults)
    # This also shows that the meter notices growth.
    unused = [one for one in EXCEPTIONS if not any(re.match(one, name) for name in grown)]
    assert not unused, "these no longer grow, so remove them from EXCEPTIONS"
