"""Random queries find the same conversations as a plain filter over all rows."""

import random

import pytest

from tests.features.search import plain_filter
from tests.features.search.plain_filter import ADDRESS_PARTS, ADDRESSES, DOMAINS, TIMES, WORDS
from tests.features.search.searching import index, index_customers
from tests.web.teams import call, two_teams
from zmqchat.features.search import candidates, matching, messages, scope, sources

pytestmark = pytest.mark.long

QUERIES = 60
# Agents, a lead, an admin, an auditor and a bot.
TEAMS = {"anna": "sales", "sam": "support", "lea": "sales", "root": "", "audrey": "", "faq": ""}
FILTERS = ("team:sales", "team:support", "-team:", "assignee:", "assignee:anna", "-assignee:sam")
FILTERS += ("status:open", "status:done", "status:urgent", "status:snoozed", "label:1")
FILTERS += ("channel:chat", "channel:email")
# The small values make a small store take the paths of a large one, and stop early.
LIMITS = (
    (scope, "FEW_ROWS", (2, 15, 2000)),
    (scope, "FEW_MESSAGES", (5, 50_000)),
    (candidates, "SAMPLE_ROWS", (0, 30, 5000)),
    (candidates, "MAX_SCAN_ROWS", (30, 400_000)),
    (candidates, "BATCH_CANDIDATES", (4, 200)),
    (messages, "MAX_CANDIDATES", (8, 2000)),
    (messages, "MAX_SCANNED", (25, 20_000)),
    (messages, "SCAN_BATCH", (10, 2000)),
    (sources, "BATCH_ROWS", (3, 600)),
    (sources, "MAX_NOTES", (4, 5000)),
)


def choose_query(chance):
    since, until = sorted(chance.sample(TIMES, 2))
    words = (*WORDS, "ann", "berg", "order", *chance.sample(ADDRESS_PARTS, 3))
    return {
        "words": chance.sample(words, chance.choice((0, 1, 1, 2, 2, 3))),
        "address": chance.choice(("", "", "", chance.choice(DOMAINS), chance.choice(ADDRESSES))),
        "filters": chance.sample(FILTERS, chance.choice((0, 0, 1, 2))),
        "since": chance.choice((None, None, since)),
        "until": chance.choice((None, None, until)),
    }


def is_visible(who, conversation):
    is_of_team = conversation.team in (None, TEAMS[who])
    return not TEAMS[who] or is_of_team or conversation.assignee == who


async def follow_cursors(here, who, limit, *, words, address, **rest):
    body = {"q": " ".join([address, *words]), "limit": limit, "rows": 3, **rest}
    found, cursors = set(), [None]
    while True:
        page = await call(here, who, "/api/conversation-search", body | {"before": cursors[-1]})
        names = [match["conversation"] for match in page["matches"]]
        assert len(names) == len(set(names)) <= limit
        assert [row["conversation"] for row in page["rows"]] == names[:3]
        assert page["displayNames"].keys() == set(names[:3])
        assert page["complete"]
        found.update(names)
        if page["next"] is None:
            return found
        assert page["next"] not in cursors
        cursors.append(page["next"])


@pytest.mark.parametrize("seed", [1, 2, 3])
async def test_queries_agree_with_a_plain_filter(tmp_path, db, monkeypatch, seed):
    chance = random.Random(seed)
    shop = [plain_filter.invent(chance, number) for number in range(80)]
    async with two_teams(tmp_path, database=db.url) as here:
        store = here.node.services.store
        await store.write(plain_filter.store_all, shop)
        await index_customers(store)
        with_results = 0
        for number in range(QUERIES):
            if number == len(TEAMS):  # the first queries scan unindexed messages
                await index(store)
            for module, name, values in LIMITS:
                monkeypatch.setattr(module, name, chance.choice(values))
            monkeypatch.setattr(matching, "MAX_CHECKED", 5 if number % 2 else 5000)
            who, query = list(TEAMS)[number % len(TEAMS)], choose_query(chance)
            visible = [one for one in shop if is_visible(who, one)]
            expected = {one.customer for one in visible if one.matches(**query)}
            found = await follow_cursors(here, who, chance.choice((7, 500)), **query)
            assert found == expected, (number, who, query)
            with_results += bool(found)
        assert with_results > QUERIES / 2
