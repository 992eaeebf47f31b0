"""What customers and agents do in a month. A story yields the time of its next step."""

import heapq
import itertools
import random

from tests.features.statistics.month.count import BOT, DAY, HOUR, TARGETS, add_open, local
from tests.features.statistics.month.shop import ARTICLE_QUESTION, MonthShop

AGENTS = ("anna", "sam")
TEAMS = ("sales", "support")
ANY = ("", "email", "telegram")  # "" is the chat
FIRST_NAMES = ("Eva", "Ida", "Jon", "Kim", "Leo", "Mia", "Noa", "Ola", "Pia", "Rui", "Tom", "Zoe")
LAST_NAMES = ("Berg", "Chen", "Diaz", "Holm", "Khan", "Lang", "Mori", "Novak", "Rossi", "Weiss")
QUESTIONS = ("Where is my parcel?", "Is the blue wool in stock?", "I was charged twice.")
STORIES = []


def story(*channels: str):
    def register(method):
        STORIES.extend((method, channel) for channel in channels)
        return method

    return register


class Customer:
    """One customer, and the agent who attends to her."""

    def __init__(self, shop: MonthShop, rng: random.Random, person: str, channel: str) -> None:
        self.shop = shop
        self.rng = rng
        self.person = person
        self.channel = channel
        self.agent, self.colleague = rng.sample(AGENTS, 2)
        self.name = ""

    def later(self) -> int:
        """A time at work, within the channel's target or beyond it."""
        share = self.rng.choice((0.1, 0.4, 0.9, 3)) * self.rng.uniform(0.4, 1)
        return add_open(self.shop.clock.now, int(TARGETS[self.channel] * share))

    def soon(self) -> int:
        return self.shop.clock.now + self.rng.randint(2, 30)

    async def ask(self, text: str = "", unread_s: int = 0) -> None:
        text = text or self.rng.choice(QUESTIONS)
        if self.channel == "email":
            self.name = await self.shop.mail(self.person, text, unread_s)
        elif self.channel:
            self.name = await self.shop.message(self.channel, text)
        else:
            self.name = await self.shop.chat(self.person, text, self.rng.choice(TEAMS))

    async def act(self, act: str, path: str = "/case", **fields) -> None:
        await self.shop.act(self.name, self.agent, act, path, **fields)

    async def answer(self, who: str = "") -> None:
        await self.shop.answer(self.name, who or self.agent)

    async def snooze(self) -> int:
        until = self.shop.clock.now + self.rng.randint(HOUR, 2 * DAY)
        await self.act("snooze", until=local(until).isoformat())
        return until

    async def play(self, method):
        """A story that leaves ``name`` set ends with an answer, Done, and often a rating."""
        async for at in method(self):
            yield at
        if not self.name:
            return
        await self.answer()
        yield self.soon()
        await self.act("label", "/labels", add=[self.rng.choice(self.shop.labels)])
        await self.act("done")
        for _ in range(self.rng.choice((0, 1, 1, 2))):
            yield self.shop.clock.now + self.rng.randint(5, DAY)
            await self.shop.rate(self.name, self.rng.choice(("good", "good", "bad")))

    @story(*ANY, *ANY)
    async def plain(self):
        await self.ask()
        yield self.later()

    @story("whatsapp", "whatsapp", "")
    async def answered_at_any_hour(self):
        await self.ask()
        yield self.shop.clock.now + self.rng.randint(60, HOUR)

    @story("", "")
    async def back_and_forth(self):
        await self.ask()
        yield self.soon()
        await self.shop.say(self.name, "It is order 12.")
        yield self.later()
        await self.answer(self.colleague)
        yield self.soon()
        await self.answer(self.colleague)
        await self.shop.act(self.name, self.colleague, "done")
        yield self.soon()
        await self.shop.say(self.name, "Thanks!", "thank")
        yield self.soon() + DAY
        await self.shop.say(self.name, "And the needles?")
        yield self.later()

    @story("email", "email")
    async def lay_unread(self):
        await self.ask(unread_s=self.rng.randint(DAY, 5 * DAY))
        yield self.soon()

    @story(*ANY)
    async def bot_suffices(self):
        await self.ask()
        yield self.soon()
        await self.answer(BOT)
        yield self.soon()
        await self.act("done")
        await self.shop.rate(self.name, self.rng.choice(("good", "bad")))
        self.name = ""

    @story("", "")
    async def wants_a_person(self):
        await self.ask()
        yield self.soon()
        await self.answer(BOT)
        yield self.soon()
        await self.shop.say(self.name, "A person, please.", "want_person", wantsPerson=True)
        yield self.soon()
        await self.answer(BOT)
        yield self.later()

    @story(*ANY)
    async def bot_hands_over(self):
        await self.ask()
        yield self.soon()
        await self.answer(BOT)
        yield self.soon()
        await self.shop.act(self.name, BOT, "give", to=self.agent)
        yield self.later()

    @story("", "", "")
    async def article_helps(self):
        await self.ask(ARTICLE_QUESTION)
        yield self.soon()
        await self.shop.use_article(self.name)
        self.name = ""

    @story(*ANY)
    async def passed_around(self):
        await self.ask()
        yield self.later()
        for act in ("take", "urgent", "give_back", "not_urgent"):
            await self.act(act)
            yield self.soon()
        await self.act("give", team=self.rng.choice(TEAMS))
        await self.shop.act(self.name, self.colleague, "give", to=self.agent)
        yield self.later()

    @story(*ANY, *ANY)
    async def snoozed(self):
        await self.ask()
        yield self.later()
        yield await self.snooze()
        await self.shop.end_snooze(self.name)
        yield self.later()

    @story(*ANY)
    async def snooze_is_cancelled(self):
        await self.ask()
        yield self.later()
        yield await self.snooze() - HOUR // 2
        await self.act("unsnooze")
        yield self.later()

    @story(*ANY)
    async def followed_up(self):
        await self.ask()
        yield self.later()
        await self.answer()
        yield await self.snooze()
        await self.shop.end_snooze(self.name)
        yield self.later()

    async def _queued_again(self, act: str, **fields):
        await self.ask()
        yield self.later()
        await self.answer()
        yield self.later() + DAY
        await self.act(act, **fields)
        yield self.later()

    @story(*ANY)
    def urgent_after_the_answer(self):
        return self._queued_again("urgent")

    @story("", "email")
    def marked_as_unanswered(self):
        return self._queued_again("wait")

    @story("email")
    def given_to_a_team_after_the_answer(self):
        return self._queued_again("give", team="sales")

    @story("")
    async def answer_is_withdrawn(self):
        await self.ask()
        yield self.later()
        await self.answer()
        yield self.soon()
        await self.shop.withdraw(self.name, self.agent)
        yield self.later()

    async def _closed(self, act: str, path: str = "/case", undo=(), **fields):
        await self.ask()
        yield self.later()
        await self.act(act, path, **fields)
        if not undo:
            self.name = ""
            return
        yield self.later()
        await self.act(*undo)
        yield self.later()

    @story(*ANY)
    def closed_unanswered(self):
        return self._closed("done")

    @story("email")
    def needs_no_answer(self):
        return self._closed("done", noAnswerNeeded=True)

    @story("", "email")
    def reopened(self):
        return self._closed("done", undo=["reopen"])

    @story("")
    def blocked(self):
        return self._closed("block")

    @story("")
    def unblocked(self):
        return self._closed("block", undo=["unblock"])

    @story("email")
    def spam(self):
        return self._closed("spam", "/spam")

    @story("email")
    def not_spam(self):
        return self._closed("spam", "/spam", undo=["reopen", "/not-spam"])

    @story("email")
    async def duplicate(self):
        await self.ask(unread_s=2 * DAY)
        first = self.name
        yield self.later()
        await self.ask("Did you get my mail?")
        yield self.soon()
        await self.shop.act(first, self.agent, "duplicate", "/duplicate", of=self.name)
        yield self.later()

    @story("email")
    async def redirected(self):
        await self.ask(unread_s=3 * DAY)
        yield self.later()
        self.name = await self.shop.redirect(self.name, self.agent)
        yield self.later()

    @story("email")
    async def forwarded(self):
        await self.ask()
        yield self.later()
        await self.shop.forward(self.name, self.agent)
        yield self.later()

    async def backlog(self):
        self.name = await self.shop.find_backlog()
        yield self.later()

    async def still_waiting(self):
        await self.ask(unread_s=self.rng.choice((0, 4 * DAY)))
        yield self.soon()
        if self.rng.random() < 0.5:
            await self.act("take")
        self.name = ""


