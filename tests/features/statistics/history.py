"""A random history of questions, answers and ratings."""

import contextlib
import datetime
import random
from typing import NamedTuple

from tests.store.stores import TempDatabase, draft, opened, store_draft
from zmqchat.errors import Refused
from zmqchat.protocol.cases import Rating
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Close
from zmqchat.store.cases.case_state import Author

DAY_MS = 24 * 3600 * 1000
NAMES = ["shop:1", "shop:2", "forum:1", "v-1@shop", "v-2@b2b", "v-3", "u:v", "ann", "a@b"]
SITES = ["shop", "shop", "forum", "shop", "b2b", "", "u", "", ""]
AGENTS = ["anna", "ben", "cleo"]
# Clocks change in the span: forward in Lord Howe by half an hour, back in New York by an hour.
SPANS = [
    ("2026-10-01", "2026-10-12", "Australia/Lord_Howe"),
    ("2026-10-28", "2026-11-05", "America/New_York"),
    ("2026-10-20", "2026-10-20", "Asia/Shanghai"),
    ("2026-09-01", "2026-12-31", "Europe/Berlin"),
]


class Event(NamedTuple):
    """Something that happened."""

    at: int
    customer: str
    what: str  # "asks", "answers", or the value of an act or a rating
    agent: str | None = None


def ms(date: str) -> int:
    """Return the start of a UTC day in milliseconds."""
    return int(datetime.datetime.fromisoformat(f"{date}T00:00:00+00:00").timestamp() * 1000)


async def simulate(db: TempDatabase, rng: random.Random) -> list[Event]:
    """Simulate random actions of customers and agents from September to November."""
    now = ms("2026-09-20")
    events = []
    async with opened(db, clock=lambda: now) as store:
        for _ in range(500):
            now += rng.randrange(DAY_MS // 3)
            customer, agent = rng.choice(NAMES), rng.choice(AGENTS)
            what = rng.choice(["asks", "asks", "answers", "answers", "done", "good", "bad"])
            with contextlib.suppress(Refused):  # no message yet, or the case is still open
                if what == "asks":
                    await store_draft(store, draft(customer, "?"))
                elif what == "answers":
                    await store_draft(store, draft(customer, "!", agent=agent))
                elif what == "done":
                    await store.write(cases.act, customer, Close(Author(agent, agent)))
                else:
                    await store.write(cases.rate, customer, Rating(what), "")
                events.append(Event(now, customer, what, agent))
    return events
