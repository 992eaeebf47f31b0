"""A random shop, and its search results according to a plain filter without the search's code."""

import json
import random
import re
from dataclasses import dataclass, field

from zmqchat.store import models
from zmqchat.store.db.ids import EPOCH_MS, imported_id
from zmqchat.store.models.channels import ChannelAddressTable

WORDS = ("refund", "jacket", "tent", "invoice", "miller", "退款", "3.5")
NAMES = ("ann miller", "tom miller", "ann berg", "zoe tentmaker")
DOMAINS = ("@acme.example", "@acme.example.org", "@eu.acme.example", "@not-acme.example")
ADDRESSES = tuple(user + domain for user in ("ab", "x.ab") for domain in DOMAINS)
ADDRESS_PARTS = ("acme", "@acme", "acme.example", "eu", "ab")
# Few, so that many rows share one. Ids from before 2020 have another form.
TIMES = tuple(EPOCH_MS + month * 30 * 86_400_000 for month in range(-4, 20, 2) if month)


@dataclass
class Text:
    """A message or a note."""

    time: int
    msg: str
    kind: str  # message, withdrawn or note


@dataclass
class Conversation:
    """Everything that a query can ask about."""

    customer: str
    name: str
    address: str
    subject: str
    team: str | None
    assignee: str | None
    status: str
    label: int
    is_urgent: bool
    is_expired: bool
    texts: list[Text] = field(default_factory=list)

    @property
    def is_mail(self):
        return self.customer.startswith("v-email-")

    @property
    def traits(self):
        return {
            f"team:{self.team or ''}",
            f"assignee:{self.assignee or ''}",
            f"channel:{'email' if self.is_mail else 'chat'}",
            f"status:{self.status}",
            f"status:{'urgent' if self.is_urgent else self.status}",
            f"label:{self.label}",
        }

    def matches(self, words, address, filters, since, until):
        if self.is_expired:
            return False
        if any((one.lstrip("-") in self.traits) == one.startswith("-") for one in filters):
            return False
        if address not in ("", self.address, "@" + self.address.partition("@")[2]):
            return False
        texts = [
            text.msg
            for text in self.texts
            if text.kind != "withdrawn" and (since or 0) <= text.time < (until or 2**53)
        ]
        if (since or until) and not texts:
            return False
        own = re.findall(r"\w+", f"{self.name} {self.address}")
        own += re.findall(r"acme\.example", self.address)
        words = [word.lstrip("@") for word in words]
        if all(any(one.startswith(word) for one in own) for word in words):
            return True
        if all(word in self.subject for word in words):
            return True
        own += [one[:end] for one in own for end in range(3, len(one))]
        rest = [word for word in words if word not in own and word not in self.subject]
        return not rest or any(all(word in text for word in rest) for text in texts)


def invent(chance: random.Random, number: int) -> Conversation:
    is_mail = chance.random() < 0.5
    conversation = Conversation(
        customer=f"v-email-{number:016x}" if is_mail else f"shop:{number}",
        name=chance.choice(NAMES),
        address=chance.choice(ADDRESSES),
        subject=chance.choice(("order", *WORDS)) if is_mail else "",
        team=chance.choice((None, "sales", "support")),
        assignee=chance.choice((None, None, "anna", "sam")),
        status=chance.choice(("open", "done", "snoozed")),
        label=chance.choice((1, 2)),
        is_urgent=chance.random() < 0.3,
        is_expired=chance.random() < 0.05,
    )
    for time in sorted(chance.choices(TIMES, k=chance.randint(1, 5))):
        kind = chance.choice(("message", "message", "message", "note", "withdrawn"))
        conversation.texts.append(Text(time, ", ".join(chance.sample(WORDS, 2)), kind))
    return conversation


def store_all(transactions, conversations):
    def insert(table, **values):
        return table.insert(values).execute(transactions.database)

    with transactions.write() as now_ms:
        for label in (1, 2):
            insert(models.LabelTable, id=label, name=label, folded_name=label, colour=1)
        for one in conversations:
            _store_customer(insert, one, now_ms)
            row_id = _store_case(insert, one)
            _store_texts(insert, one, row_id)
            topic = insert(models.TopicTable, conversation=row_id, first_seq=1, started_at=0)
            insert(models.TopicLabelTable, topic=topic, label=one.label)


def _store_customer(insert, one, now_ms):
    account = {"name": one.customer, "role": "customer", "display_name": one.name.title()}
    insert(models.UserTable, **account, changed_at=now_ms, created_at=now_ms)
    if one.is_mail:
        insert(
            ChannelAddressTable,
            channel="mailbox-support",
            address=one.address,
            customer=one.customer,
            is_verified=False,
            created_at=now_ms,
            thread=one.customer,
            subject=one.subject.title(),
        )
    else:
        details = json.dumps({"email": one.address.title()})
        table = models.CustomerDetailsTable
        insert(table, customer=one.customer, details_json=details, changed_at=now_ms)


def _store_case(insert, one):
    return insert(
        models.ConversationTable,
        customer=one.customer,
        last_seq=len(one.texts),
        customer_read_seq=0,
        desk_read_seq=0,
        updated_at=0 if one.is_expired else one.texts[-1].time,
        team=one.team,
        assignee=one.assignee,
        is_done=one.status == "done",
        snoozed_at=1 if one.status == "snoozed" else None,
        is_urgent=one.is_urgent,
    )


def _store_texts(insert, one, row_id):
    for seq, text in enumerate(one.texts, 1):
        common = {"conversation": row_id, "msg": text.msg, "create_time": text.time}
        if text.kind == "note":
            insert(models.CaseEntryTable, **common, kind="note", author="anna", agent="Anna")
            continue
        insert(
            models.MessageTable,
            **common,
            id=imported_id(text.time, 5 * (row_id - 1) + seq - 1),
            seq=seq,
            author=one.customer,
            kind="text",
            audience=0,
            sender=one.customer,
            receiver="super_admin",
            is_withdrawn=text.kind == "withdrawn",
        )
