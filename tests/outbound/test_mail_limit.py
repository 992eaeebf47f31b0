"""Junk chats cannot make the shop flood an address with automatic e-mails."""

import asyncio
import contextlib

import pytest
from msgspec.structs import replace

from tests.features.privacy.persons import erase
from tests.outbound.mailing import AFTER_MS, mail_settings, mailer, read_backlog
from tests.outbound.smtp_server import SmtpServer, text_of
from tests.store.stores import change_rules, draft, opened, store_draft
from tests.web.one_node import one_node
from zmqchat.features.email.answers import sent_mails
from zmqchat.outbound import gate
from zmqchat.outbound.mail.mailer import RECEIVER
from zmqchat.outbound.results import Verdict
from zmqchat.protocol.webhooks import EventKind
from zmqchat.store.accounts import accounts, bots
from zmqchat.store.cases import case_entries
from zmqchat.store.db import key_values
from zmqchat.store.db.events import Receiver
from zmqchat.store.jobs import stored_times
from zmqchat.store.messages import customer_profile, delivery_states, mail_limit

STRANGER = "stranger@home.example"
DAY_MS = 86_400_000
WITHHELD = ("failed", "too_many")


@pytest.fixture
def smtp(tmp_path, monkeypatch):
    monkeypatch.setattr(gate, "MAX_PAUSE_S", 0.001)
    monkeypatch.setattr(mail_limit, "MAX_AUTOMATIC_PER_DAY", 1)
    with SmtpServer(tmp_path) as smtp:
        monkeypatch.setenv("SSL_CERT_FILE", str(smtp.certificate))
        yield smtp


class Shop:
    """A node with a bot, and a mail server but no mailbox."""

    def __init__(self, node, smtp):
        self.node, self.store = node, node.services.store
        self.mailer = mailer(node, [AFTER_MS], mail_settings(smtp))

    async def chat(self, customer, *authors, address=STRANGER):
        await store_draft(self.store, draft(customer, "Where is it?"))
        await self.store.write(customer_profile.update, customer, {"email": address})
        for author in authors:
            answer = draft(customer, "Soon", agent=author)
            await store_draft(self.store, replace(answer, by_bot=author == "helper"))

    async def send(self, customer):
        backlog = await read_backlog(self.node, customer)
        verdict, count = (await self.mailer.send(backlog))[:2]
        if verdict is Verdict.SKIPPED and (rest := backlog.events[count:]):  # after earlier mails
            return (await self.mailer.send(backlog._replace(events=rest))).verdict
        return verdict

    async def mail(self, customer, *authors, address=STRANGER):
        """Return the state of the last answer after an attempt."""
        await self.chat(customer, *authors, address=address)
        await self.send(customer)
        report = (await self.store.read(delivery_states.list_reports, customer))[-1]
        return (report.state, report.reason) if report.reason else report.state

    async def is_waiting(self, customer):
        return (await self.store.read(case_entries.read_case, customer)).waiting_since is not None


@contextlib.asynccontextmanager
async def open_shop(folder, smtp, **settings):
    async with one_node(folder, **settings) as node:
        store = node.services.store
        change_rules(store, receivers=[Receiver(RECEIVER, frozenset({EventKind.ANSWER}))])
        await store.write(bots.renew, "helper", None)
        yield Shop(node, smtp)


@pytest.mark.long
async def test_only_automatic_mail_to_an_unverified_address_is_withheld(tmp_path, smtp):
    async with open_shop(tmp_path, smtp) as shop:
        assert await shop.mail("v-0", "anna") == "sent"  # and not counted
        assert await shop.mail("v-1", "helper") == "sent"
        assert await shop.mail("v-2", "helper", address="Stranger+2@HOME.example") == WITHHELD
        assert await shop.mail("v-3", "helper", address="ann@home.example") == "sent"
        assert await shop.mail("v-4", "helper", "anna", "helper") == "sent"
        assert await shop.mail("v-2", "anna") == "sent"

        await shop.chat("v-5", "helper")
        key = customer_profile.address_key(shop.store.name_hash, STRANGER)
        assert await shop.store.write(customer_profile.verify_email, "v-5", key)
        assert await shop.send("v-5") is Verdict.SENT
        assert len(smtp.mails) == 6


@pytest.mark.long
async def test_a_withheld_mail_queues_only_a_customer_whom_a_person_has_answered(tmp_path, smtp):
    async with open_shop(tmp_path, smtp) as shop:
        await shop.mail("v-1", "helper")
        assert await shop.mail("v-2", "helper") == WITHHELD
        assert not await shop.is_waiting("v-2")

        await shop.mail("v-3", "anna")
        assert await shop.mail("v-3", "helper") == WITHHELD
        assert await shop.is_waiting("v-3")


