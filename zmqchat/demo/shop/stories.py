"""The conversations that took place before the demo started."""

import dataclasses
import random
from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta

from zmqchat.demo.shop.content import load

HISTORY_DAYS = 22  # on any weekday, the statistics can compare two complete weeks
_RECENT_MINUTES = (14, 31, 48)  # so that today has figures before the busy hours too
_MAIL_SHARE, _RATED_SHARE, _GOOD_SHARE = 0.25, 0.6, 0.93
_USUAL_CHAT_WAIT_MIN, _USUAL_MAIL_WAIT_MIN = 0.8, 150


@dataclasses.dataclass(frozen=True)
class Step:
    """A message, a note or a rating."""

    minutes_ago: float
    text: str
    agent: str = ""  # the author, unless that is the customer
    kind: str = "message"  # or the kind of an entry
    file: str = ""


@dataclasses.dataclass(frozen=True)
class Story:
    """A chat, or an e-mail thread if it has a subject."""

    name: str
    steps: Sequence[Step]
    team: str = "orders"
    assignee: str | None = None
    labels: Sequence[str] = ()
    subject: str = ""
    done: bool = False


def open_stories() -> Iterator[Story]:
    for fields in load("inbox")["stories"]:
        yield Story(**fields | {"steps": [Step(**step) for step in fields["steps"]]})


def closed_stories(now: datetime) -> Iterator[Story]:
    chance = random.Random(1)  # noqa: S311 - made-up content
    parts = load("history")
    names = [f"{first} {last}" for first in parts["first_names"] for last in parts["last_names"]]
    chance.shuffle(names)
    for minutes_ago in _choose_times(chance, now):
        yield _make_closed_story(chance, names.pop(), minutes_ago)


def _choose_times(chance: random.Random, now: datetime) -> Iterator[float]:
    """Yield how many minutes ago each customer wrote."""
    yield from _RECENT_MINUTES
    parts = load("history")
    for day in (now - timedelta(days) for days in range(HISTORY_DAYS)):
        count = parts["per_weekday"][day.weekday()] + chance.randrange(4)
        for hour in chance.sample(parts["hours"], count):
            age = now - day.replace(hour=hour, minute=chance.randrange(60))
            if age > timedelta(hours=1):
                yield age / timedelta(minutes=1)


def _make_closed_story(chance: random.Random, name: str, asked: float) -> Story:
    parts, agents = load("history"), load("setup")["agents"]
    team, label, subject, question, answer = chance.choice(parts["topics"])
    agent = chance.choice([user for user in agents if team in agents[user]["teams"]])
    is_mail = chance.random() < _MAIL_SHARE
    usual_wait = _USUAL_MAIL_WAIT_MIN if is_mail else _USUAL_CHAT_WAIT_MIN
    answered = asked - min(usual_wait * chance.lognormvariate(0, 0.9), asked / 2)
    steps = [Step(asked, question), Step(answered, answer, agent)]
    if not is_mail and chance.random() < _RATED_SHARE:  # only the chat asks for a rating
        rating = "good" if chance.random() < _GOOD_SHARE else "bad"
        steps.append(Step(answered - 1, chance.choice(parts[rating]), kind=rating))
    return Story(name, steps, team, agent, [label], subject if is_mail else "", done=True)
