"""Imports short conversations from memory."""

import itertools

import peewee
from msgspec.structs import replace

from zmqchat.config import Config
from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.source import Catalog, History, Source
from zmqchat.features.importing.loading.load import load

MINUTE_MS = 60_000
DAY_MS = 86_400_000
MAY_2015_MS = 1_430_481_600_000  # noon on the first
AGENT = records.Account(name="olga", role="agent", display_name="Olga", email="olga@shop.example")


class OldTool(Source):
    """A source with one agent."""

    identity = "old tool"
    keeps_names = True

    def __init__(self, histories):
        self._histories = histories

    def scan(self, _report, _progress):
        return len(self._histories)

    def catalog(self):
        return Catalog(agents=[AGENT])

    def histories(self, _known):
        return iter(self._histories)


def history(customer, start_ms, *texts, note="", email="", done=False, **case):
    """The customer and the agent write in turn, once per minute."""
    times = map(records.from_ms, itertools.count(start_ms, MINUTE_MS))
    messages = [
        records.Message(
            id=n, author=(customer, AGENT.name)[n % 2], create_time=next(times), msg=text
        )
        for n, text in enumerate(texts)
    ]
    entry = records.Entry(id=1, author=AGENT.name, create_time=next(times), msg=note)
    return History(
        conversation=records.Conversation(conversation=customer, done=done, **case),
        account=records.Account(name=customer, display_name=f"{customer.title()} Early"),
        messages=messages,
        entries=[entry] if note else [],
        details={"email": email} if email else None,
    )


def overlapping(customer):
    """The shop starts a second topic on the first day of a topic that takes two."""

    def at(minute):
        return records.from_ms(MAY_2015_MS + minute * MINUTE_MS)

    agent = AGENT.name
    written = [(customer, 0, "A1"), (agent, 1500, "A2"), (agent, 10, "B1"), (customer, 30, "B2")]
    return History(
        conversation=records.Conversation(conversation=customer, done=False, assignee=agent),
        messages=[
            records.Message(id=msg, author=author, create_time=at(minute), msg=msg)
            for author, minute, msg in written
        ],
        entries=[
            records.Entry(id=msg, author=agent, create_time=at(minute), msg=msg, seq=seq)
            for seq, minute, msg in [(1, 40, "About A"), (3, 20, "About B")]
        ],
        topics=[
            records.Topic(id="A", first_seq=1, started_at=at(0), ended_at=at(1500)),
            records.Topic(id="B", first_seq=3, started_at=at(10), labels=["Recall"]),
        ],
    )


def move_in(transactions, *histories, config=None):
    config = config or Config(nodes=[])
    if isinstance(transactions.database, peewee.MySQLDatabase):  # the URL only selects the dialect
        config = replace(config, database="mysql://chat@localhost/chat")
    return load(transactions, config, OldTool(histories))
