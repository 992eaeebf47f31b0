"""The cost of an operation follows its job, not the size of the store."""

import contextlib
import datetime
import json
import re
from unittest import mock

import pytest

from tests.features.statistics.periods import make_period
from tests.support.accounts import cheap_hashes, visitor
from tests.tools.growth import wide
from tests.tools.growth.everyday import as_admin, measure
from tests.tools.growth.history import fill_history
from tests.tools.growth.queries import copy_to_server
from zmqchat.features.replies.queries import MAX_REPLIES
from zmqchat.features.statistics import overview, ratings
from zmqchat.features.statistics.sources import ReportScope
from zmqchat.store.cases.topics import MAX_TOPICS
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.web.assets import static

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
    "features.first_answers.recent_questions.MAX_CONVERSATIONS": 200,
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


@pytest.fixture(autouse=True)
def _cheap_hashes():
    with cheap_hashes():
        yield


async def measure_store(folder, conversations):
    folder.mkdir()
    # Even the small store covers a month's report, and the month that it is compared with.
    fill_history(folder / "chat.db", conversations, per_day=10, recent=60)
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


REPORTS = (
    "/api/numbers?",
    "/api/numbers?format=csv",
    "/api/numbers/overview?",
    "/api/numbers/overview?label=1",
    "/api/numbers/groups?by=agent",
    "/api/numbers/groups?by=label",
    "/api/numbers/conversations?figure=wait",
    "/api/numbers/conversations?figure=unanswered",
    "/api/numbers/conversations?figure=topics",
    "/api/ratings?",
    "/api/ratings?label=1",
)


def fill_regulars(folder, customers, topics):
    folder.mkdir()
    fill_history(folder / "chat.db", 10, recent=0)
    wide.add_regulars(folder / "chat.db", customers, topics)
    wide.add_detours(folder / "chat.db")


async def measure_reports(folder, customers, topics):
    fill_regulars(folder, customers, topics)
    today = datetime.datetime.now(datetime.UTC).date()
    days = f"from={today - datetime.timedelta(30)}&to={today}"
    async with as_admin(folder) as day:
        assert (await day.shop.call(f"/api/ratings?{days}"))["good"] == customers * topics
        return {path: (await day.count_request(f"{path}&{days}"))[0] for path in REPORTS}


async def test_statistics_cost_the_same_if_one_customer_has_all_topics(tmp_path):
    spread = await measure_reports(tmp_path / "spread", customers=50, topics=10)
    single = await measure_reports(tmp_path / "single", customers=1, topics=500)
    faults = [
        describe(path, spread[path], single[path])
        for path in REPORTS
        if single[path].steps.total() > 1.5 * spread[path].steps.total()
        or single[path].calls > 1.5 * spread[path].calls
    ]
    assert not faults, "\n".join(faults)


def read_bot_row(url):
    """Return the bot's topics by outcome, and the number of statements."""
    database = dialect_from_url(url).database(for_writing=False)
    with (
        contextlib.closing(database),
        mock.patch.object(database, "execute_sql", wraps=database.execute_sql) as execute,
    ):
        rows = overview.read_groups(database, make_last_month(), "agent")
    (row,) = [row for row in rows if row.is_bot]
    return (row.bot_unconfirmed, row.bot_handed_over), execute.call_count


def fill_bot_topics(folder, customers, topics):
    fill_regulars(folder, customers, topics)
    wide.add_bot(folder / "chat.db")
    return folder / "chat.db"


@pytest.mark.parametrize(("customers", "topics"), [(1, 600), (10, 60)])
def test_a_bots_topics_in_long_conversations_need_no_statements_of_their_own(
    server, tmp_path, customers, topics
):
    url, reads = server.fresh(), []
    for name, shape in (("short", (100, 6)), ("long", (customers, topics))):
        path = fill_bot_topics(tmp_path / name, *shape)
        copy_to_server(path, url, "topic", "topic_label", "ended_wait", "wait_mark")
        before = count_handler_reads(server)
        for figures, statements in (read_bot_row(url), read_bot_row(f"sqlite:///{path}")):
            assert figures == (400, 200)
            assert statements <= 100
        reads.append(count_handler_reads(server) - before)
    assert reads[1] <= 1.5 * reads[0]


def make_last_month():
    now = datetime.datetime.now(datetime.UTC)
    days = str(now.date() - datetime.timedelta(30)), str(now.date())
    return make_period(*days, "UTC", int(now.timestamp() * 1000))


def count_handler_reads(server):
    return sum(int(rows) for _, rows in server.run("SHOW GLOBAL STATUS LIKE 'Handler_read%'"))


def count_rows_read(server, url, folder, customers, topics):
    """Return how many rows the server reads for each report that is filtered by a label."""
    fill_regulars(folder, customers, topics)
    copy_to_server(folder / "chat.db", url, "topic", "topic_label", "ended_wait", "wait_mark")
    period = make_last_month()
    period.scope = ReportScope(label=1)
    database = dialect_from_url(url).database(for_writing=False)
    with contextlib.closing(database):
        before = count_handler_reads(server)
        assert overview.read(database, period)
        between = count_handler_reads(server)
        assert ratings.read(database, period.days, period.scope, 0, 10).good
        return between - before, count_handler_reads(server) - between


