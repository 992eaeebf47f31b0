"""The page, its export, its lists and Now agree with an independent count of a month.

``ZMQCHAT_MONTH_SEEDS="2 3"`` plays other months.
"""

import calendar
import csv
import datetime
import io
import os
from collections import Counter, defaultdict

import pytest

from tests.features.statistics.month import count, stories
from tests.features.statistics.month.count import BOT, DAY, HOUR, figures, local, of_kind
from tests.features.statistics.month.shop import open_shop
from zmqchat.protocol.cases import CaseAction

pytestmark = pytest.mark.long

SEEDS = [int(seed) for seed in os.environ.get("ZMQCHAT_MONTH_SEEDS", "1").split()]
# Summer time ends in this month.
START = int(datetime.datetime(2025, 10, 1, 11, tzinfo=count.ZONE).timestamp())
NOTHING = figures([])
GROUPS = {
    "day": lambda fact: [str(local(fact.at).date())],
    "agent": lambda fact: [] if fact.kind == "helped" else [fact.who],
    "team": lambda fact: [fact.case.team],
    "channel": lambda fact: [fact.case.channel],
    "site": lambda fact: ["" if fact.case.channel else "wool"],
    "label": lambda fact: [str(label) for label in fact.labels] or [""],
}
COLUMNS = {
    "conversations": "answered_conversations",
    "answers": "answers",
    "withinTarget": "within_target",
    "missedTarget": "missed_target",
    "unanswered": "closed_without_answer",
    "helped": "solved_by_article",
    "good": "good",
    "bad": "bad",
}


def seconds(text: str) -> int:
    return int(datetime.datetime.fromisoformat(text).timestamp())


def from_json(row):
    return {key: row[key] for key in NOTHING}


def from_csv(row):
    found = {key: int(row[column]) for key, column in COLUMNS.items()}
    if judged := found["withinTarget"] + found["missedTarget"]:
        assert int(row["within_target_percent"]) == 100 * found["withinTarget"] // judged
    wait_s = row["usual_wait_s"]
    return found | {"usualWaitMs": float(wait_s) * 1000 if wait_s else None}


def without_empty(rows):
    return {key: row for key, row in rows.items() if row != NOTHING}


class Report:
    """A period as the page asks for it, and the facts that were counted for it."""

    def __init__(self, shop, first: int, last: int, **filters: str) -> None:
        self.shop = shop
        first_day = local(first).date()
        last_day = local(last).date()
        self.query = f"zone={count.ZONE.key}&from={first_day}&to={last_day}"
        self.query += "".join(f"&{by}={key}" for by, key in filters.items())
        selected = [
            fact
            for case in count.replay(shop.log, shop.clock.now)
            for fact in case.facts
            if all(key in GROUPS[by](fact) for by, key in filters.items())
        ]
        self.asked = [one for one in selected if first_day <= local(one.since).date() <= last_day]
        self.with_bots = [
            fact
            for fact in selected
            if first_day <= local(fact.at).date() <= last_day
            and (fact.kind != "waiting" or fact.waited_ms)
        ]
        self.facts = [fact for fact in self.with_bots if fact.who != BOT]

    async def get(self, path: str, query: str = ""):
        return await self.shop.call(f"/api/numbers/{path}?{self.query}{query}")

    async def listed(self, figure: str):
        page = await self.get("conversations", f"&figure={figure}")
        rows = page["rows"]
        for offset in range(100, page["count"], 100):
            rows += (await self.get("conversations", f"&figure={figure}&offset={offset}"))["rows"]
        assert len(rows) == page["count"]
        return rows

    def grouped(self, by: str):
        groups = defaultdict(list)
        for fact in self.with_bots if by == "agent" else self.facts:
            for key in GROUPS[by](fact):
                groups[key].append(fact)
        return without_empty({key: figures(facts) for key, facts in groups.items()})

    async def check_lists(self) -> None:
        lists = {
            "wait": (("answer", "waiting"), "waitedMs", lambda fact: fact.waited_ms),
            "unanswered": (("unanswered",), "agent", lambda fact: fact.who),
            "helped": (("helped",), "agent", lambda _: None),
            "ratings": (("good", "bad"), "rating", lambda fact: fact.kind),
        }
        for figure, (kinds, field, value_of) in lists.items():
            shown = [(row["conversation"], row[field]) for row in await self.listed(figure)]
            counted = [(fact.case.name, value_of(fact)) for fact in of_kind(self.facts, *kinds)]
            compare(self.shop, figure, shown, counted)
        shown = [(row["conversation"], row["isLate"]) for row in await self.listed("target")]
        judged = [fact for fact in self.facts if fact.kind == "answer" or fact.is_late]
        compare(self.shop, "target", shown, [(fact.case.name, fact.is_late) for fact in judged])
        names = [row["conversation"] for row in await self.listed("conversations")]
        assert sorted(names) == sorted({fact.case.name for fact in of_kind(self.facts, "answer")})

    async def check_page(self) -> None:
        page = await self.get("overview")
        assert from_json(page["total"]) == figures(self.facts)
        for by in GROUPS:
            rows = page["days"] if by == "day" else await self.get("groups", f"&by={by}")
            shown = without_empty({row["key"]: from_json(row) for row in rows})
            assert shown == self.grouped(by), by
        questions = of_kind(self.asked, "answer", "waiting", "unanswered", "helped")
        incoming = {fact.case for fact in questions}
        assert page["total"]["incoming"] == len(incoming) == len(await self.listed("busy"))
        for day in page["days"]:
            cases = {fact.case for fact in questions if str(local(fact.since).date()) == day["key"]}
            assert day["incoming"] == len(cases)
        assert count.busy_hours(self.asked) == {
            (weekday, hour): cell["conversations"]
            for weekday, cells in enumerate(page["busyHours"])
            for hour, cell in enumerate(cells)
            if cell["conversations"]
        }

    async def check_export(self) -> None:
        response = await self.shop.ask(f"/api/numbers?format=csv&{self.query}")
        keys = {one["name"]: str(one["id"]) for one in await self.shop.call("/api/labels")}
        keys |= {"chat": "", "Questions": BOT}
        tables = defaultdict(dict)
        for row in csv.DictReader(io.StringIO(response.body.decode("utf-8-sig"))):
            tables[row["by"]][keys.get(row["name"], row["name"])] = row
        tables["agent"] |= tables["bot"]
        assert [from_csv(row) for row in tables["total"].values()] == [figures(self.facts)]
        for by in GROUPS:
            saved = without_empty({key: from_csv(row) for key, row in tables[by].items()})
            assert saved == self.grouped(by), by
        hours = {key: row["conversations_with_question"] for key, row in tables["hour"].items()}
        assert hours == {
            f"{calendar.day_name[weekday]} {hour:02}:00": str(number)
            for (weekday, hour), number in count.busy_hours(self.asked).items()
        }

    async def check(self) -> None:
        await self.check_lists()
        await self.check_page()
        await self.check_export()


