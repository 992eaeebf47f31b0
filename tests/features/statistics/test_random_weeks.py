"""The page's routes, `/api/numbers` and the file agree with a naive count of random weeks.

``ZMQCHAT_WEEK_SEEDS="$(seq 50)"`` plays other weeks.
"""

import csv
import dataclasses
import datetime
import io
import os
import random
from collections import Counter, defaultdict

import pytest

from tests.features.statistics.month.count import BOT, DAY, HOUR, ZONE, local
from tests.features.statistics.month.shop import Clock, MonthShop
from tests.features.statistics.naive import Books, Chat, Rules, figures, of_kind, without_bots
from tests.support.accounts import bearer
from tests.web.teams import configure, two_teams
from tests.web.world import signed
from zmqchat.protocol.tokens import Purpose
from zmqchat.store.cases import topics

SEEDS = [int(seed) for seed in os.environ.get("ZMQCHAT_WEEK_SEEDS", "1 2").split()]
# A Wednesday. Summer time ends on the next Sunday.
START = int(datetime.datetime(2025, 10, 22, 9, tzinfo=ZONE).timestamp())
DAYS = 7
STEPS_PER_DAY = 24
AGENTS = ("anna", "sam")
TEAMS = ("sales", "support")
NOTHING = figures([])
GROUPS = {
    "day": lambda fact: str(local(fact.at).date()),
    "agent": lambda fact: fact.who,
    "team": lambda fact: fact.chat.team,
    "site": lambda _: "wool",
    "channel": lambda _: "",
    "label": lambda _: "",
}
API_NAMES = {
    "usualWaitMs": "medianMs",
    "withinTarget": "prompt",
    "missedTarget": "late",
}
COLUMNS = {
    "conversations": "answered_conversations",
    "answers": "answers",
    "withinTarget": "within_target",
    "missedTarget": "missed_target",
    "unanswered": "closed_without_answer",
    "topicsClosed": "topics_closed",
    "good": "good",
    "bad": "bad",
}
DURATION_COLUMNS = {"usualWaitMs": "usual_wait_s", "usualTimeToDoneMs": "usual_time_to_done_s"}