async def play(shop: MonthShop, seed: int, stops: list[int]):
    """Interleave all stories, and yield at each of the times in ``stops``."""
    rng = random.Random(seed)
    start = shop.clock.now
    end = stops[-1]
    people = [" ".join(pair) for pair in itertools.product(FIRST_NAMES, LAST_NAMES)]
    rng.shuffle(people)
    plan = [(start + 1, Customer.backlog, "email")]
    for method, channel in STORIES:
        at = rng.randrange(start + HOUR, end - 3 * DAY)
        if rng.random() < 0.75:
            at = add_open(at, rng.randrange(8 * HOUR))
        plan.append((at, method, channel))
    for channel, age in itertools.product(ANY, (100, 2 * DAY)):
        plan.append((end - rng.randint(age // 2, age), Customer.still_waiting, channel))
    due = sorted(
        (at, number, Customer(shop, rng, people.pop(), channel).play(method))
        for number, (at, method, channel) in enumerate(plan)
    )
    for stop in stops:
        while due and due[0][0] < stop:
            at, number, steps = heapq.heappop(due)
            shop.clock.now = max(at, shop.clock.now + 1)
            if at := await anext(steps, None):
                heapq.heappush(due, (at, number, steps))
        shop.clock.now = max(stop, shop.clock.now)
        yield