def compare(shop, subject: str, shown: list[tuple], counted: list[tuple]) -> None:
    """Compare rows that begin with a conversation, and tell the story of those that differ."""
    extra = Counter(shown) - Counter(counted)
    missing = Counter(counted) - Counter(shown)
    lines = [f"{subject}: shown {list(extra)}, counted {list(missing)}"]
    for name in {row[0] for row in extra + missing}:
        events = (one for one in shop.log if one.name == name)
        lines += [f"{local(one.at):%a %d %X} {one[1:]}" for one in events]
    assert not extra + missing, "\n".join(lines)


async def check_now(shop) -> None:
    now = shop.clock.now
    queue = [case for case in count.replay(shop.log, now) if case.queue_deadline]
    rows = await shop.call("/api/conversations?list=waiting&limit=200")
    shown = [(row["conversation"], seconds(row["case"]["deadline"])) for row in rows]
    compare(shop, "queue", shown, [(case.name, case.queue_deadline) for case in queue])
    overdue = [case for case in queue if case.queue_deadline < now]
    page = await shop.call("/api/numbers/now")
    assert page["dueSoon"] == sum(now <= case.queue_deadline <= now + HOUR for case in queue)
    assert page["overdueByAssignee"] == Counter(case.assignee for case in overdue)
    for figure, cases in (("waiting", queue), ("overdue", overdue)):
        assert page[figure] == len(cases)
        by_channel = Counter({row["channel"]: row[figure] for row in page["channels"]})
        assert by_channel == Counter(case.channel for case in cases)


async def organise(shop) -> None:
    """Flag, hand over or label each answered conversation, then snooze or close some."""
    actions = [
        ("urgent", {}),
        ("give", {"team": "support"}),
        ("give", {"to": "lea"}),
        ("label", {"path": "/labels", "add": shop.labels}),
    ]
    cases = count.replay(shop.log, shop.clock.now)
    for number, case in enumerate(case for case in cases if of_kind(case.facts, "answer")):
        shop.clock.now += 1
        act, fields = actions[number % len(actions)]
        await shop.act(case.name, "lea", act, **fields)
        if act != "label" and number % 3:
            await shop.act(case.name, "lea", "snooze" if number % 3 == 1 else "done")


@pytest.mark.parametrize("seed", SEEDS)
async def test_all_figures_agree_with_what_people_did(tmp_path, mail_servers, seed):
    async with open_shop(tmp_path, mail_servers, START) as shop:
        async for _ in stories.play(shop, seed, [START + day * DAY for day in range(1, 31)]):
            await check_now(shop)
        end = shop.clock.now
        assert {event.kind for event in shop.log} >= set(map(str, CaseAction))
        month = Report(shop, START, end)
        assert all(figures(month.facts).values())
        await month.check()
        await Report(shop, START + 7 * DAY, START + 13 * DAY).check()
        await Report(shop, START, end, channel="email").check()
        await Report(shop, START, end, team="sales", agent="anna").check()

        async def read_past():
            bots = Report(shop, START, end, agent=BOT)
            return await month.listed("target"), await bots.listed("target")

        shop.clock.now += 3 * DAY
        before = await read_past()
        assert all(before)
        await organise(shop)
        assert await read_past() == before