class Week:
    """Does random things in the shop, and records them in the books."""

    def __init__(self, here, clock: Clock, seed: int) -> None:
        self.here = here
        self.shop = MonthShop(here, clock, None, ())
        self.rng = random.Random(seed)
        self.books = Books(clock.now, Rules())

    async def prepare(self) -> None:
        for name, role in (("anna", "agent"), ("root", "admin")):  # their cookies would expire
            token = signed(self.here.tokens, Purpose.BEARER, sub=name, role=role, pv=1)
            self.here.everybody[name] = bearer(name, token)
        self.shop.person = self.here["root"]
        await configure(self.here, "routing/-", visibility="all")
        await configure(self.here, "site/wool", origins=["https://wool.example"])
        await self._set_hours(self.books.rules)
        await self._set_team_targets("sales", chat_s=30, email_s=HOUR)

    async def play_day(self, day: int) -> None:
        """Steps come in bursts, so that answers fall on both sides of a target of minutes."""
        await self._pass_time(START + day * DAY - self.rng.randrange(2 * HOUR))
        change_at = self.rng.randrange(STEPS_PER_DAY)
        for step in range(STEPS_PER_DAY):
            longest_s = self.rng.choice((20, 60, 60, 200, 200, 4 * HOUR))
            await self._pass_time(self.books.now + self.rng.randint(1, longest_s))
            await (self._change_settings() if step == change_at else self._act())
        await self._pass_time(self.books.now + 1)

    async def _pass_time(self, until: int) -> None:
        snoozed = [one for one in self.books.chats if one.snoozed_at]
        for chat in sorted(snoozed, key=lambda one: one.snoozed_until):
            if chat.snoozed_until <= until:
                self.shop.clock.now = self.books.now = chat.snoozed_until
                await self.shop.end_snooze(chat.name)
                self.books.wake(chat)
        self.shop.clock.now = self.books.now = max(until, self.books.now + 1)

    async def _act(self) -> None:
        chats = [chat for chat in self.books.chats if not chat.is_junk]
        if len(chats) < 3 or self.rng.random() < 0.15:
            await self._begin()
            return
        # Mostly the newest chat; the others become overdue.
        chat = self.rng.choice(chats if self.rng.random() < 0.6 else chats[-1:])
        action = self.rng.choice(self._possible_actions(chat))
        is_overdue = chat.wait in self.books.facts() and chat.wait.is_late
        keeps_share = is_overdue and action not in (self._mark_as_junk, self._hand_over)
        before = keeps_share and await self._read_share()
        await action(chat)
        await self.shop.node.jobs.run("snoozed cases")  # also records what was written in a snooze
        if keeps_share:
            assert await self._read_share() == before, action.__name__
        # Who is assigned is not the subject here.
        row = await self.shop.store.read(topics.find_conversation, chat.name)
        chat.assignee = row.assignee or ""

    def _possible_actions(self, chat: Chat):
        if chat.topic_since is None:
            is_new = chat.answered_by and chat.facts[-1].kind == "topic"
            return [self._ask, *([self._thank, self._rate] if is_new else [])]
        actions = [self._ask, self._close, self._close]
        if chat.wait:
            actions += [self._answer] * 4
        if chat.wait and not chat.snoozed_at:
            actions += [self._hand_over] * 2
        if not chat.snoozed_at:
            actions += [self._snooze] * (2 if chat.wait else 1)
        if not chat.snoozed_at and not chat.assignee:
            actions += [self._let_bot_answer, self._mark_as_junk]
        return actions

    async def _read_share(self) -> tuple[int, int]:
        total = (await self.shop.call(self.path("/overview")))["total"]
        return total["withinTarget"], total["missedTarget"]

    def path(self, route: str, first: int = START, last: int = 0, **query: str) -> str:
        query |= {"from": local(first).date(), "to": local(last or self.books.now).date()}
        pairs = "".join(f"&{key}={value}" for key, value in query.items())
        return f"/api/numbers{route}?zone={ZONE.key}{pairs}"

    def tell(self, names: set[str]) -> str:
        """Return what happened in these conversations, and how the rules changed."""
        events = (one for one in self.shop.log if one.name in names or one.kind == "rules")
        return "\n".join(f"{local(one.at):%a %X} {one[1:]}" for one in events)

    # Customers.

    async def _begin(self) -> None:
        team = self.rng.choice(TEAMS)
        chat = Chat(await self.shop.chat("Eva Berg", "Where is my parcel?", team), team)
        self.books.chats.append(chat)
        self.books.ask(chat)

    async def _ask(self, chat: Chat) -> None:
        await self.shop.say(chat.name, "And the needles?", route={"team": chat.team})
        self.books.ask(chat)

    async def _thank(self, chat: Chat) -> None:
        await self.shop.say(chat.name, "Thanks!", "thank")

    async def _rate(self, chat: Chat) -> None:
        rating = self.rng.choice(("good", "bad"))
        await self.shop.rate(chat.name, rating)
        self.books.rate(chat, rating)

    # The team.

    async def _answer(self, chat: Chat) -> None:
        who = self.rng.choice(AGENTS)
        await self.shop.answer(chat.name, who)
        self.books.answer(chat, who)

    async def _let_bot_answer(self, chat: Chat) -> None:
        await self.shop.answer(chat.name, BOT)
        self.books.answer(chat, BOT)
        if self.rng.random() < 0.5 and not chat.is_for_person:
            await self._close(chat, BOT)

    async def _close(self, chat: Chat, who: str = "") -> None:
        who = who or self.rng.choice(AGENTS)
        is_waived = who != BOT and self.rng.random() < 0.3
        options = {"noAnswerNeeded": True} if is_waived else {}
        await self.shop.act(chat.name, who, "done", **options)
        self.books.close(chat, who, needs_no_answer=is_waived)

    async def _snooze(self, chat: Chat) -> None:
        until = self.books.now + self.rng.randint(600, DAY)
        await self.shop.act(chat.name, "anna", "snooze", until=local(until).isoformat())
        self.books.snooze(chat, until)

    async def _hand_over(self, chat: Chat) -> None:
        (chat.team,) = set(TEAMS) - {chat.team}
        await self.shop.act(chat.name, "anna", "give", team=chat.team)
        chat.is_for_person = True

    async def _mark_as_junk(self, chat: Chat) -> None:
        act, path = self.rng.choice((("block", "/case"), ("spam", "/spam")))
        await self.shop.act(chat.name, "anna", act, path)
        self.books.mark_as_junk(chat, since=chat.topic_since if act == "spam" else 0)

    # The owner.

    async def _change_settings(self) -> None:
        before = await self._read_past()
        rules, choice = self.books.rules, self.rng.choice
        if (draw := self.rng.random()) < 0.35:
            own = {"chat_s": choice((None, 20, 600)), "email_s": choice((None, HOUR, 30 * HOUR))}
            await self._set_team_targets(choice(TEAMS), **own)
        elif draw < 0.65:
            targets = {"chat_s": choice((30, 120, 900)), "email_s": choice((1, 8, 20)) * HOUR}
            changes = {f"targets.{key}": value for key, value in targets.items()}
            await configure(self.here, "desk/-", **changes)
            self.books.rules = dataclasses.replace(rules, **targets)
        else:
            day_off = str(local(self.books.now + choice((-DAY, 0, DAY))).date())
            hours = {"opens": choice((7, 9, 11)), "closes": choice((13, 17, 22))}
            days_off = choice(((), (day_off,)))
            await self._set_hours(dataclasses.replace(rules, **hours, days_off=days_off))
        self.shop.record("", "rules", value=self.books.rules)
        assert await self._read_past() == before

    async def _set_team_targets(self, team: str, **targets: int | None) -> None:
        changes = {f"targets.{key}": value for key, value in targets.items()}
        await configure(self.here, f"team/{team}", **changes)
        rules = self.books.rules
        self.books.rules = dataclasses.replace(rules, by_team=rules.by_team | {team: targets})

    async def _set_hours(self, rules: Rules) -> None:
        changes = {
            "hours.time_zone": ZONE.key,
            "hours.weekdays": f"{rules.opens}:00-{rules.closes}:00",
            "hours.closed": list(rules.days_off),
        }
        await configure(self.here, "support/-", **changes)
        self.books.rules = rules

    async def _read_past(self):
        days = {"first": START - 2 * DAY, "last": self.books.now - DAY}
        overview = await self.shop.call(self.path("/overview", **days))
        agents = await self.shop.call(self.path("/groups", **days, by="agent"))
        return overview["total"], overview["days"], agents


