"""The Sent folder of a mailbox at Dovecot."""

import asyncio
import contextlib
import imaplib
import time

import pytest
from msgspec.structs import replace

from tests.features.email.mailboxes.shop import Proxy, make_mail, open_shop
from tests.store.jobs.repairs import repair_times
from tests.support.client import eventually, until
from tests.support.mail_servers.folders import add_folder
from zmqchat.errors import StoreUnavailable
from zmqchat.features.email.answers import sent_copies
from zmqchat.features.email.mailboxes import imap, reader, sent_folder
from zmqchat.features.email.mailboxes.position import decode_position, hash_source
from zmqchat.store.channels import receipts
from zmqchat.store.models import ConversationTable, DeliveryStateTable, fetch_rows
from zmqchat.store.models.sent_copies import SentCopyTable


@pytest.fixture
def box(mail_servers, monkeypatch):
    monkeypatch.setattr(reader, "SENT_IDLE_S", 0.05)
    monkeypatch.setattr(reader, "RETRY_S", 0.02)
    monkeypatch.setattr(sent_folder, "FILING_DELAY_MS", 0)
    monkeypatch.setattr(sent_folder, "REFUSED_RETRY_S", 0)
    monkeypatch.setattr(sent_copies, "CHUNK_BYTES", 1000)
    return mail_servers.account("support")


@pytest.fixture
def ann(mail_servers):
    return mail_servers.account("ann")


@contextlib.asynccontextmanager
async def answered_shop(folder, box, ann, **settings):
    async with open_shop(folder) as shop:
        box.put(ann.compose(box.address, "Where?", subject=None))
        await shop.add(box, sent_folder=True, since="2020-01-01", **settings)
        await shop.expect("Where?")
        (customer,) = await column(shop, ConversationTable.customer)
        await shop.post("/api/messages", receiver=customer, msg="Here.")
        await shop.wait_for_states(customer, "sent")
        yield shop


async def column(shop, field):
    return [value for (value,) in await shop.store.read(fetch_rows, field.model.select(field))]


async def until_filed(shop):
    await eventually(lambda: column(shop, SentCopyTable.id), [])


async def test_an_answer_is_filed_once_although_that_was_not_recorded(
    tmp_path, box, ann, monkeypatch
):
    sent, delete = add_folder(box), sent_copies.delete

    async def fail_once(*_):
        monkeypatch.setattr(sent_copies, "delete", delete)
        raise StoreUnavailable("down")

    monkeypatch.setattr(sent_copies, "delete", fail_once)
    async with answered_shop(tmp_path, box, ann) as shop:
        await until_filed(shop)
        await asyncio.to_thread(ann.await_mails)
        ((copy,), (received,)) = sent.files(), ann.files()
        assert copy.name.endswith(":2,S")
        assert copy.read_text().partition("\n\n")[2] == received.read_text().partition("\n\n")[2]
        assert await shop.texts() == ["Where?", "Here."]


async def test_the_provider_files_an_answer_with_another_id(tmp_path, box, ann, monkeypatch):
    monkeypatch.setattr(sent_folder, "FILING_DELAY_MS", 3_600_000)
    sent = add_folder(box, "Sent Items")
    async with answered_shop(tmp_path, box, ann) as shop:
        assert await column(shop, SentCopyTable.id)
        (mail,) = await asyncio.to_thread(ann.await_mails)
        mail.replace_header("Message-ID", "<new@provider.example>")
        sent.put(mail)
        await until_filed(shop)
        sent.put(box.compose_reply(mail, "And there.", to=ann.address))
        await shop.expect("Where?", "Here.", "And there.")
        assert len(sent.files()) == 2


async def test_a_failing_folder_stops_nothing_else(tmp_path, box, ann, mail_servers):
    async with (
        Proxy(mail_servers, {rb'APPEND "Sent"': b'APPEND "Full"'}) as proxy,
        answered_shop(tmp_path, box, ann, **proxy.card) as shop,
    ):
        await eventually(shop.failure, lambda cause: "Sent folder fails: not found" in cause)
        box.put(make_mail("Next"))
        await shop.expect("Where?", "Here.", "Next")
        sent = add_folder(box)
        await eventually(shop.failure, lambda cause: "Sent folder fails: append" in cause)
        proxy.replacements.clear()
        await until_filed(shop)
        await eventually(shop.failure, "")
        assert len(sent.files()) == 1


async def test_every_sent_folder_is_read(tmp_path, box, ann, mail_servers, monkeypatch):
    monkeypatch.setattr(sent_folder, "RELIST_S", 0)
    abandoned = add_folder(box, "Gesendet")
    sent = add_folder(box)
    add_folder(box, "Sent Items")
    async with (
        Proxy(mail_servers, {rb'EXAMINE "Sent Items"': b'EXAMINE "Locked"'}) as proxy,
        answered_shop(tmp_path, box, ann, **proxy.card) as shop,
    ):
        await until_filed(shop)
        assert (len(abandoned.files()), len(sent.files())) == (0, 1)
        (mail,) = await asyncio.to_thread(ann.await_mails)
        answer = box.compose_reply(mail, "One.", to=ann.address)
        abandoned.put(answer)
        await shop.expect("Where?", "Here.", "One.")
        # An open session would not see a folder that was only added to the disk.
        with imaplib.IMAP4("127.0.0.1", mail_servers.ports.imap) as program:
            program.login(box.address, box.password)
            program.create('"Sent Messages"')
            for one in (answer, box.compose_reply(mail, "Two.", to=ann.address)):
                program.append('"Sent Messages"', None, None, bytes(one))
        await shop.expect("Where?", "Here.", "One.", "Two.")
        await eventually(shop.failure, lambda cause: "Sent folder fails: Sent Items" in cause)

        # Release 0.5 has the position of the first folder in the alphabet under this name.
        position = decode_position(await shop.store.read(receipts.read_position, "sent-support"))
        (mailbox,) = shop.node.services.config.mailboxes
        assert position.source == hash_source(replace(mailbox, folder="Gesendet"))