@pytest.mark.long
async def test_the_count_outlasts_an_erasure_and_a_restart(tmp_path, smtp, db):
    async with open_shop(tmp_path, smtp, database=db.url) as shop:
        assert await shop.mail("v-1", "helper") == "sent"
    await asyncio.to_thread(erase, db, "v-1")
    async with open_shop(tmp_path, smtp, database=db.url) as shop:
        assert await shop.mail("v-2", "helper") == WITHHELD
        assert "stranger" not in str(await counted(shop.store))


@pytest.mark.long
async def test_a_retry_counts_once(tmp_path, smtp):
    async with open_shop(tmp_path, smtp) as shop:
        await shop.chat("v-1", "helper")
        smtp.refusal = "450 4.2.0 try later"
        assert await shop.send("v-1") is not Verdict.SENT
        smtp.refusal = ""
        assert await shop.mail("v-1", "helper") == "sent"
        assert len(await counted(shop.store)) == 1


@pytest.mark.long
async def test_a_blocked_visitor_causes_no_automatic_mail(tmp_path, smtp):
    def block(transactions):
        with transactions.exclusive() as now_ms:
            accounts.set_blocked(transactions, now_ms, "v-1", "anna", blocked=True)

    async with open_shop(tmp_path, smtp) as shop:
        await shop.chat("v-1", "helper")
        await shop.store.write(block)
        assert await shop.send("v-1") is Verdict.SKIPPED
        assert not smtp.mails
        assert await shop.mail("v-2", "helper") == "sent"


async def counted(store):
    return await store.read(key_values.with_prefix, mail_limit.KEY_PREFIX)


async def admit(store, mail_id, to=STRANGER):
    return await store.write(mail_limit.admit_chat_mail, to, str(mail_id))


def shift(transactions, by_ms):
    with transactions.write():
        database = transactions.database
        for key, at_ms in key_values.with_prefix(database, mail_limit.KEY_PREFIX).items():
            key_values.put(database, key, str(int(at_ms) + by_ms))


async def test_chat_mails_do_not_count_as_replies(db):
    async with opened(db) as store:
        await store_draft(store, draft("v-1", "Hello"))
        for key, is_reply in (("a", False), ("b", True)):
            sent = sent_mails.SentMail(key, "v-1", "support", STRANGER, is_reply=is_reply)
            await store.write(sent_mails.add, sent)
        assert await store.read(sent_mails.count_replies, STRANGER, 0, only_automatic=False) == 1


async def test_two_nodes_share_the_limit(db):
    async with opened(db, "n1") as one, opened(db, "n2") as other:
        results = await asyncio.gather(*(admit((one, other)[n % 2], n) for n in range(16)))
        assert sum(results) == 10
        assert await admit(other, results.index(True))
        assert not await admit(one, results.index(False))


async def test_a_mail_counts_for_a_day_and_is_then_deleted(db, monkeypatch):
    monkeypatch.setattr(mail_limit, "MAX_AUTOMATIC_PER_DAY", 1)
    async with opened(db) as store:
        assert await admit(store, 1)
        await store.write(shift, -DAY_MS + 600_000)
        await store.write(mail_limit.delete_expired)
        assert not await admit(store, 2)
        await store.write(shift, -600_000)
        assert await admit(store, 2)
        await store.write(mail_limit.delete_expired)
        assert len(await counted(store)) == 1


async def test_a_count_from_the_future_is_pulled_back(db):
    async with opened(db) as store:
        await admit(store, 1)
        await store.write(shift, 365 * DAY_MS)
        assert sum([await store.write(stored_times.repair, one) for one in stored_times.CORE]) == 1


async def test_a_bots_answer_offers_a_person_until_the_topic_is_one(tmp_path, smtp):
    async with open_shop(tmp_path, smtp) as shop:
        assert await shop.mail("v-1", "helper") == "sent"
        await shop.chat("v-2", "helper", address="ann@home.example")
        request = replace(draft("v-2", "Talk to a person"), wants_person=True)
        await store_draft(shop.store, request)
        await store_draft(shop.store, replace(draft("v-2", "Interim", agent="helper"), by_bot=True))
        await shop.send("v-2")
        first, second = map(text_of, smtp.mails)
        assert first.startswith("[Automatic]\n\nSoon")
        assert "Talk to a person: " in first
        assert second.startswith("[Automatic]")
        assert "Interim" in second
        assert "Talk to a person" not in second
        assert "many customers" not in second