def from_page(row):
    return {key: row[key] for key in NOTHING}


def from_api(row):
    """Only the whole report has `unanswered`, so it is 0 here."""
    return {key: (row | {"unanswered": 0})[API_NAMES.get(key, key)] for key in NOTHING}


def from_csv(row):
    found = {key: int(row[column]) for key, column in COLUMNS.items()}
    judged = found["withinTarget"] + found["missedTarget"]
    percent = str(100 * found["withinTarget"] // judged) if judged else ""
    assert row["within_target_percent"] == percent
    for key, column in DURATION_COLUMNS.items():
        found[key] = float(row[column]) * 1000 if row[column] else None
    return found


def without_empty(rows):
    return {key: row for key, row in rows.items() if row != NOTHING}


class Report:
    """Some days with some filters, and what the books have for them."""

    def __init__(self, week: Week, first: int, last: int, **filters: str) -> None:
        self._week = week
        self._query = {"first": first, "last": last, **filters}
        self._is_inside = lambda at: local(first).date() <= local(at).date() <= local(last).date()
        self._selected = [
            fact
            for fact in week.books.facts()
            if all(GROUPS[by](fact) == key for by, key in filters.items())
        ]
        self._with_bots = [fact for fact in self._selected if self._is_inside(fact.at)]
        self.facts = without_bots(self._with_bots)

    async def _get(self, route: str, **query: str):
        return await self._week.shop.call(self._week.path(route, **self._query, **query))

    def _grouped(self, by: str):
        groups = defaultdict(list)
        for fact in self._with_bots if by == "agent" else self.facts:
            groups[GROUPS[by](fact)].append(fact)
        return without_empty({key: figures(facts) for key, facts in groups.items()})

    async def check_page(self) -> None:
        page = await self._get("/overview")
        assert from_page(page["total"]) == figures(self.facts)
        waits = of_kind(self._selected, "waiting", "answer", "unanswered")
        incoming = {wait.chat for wait in waits if self._is_inside(wait.since)}
        assert page["total"]["incoming"] == len(incoming)
        for by in GROUPS:
            rows = page["days"] if by == "day" else await self._get("/groups", by=by)
            assert without_empty({row["key"]: from_page(row) for row in rows}) == self._grouped(by)

    async def check_lists(self) -> None:
        timed = [fact for fact in self.facts if fact.is_in_usual_wait]
        judged = [fact for fact in self.facts if fact.has_verdict]
        closed = of_kind(self.facts, "topic")
        for figure, field, counted in (
            ("topics", "agent", [(fact.chat.name, fact.who) for fact in closed]),
            ("time_to_done", "waitedMs", [(fact.chat.name, fact.duration_ms) for fact in closed]),
            ("wait", "waitedMs", [(fact.chat.name, fact.duration_ms) for fact in timed]),
            ("target", "isLate", [(fact.chat.name, fact.is_late) for fact in judged]),
        ):
            rows = (await self._get("/conversations", figure=figure))["rows"]
            shown = [(row["conversation"], row[field]) for row in rows]
            extra, missing = Counter(shown) - Counter(counted), Counter(counted) - Counter(shown)
            story = self._week.tell({name for name, _ in extra + missing})
            assert not extra + missing, f"{figure}: shown {extra}, counted {missing}\n{story}"

    async def check_api(self) -> None:
        report = await self._get("")
        assert from_api(report["total"]) | {"unanswered": report["unanswered"]} == figures(
            self.facts
        )
        for by in ("day", "agent", "team", "site", "label"):
            counted = {key: row | {"unanswered": 0} for key, row in self._grouped(by).items()}
            returned = {row["name"]: from_api(row) for row in report[f"{by}s"]}
            assert without_empty(returned) == without_empty(counted), by

    async def check_file(self) -> None:
        response = await self._week.shop.ask(self._week.path("", **self._query, format="csv"))
        keys = {"chat": "", "Questions": BOT}
        tables = defaultdict(dict)
        for row in csv.DictReader(io.StringIO(response.body.decode("utf-8-sig"))):
            tables[row["by"]][keys.get(row["name"], row["name"])] = row
        tables["agent"] |= tables["bot"]
        assert [from_csv(row) for row in tables["total"].values()] == [figures(self.facts)]
        for by in GROUPS:
            saved = {key: from_csv(row) for key, row in tables[by].items()}
            assert without_empty(saved) == self._grouped(by), by

    async def check(self) -> None:
        await self.check_lists()
        await self.check_page()
        await self.check_api()
        await self.check_file()


@pytest.mark.parametrize("seed", SEEDS)
async def test_figures_agree_with_a_naive_count(tmp_path, seed):
    clock = Clock(START - DAY)
    with clock.patch():
        async with two_teams(tmp_path) as here:
            week = Week(here, clock, seed)
            await week.prepare()
            for day in range(DAYS):
                await week.play_day(day)
                await Report(week, START, clock.now).check_lists()
            await Report(week, START, clock.now).check()
            await Report(week, START + DAY, START + 4 * DAY).check()
            await Report(week, START, clock.now, team="sales", agent="anna").check()
