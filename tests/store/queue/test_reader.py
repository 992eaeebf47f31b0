"""The reader leaves out rows in SQL. Its pages must still equal a sort of the complete queue."""

import random

import pytest

from tests.store.stores import opened
from tests.support.waits import StoredWait, store_waits
from zmqchat.config import Auth, Config, TeamConfig
from zmqchat.config.sections.desk import AnswerTargets, DeskConfig, TeamTargets
from zmqchat.config.sections.sites import Site
from zmqchat.config.sections.support import Hours, Support
from zmqchat.config.targets import DeadlineRules
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.queue import reader
from zmqchat.store.queue.order import QueueEntry
from zmqchat.store.queue.reader import QueueContext, QueueFilter, read_queue

MINUTE, DAY = 60_000, 86_400_000
NOW = 1_793_016_000_000  # Monday, 26 October 2026, 12:00 UTC; clocks changed the day before
MESSENGERS = {"whatsapp": Capabilities(window_s=86_400), "telegram": Capabilities()}
NAMES = (
    *("v-{:016x}", "v-{:016x}@east", "east:{}", "zoë{}", "v-{}@east"),
    *("v-email-{:016x}", "v-email-{:016x}@east", "v-whatsapp-{:016x}", "v-telegram-{:016x}@east"),
)
FILTERS = (
    (QueueFilter(), lambda _: True),
    (QueueFilter(channel=""), lambda one: not one.channel),
    (QueueFilter(channel="whatsapp"), lambda one: one.channel == "whatsapp"),
    (QueueFilter(team="sales", assignee=""), lambda one: one.team and not one.assignee),
    (QueueFilter(Viewer("sam", frozenset())), lambda one: not one.team or one.assignee),
)


def make_context(here=(), sales=TeamTargets(), **targets):  # noqa: B008 - it is frozen
    east = Site(name="east", hours=Hours("Asia/Tokyo", "8:00-12:00, 20:00-23:00", sun="9:00-11:00"))
    config = Config(
        nodes=[],
        support=Support(hours=Hours("Europe/Berlin", "9:00-17:00")),
        auth=Auth(sites=[east]),
        desk=DeskConfig(targets=AnswerTargets(**targets)),
        teams=[TeamConfig("sales", "Sales", targets=sales)],
    )
    return QueueContext(DeadlineRules(config), MESSENGERS, frozenset(here), NOW)


def random_wait(rng, number):
    since = NOW - rng.randrange(rng.choice((30, 450))) * 10 * MINUTE
    written_at = rng.choices((since, NOW - MINUTE, NOW - DAY + MINUTE), (8, 1, 1))[0]
    flags = (rng.random() < 0.02, rng.random() < 0.02)
    owners = (rng.choice((None, "sales")), rng.choice((None, None, "sam")))
    return StoredWait(rng.choice(NAMES).format(number), since, written_at, *flags, *owners)


def expected_entry(context, wait):
    name, channel = wait.name, get_customer_channel(wait.name)
    end = wait.written_at + DAY if channel == "whatsapp" else None
    # These snoozes paused no wait, so the target counts from the question that followed.
    start = max(wait.since, wait.written_at) if wait.is_woken else wait.since
    return QueueEntry(
        *(NOW, name, channel, wait.since, context.rules.deadline(name, start, end, team=wait.team)),
        *(name in context.here, wait.is_urgent or wait.is_woken, wait.written_at),
        *(end, end and context.rules.closing_at(name, end), wait.team, wait.assignee),
    )


@pytest.mark.parametrize(
    "seed", [0, *(pytest.param(n, marks=pytest.mark.long) for n in range(1, 8))]
)
async def test_pages_equal_a_complete_sort(db, monkeypatch, seed):
    monkeypatch.setattr(reader, "BATCH_ROWS", 12)
    rng = random.Random(seed)
    waits = [random_wait(rng, number) for number in range(150 if seed else 70)]
    targets = ({}, {"chat_s": 20_000, "email_s": 60}, {"messenger_s": 90_000})[seed % 3]
    sales = (TeamTargets(10, 10, 10), TeamTargets(), TeamTargets(90_000, None, 900))[seed // 3]
    context = make_context([wait.name for wait in waits[:4]], sales, **targets)
    entries = [expected_entry(context, wait) for wait in waits]
    async with opened(db) as store:
        await store.write(store_waits, waits)
        for selection, matches in FILTERS:
            expected = sorted(entry.key for entry in entries if matches(entry))
            assert [one.key for one in await store.read(read_queue, context, selection)] == expected
            for start in range(0, len(expected), 7):
                after = expected[start - 1] if start else None
                page = await store.read(read_queue, context, selection, after=after, limit=7)
                assert [entry.key for entry in page] == expected[start : start + 7]


@pytest.mark.parametrize(
    "name", ["v-email-{:016x}@east", "v-{:016x}", "v-whatsapp-{:016x}", "a_b:{}", "zoe{}"]
)
async def test_a_page_transfers_little_of_a_long_queue(db, monkeypatch, name):
    saturday = NOW - 2 * DAY
    waits = [StoredWait(name.format(n), saturday + n, saturday + n) for n in range(1000)]
    rows, make_entry = [], reader._make_entry
    monkeypatch.setattr(reader, "_make_entry", lambda *args: rows.append(1) or make_entry(*args))
    async with opened(db) as store:
        await store.write(store_waits, waits)
        page = await store.read(read_queue, make_context([waits[-1].name]), limit=3)
    assert [entry.conversation for entry in page] == [waits[n].name for n in (-1, 0, 1)]
    assert len(rows) == reader.BATCH_ROWS + 1


async def test_a_teams_shorter_target_overtakes_a_long_queue_cheaply(db, monkeypatch):
    start, name = NOW - 30 * MINUTE, "v-email-{:016x}"
    waits = [StoredWait(name.format(n), start + n, start + n) for n in range(1000)]
    waits[-1] = waits[-1]._replace(team="sales")
    rows, make_entry = [], reader._make_entry
    monkeypatch.setattr(reader, "_make_entry", lambda *args: rows.append(1) or make_entry(*args))
    async with opened(db) as store:
        await store.write(store_waits, waits)
        page = await store.read(read_queue, make_context(sales=TeamTargets(email_s=900)), limit=2)
    assert [entry.conversation for entry in page] == [waits[n].name for n in (-1, 0)]
    assert page[0].deadline == page[0].since + 15 * MINUTE
    assert len(rows) == reader.BATCH_ROWS + 1


@pytest.mark.parametrize(("waiting", "is_cheap"), [(10, True), (600, False)])
async def test_many_open_pages_are_not_looked_up_for_a_short_queue(db, waiting, is_cheap):
    waits = [StoredWait(f"u{n}", NOW - DAY + n, NOW - DAY + n) for n in range(waiting)]
    here, queries = [f"u{n}" for n in range(1, 2000)], []
    async with opened(db) as store:
        await store.write(store_waits, waits)
        store._database.query_hooks.append(queries.append)
        entries = await store.read(read_queue, make_context(here), QueueFilter(names=here))
    assert [entry.conversation for entry in entries] == here[: waiting - 1]
    assert (sum(len(query.params) for query in queries) < 100) == is_cheap