def file_answers(mail_servers, box, question, to):
    """Let a second Sent folder appear, with an answer of last week and one of today."""
    with imaplib.IMAP4("127.0.0.1", mail_servers.ports.imap) as program:
        program.login(box.address, box.password)
        program.create("Filling")
        for text, hours in (("Old.", 7 * 24), ("Recent.", 2)):
            answer = box.compose_reply(question, text, to=to)
            program.append("Filling", None, time.time() - hours * 3600, bytes(answer))
        program.rename("Filling", '"Sent Messages"')


async def test_a_folder_that_is_found_later_adds_no_old_answers(
    tmp_path, box, ann, mail_servers, monkeypatch
):
    monkeypatch.setattr(sent_folder, "RELIST_S", 0)
    add_folder(box)
    async with answered_shop(tmp_path, box, ann) as shop:
        await until_filed(shop)
        (mail,) = await asyncio.to_thread(ann.await_mails)
        file_answers(mail_servers, box, mail, ann.address)
        await shop.expect("Where?", "Here.", "Recent.")


async def test_a_new_mailbox_reads_all_folders_from_its_start(tmp_path, box, ann, mail_servers):
    add_folder(box)
    question = ann.compose(box.address, "Where?", subject=None)
    box.put(question)
    file_answers(mail_servers, box, question, ann.address)
    async with open_shop(tmp_path) as shop:
        await shop.add(box, sent_folder=True, since="2020-01-01")
        await shop.expect("Where?", "Old.", "Recent.")


async def test_a_copy_that_cannot_be_filed_expires(tmp_path, box, ann, monkeypatch):
    async with answered_shop(tmp_path, box, ann) as shop:
        await shop.node.jobs.run("delete old set-aside e-mails")
        assert await column(shop, SentCopyTable.id)
        monkeypatch.setattr(sent_copies, "KEPT_MS", -60_000)
        await shop.node.jobs.run("delete old set-aside e-mails")
        assert not await column(shop, SentCopyTable.id)


async def test_an_answer_waits_for_its_question(tmp_path, box, ann, monkeypatch):
    question, seen = ann.compose(box.address, "Where?", subject=None), []
    read = imap.ImapSession.read_thread_ids
    monkeypatch.setattr(imap.ImapSession, "read_thread_ids", lambda *a: seen.append(a) or read(*a))
    box.put(question)
    add_folder(box).put(box.compose_reply(question, "Here."))
    released = asyncio.Event()
    monkeypatch.setattr(reader.MailboxReader, "_open", lambda *_: released.wait())
    async with open_shop(tmp_path) as shop:
        await shop.add(box, sent_folder=True, since="2020-01-01")
        await until("the answer is listed", lambda: bool(seen), str)
        released.set()
        await shop.expect("Where?", "Here.")
        assert await column(shop, ConversationTable.waiting_since) == [None]


@pytest.mark.parametrize("name", ["INBOX.Sent", "Gesendete Elemente", "Sent Messages", "已发送"])
def test_the_mark_counts_before_the_name(name):
    folders = [("Archive/Sent", set()), ("Gesendet", {rb"\noselect"}), (name, set())]
    assert sent_folder.choose_folders(folders) == [name]
    marked = ("[Gmail]/Skickat", {rb"\sent"})
    assert sent_folder.choose_folders([*folders, marked]) == [marked[0], name]
    assert sent_folder.choose_folder_for_copies([*folders, marked]) == marked[0]


async def test_an_answer_is_filed_after_the_clock_was_set_back(tmp_path, box, ann, monkeypatch):
    def date_ahead(transactions):
        with transactions.write() as now_ms:
            DeliveryStateTable.update(at=now_ms + 7_200_000).execute(transactions.database)

    monkeypatch.setattr(sent_folder, "FILING_DELAY_MS", 3_600_000)
    sent = add_folder(box)
    async with answered_shop(tmp_path, box, ann) as shop:
        await shop.store.write(date_ahead)
        await repair_times(shop.store)
        monkeypatch.setattr(sent_folder, "FILING_DELAY_MS", 0)
        await until_filed(shop)
        assert len(sent.files()) == 1


async def test_the_copy_has_no_rating_link(tmp_path, box, ann):
    sent = add_folder(box)
    async with answered_shop(tmp_path, box, ann, ask_for_rating=True) as shop:
        (customer,) = await column(shop, ConversationTable.customer)
        await shop.post(f"/api/conversations/{customer}/case", act="done")
        await shop.post("/api/messages", receiver=customer, msg="On the left.")
        await shop.wait_for_states(customer, "sent", "sent")
        await until_filed(shop)
        received = await asyncio.to_thread(ann.await_mails, 2)
        assert sum("Did this help?" in str(one) for one in received) == 1
        assert ["Did this help?" in str(one) for one in sent.mails()] == [False, False]
        assert await shop.texts() == ["Where?", "Here.", "On the left."]