def test_a_server_reads_no_more_if_one_customer_has_all_topics(server, tmp_path):
    """Unlike SQLite, MariaDB seeks only by equality in a subquery."""
    url = server.fresh()
    spread = count_rows_read(server, url, tmp_path / "spread", customers=30, topics=10)
    single = count_rows_read(server, url, tmp_path / "single", customers=1, topics=300)
    assert all(one <= 1.5 * many for one, many in zip(single, spread, strict=True)), (
        single,
        spread,
    )


async def test_a_list_of_topics_costs_no_calls_for_those_it_leaves_out(tmp_path):
    async def count_calls(folder, topics):
        fill_regulars(folder, 1, topics)
        async with as_admin(folder) as day:
            await day.shop.ask("/api/conversations/shop:0/topics")
            work, response = await day.count_request("/api/conversations/shop:0/topics")
        listed = json.loads(response)["data"]
        assert [(len(one["labels"]), one["rating"]) for one in listed] == [(1, "good")] * MAX_TOPICS
        return work.calls

    all_listed = await count_calls(tmp_path / "few", MAX_TOPICS)
    assert await count_calls(tmp_path / "many", 5 * MAX_TOPICS) <= 1.5 * all_listed


async def test_the_search_after_an_edit_does_not_index_the_library_again(tmp_path, monkeypatch):
    """Timers add calls while a busy machine delays a request, so the cheapest of three counts."""
    monkeypatch.setattr(static, "monotonic", lambda: 0)  # or pages are checked for changes
    fill_history(tmp_path / "chat.db", 10, recent=0)
    search = "/help/shop/en?q=order+giraffe"
    async with as_admin(tmp_path) as day:
        await day.upload("/api/replies/import", wide.write_articles(MAX_REPLIES))
        await day.shop.ask(search)
        usual, page = await day.count_request(search)
        assert b"giraffe to order" not in page
        after_edits = []
        for text in (f"A giraffe to order {when}" for when in ("now", "soon", "later")):
            edit = {"name": "reply7", "insteadOf": "reply7", "texts": {"en": text}}
            await day.shop.call("/api/replies", edit)
            work, page = await day.count_request(search)
            assert text.encode() in page
            after_edits.append(work.calls)
    assert min(after_edits) <= 3 * usual.calls


async def test_an_erasure_leaves_the_audit_log_of_others_in_the_database(tmp_path):
    fill_history(tmp_path / "chat.db", 10, recent=0)
    entries = 150_000

    async def erase(day):
        path = f"/api/customers/{(await visitor(day.shop.url)).user}/erasure"
        work, response = await day.count_request(path, {"confirm": "erase"})
        assert json.loads(response)["data"]["done"]
        return work

    async with as_admin(tmp_path) as day:
        await erase(day)  # the first one prepares statements
        short = await erase(day)
        wide.add_audit_entries(tmp_path / "chat.db", entries)
        long = await erase(day)
    assert long.calls < short.calls + entries / 20


def list_bulk_actions(customers):
    """Return the statements allowed per conversation, the path and the body of each action."""
    share_out = "/api/workload/share-out"
    waiting = {"assignee": "ben", "to": ["anna"]}
    handover = {"assignee": "anna", "to": ["ben"], "scope": "open"}
    messages = [{"conversation": name, "msg": "Fixed."} for name in customers]
    preview = {"clientId": "fixed", "conversations": customers}
    return {
        "preview of a notice": (2, "/api/notices/preview", preview),
        "notice": (15, "/api/notices", {"clientId": "fixed", "messages": messages}),
        "preview of sharing out": (0.5, share_out, waiting | {"dryRun": True}),
        "sharing out": (13, share_out, waiting),
        "preview of a handover": (0.5, share_out, handover | {"dryRun": True}),
        "handover": (16, share_out, handover),
    }


async def measure_bulk_actions(folder, count):
    folder.mkdir()
    fill_history(folder / "chat.db", 2 * count, recent=2 * count)
    customers = wide.assign_waiting(folder / "chat.db", "ben")
    assert len(customers) == count
    costs = {}
    async with as_admin(folder) as day:
        for name, (_, path, body) in list_bulk_actions(customers).items():
            work, response = await day.count_request(path, body)
            assert count_handled(json.loads(response)["data"]) >= count, name
            costs[name] = work.queries
    return costs


def count_handled(result):
    if "shares" in result:
        return sum(result["shares"].values())
    return sum(not one.get("skipped") for one in result)


async def test_bulk_actions_run_few_statements_per_selected_conversation(tmp_path):
    few = await measure_bulk_actions(tmp_path / "few", 10)
    many = await measure_bulk_actions(tmp_path / "many", 110)
    limits = {name: limit for name, (limit, *_) in list_bulk_actions([]).items()}
    each = {name: (many[name] - few[name]) / 100 for name in limits}
    assert all(each[name] <= limit for name, limit in limits.items()), each
