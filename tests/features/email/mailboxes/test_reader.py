"""Reading a mailbox of Dovecot."""

import datetime
import email.utils
import logging
import threading
import time

import pytest

from tests.features.email.mailboxes.shop import (
    CARD,
    CHANNEL,
    DAY_S,
    Proxy,
    make_mail,
    open_shop,
)
from tests.support.client import eventually, until
from zmqchat.errors import StoreUnavailable
from zmqchat.features.email.intake.intake import Intake
from zmqchat.features.email.mailboxes import imap, reader, unread
from zmqchat.features.email.reading import limits
from zmqchat.store.channels import receipts
from zmqchat.store.db import key_values
from zmqchat.store.jobs import leases, restore_hold
from zmqchat.store.messages import spooled_bytes
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.desk import WaitMarkTable

NO_UIDNEXT = {rb"^\* OK \[UIDNEXT.*\n": b""}


@pytest.fixture
def box(mail_servers, monkeypatch):
    """An account. Only a notification makes the reader find its mail."""
    monkeypatch.setattr(reader, "IDLE_S", 500)
    monkeypatch.setattr(reader, "RETRY_S", 0.02)
    monkeypatch.setattr(unread, "BATCH_SIZE", 2)
    return mail_servers.account("support")


def put_old(box, count=3, days=30):
    for _ in range(count):
        box.put(make_mail(f"{days} days old", age_s=days * DAY_S), age_s=days * DAY_S)


async def until_disconnected():
    def threads():
        return [one for one in threading.enumerate() if one.name.startswith("imap")]

    await until("no IMAP thread", lambda: not threads(), threads)


async def test_new_mail_arrives_and_the_mailbox_is_unchanged(tmp_path, box, mail_servers, caplog):
    caplog.set_level(logging.DEBUG, "imapclient")
    put_old(box)
    async with open_shop(tmp_path) as shop:
        await shop.add(box)
        await eventually(shop.position)
        mail_servers.account().send(box.address, "private", subject=None, message_id=None)
        await shop.expect("private")
        box.kick()
        put_old(box, 1, days=2)  # moved here from Spam
        await shop.expect("private", "2 days old")
        assert not await shop.failure()
    await until_disconnected()
    assert [path.parent.name for path in box.files()] == ["new"] * 5
    assert "private" not in caplog.text
    assert box.password not in caplog.text


@pytest.mark.long
async def test_a_wait_starts_with_the_arrival_but_not_before_the_connection(tmp_path, box):
    for days in (9, 3):
        put_old(box, 1, days)
    async with open_shop(tmp_path) as shop:
        connected_ms = str(int(time.time() - 5 * DAY_S) * 1000)
        key = f"start_{CHANNEL}"
        await shop.store.write(lambda one: key_values.set_default(one.database, key, connected_ms))
        await shop.add(box, since="2020-01-01")
        await shop.expect("9 days old", "3 days old")
        query = WaitMarkTable.select(WaitMarkTable.since, WaitMarkTable.start)
        marks = await shop.store.read(fetch_rows, query.order_by(WaitMarkTable.id))
        assert [round((since - start) / 1000 / DAY_S) for since, start in marks] == [5, 3]


@pytest.mark.long
@pytest.mark.parametrize(("prompt_ms", "slow_s"), [(10**9, 0), (0, 100)])
async def test_mail_before_the_first_connection(tmp_path, box, monkeypatch, prompt_ms, slow_s):
    monkeypatch.setattr(unread, "PROMPT_MS", prompt_ms)
    put_old(box)
    password, box.password = box.password, "wrong"
    async with open_shop(tmp_path) as shop:
        await shop.add(box)
        assert "Authentication failed" in await eventually(shop.failure)
        assert await shop.failure_codes() == {"sign_in_refused"}
        for text in "abc":
            box.put(make_mail(text), age_s=slow_s)
        next_second = int(time.time()) + 1
        await until("the next second", lambda: time.time() > next_second, time.time)
        await shop.change(provider="qq")
        await shop.post(f"{CARD}/secret", value=password)
        await shop.expect(*"abc")
        await eventually(shop.failure, lambda cause: not cause)


@pytest.mark.long
async def test_an_earlier_date_and_another_folder(tmp_path, box, mail_servers):
    for days in (30, 20, 10):
        put_old(box, 1, days)
    today = datetime.date.today()
    mail_servers.doveadm("mailbox", "create", "-u", box.address, "客服 2")
    async with open_shop(tmp_path) as shop:
        await shop.add(box, since=str(today - datetime.timedelta(15)))
        await shop.expect("10 days old")
        await shop.change(since=str(today - datetime.timedelta(25)))
        await shop.expect("10 days old", "20 days old")
        await shop.change(enabled=False)
        await until_disconnected()
        box.put(make_mail("new"))
        mail_servers.doveadm("move", "-u", box.address, "客服 2", "mailbox", "INBOX", "all")
        await shop.change(enabled=True, folder="客服 2", since="2999-01-01")
        await shop.expect("10 days old", "20 days old", "new")


@pytest.mark.long
@pytest.mark.parametrize(
    "options",
    [
        {"reset_dates": True},
        {"same_validity": True},
        {"same_validity": True, "first_uid": 99},  # the unread mail gets the position's UID
        {"same_validity": True, "first_uid": 1000},
    ],
)
async def test_renumbering_and_a_late_position(tmp_path, box, options):
    put_old(box)
    received = f"Received: by mx.example;\n {email.utils.formatdate(time.time() - 600)}\n"
    box.put(make_mail("old", headers=received), age_s=600)
    box.renumber(first_uid=100)
    async with open_shop(tmp_path) as shop:
        await shop.add(box)
        box.put(make_mail("a"))
        await shop.expect("a")
        late = await shop.position()
        for texts in ("ab", "abc"):
            await shop.change(enabled=False)
            await until_disconnected()
            await shop.store.write(receipts.store_position, CHANNEL, late.encode())
            box.put(make_mail(texts[-1]))
            box.renumber(**options)
            await shop.change(enabled=True)
            await shop.expect(*texts)
        box.put(make_mail("copied later", age_s=30 * DAY_S))
        box.put(make_mail("d"))
        await shop.expect(*"abcd")


@pytest.mark.long
async def test_reading_needs_the_lease_and_a_confirmed_restore(tmp_path, box, monkeypatch):
    def set_lease(transactions, value):
        with transactions.write():
            key_values.put(transactions.database, f"reads_{CHANNEL}", value)

    monkeypatch.setattr(leases, "RENEW_AFTER_S", 0)
    async with open_shop(tmp_path) as shop:
        await shop.add(box)
        await eventually(shop.position)
        await shop.store.write(restore_hold.begin)
        await until_disconnected()
        box.put(make_mail("a"))
        await shop.store.write(restore_hold.confirm, "root")
        await shop.expect("a")
        await shop.store.write(set_lease, f"other {2**60}")
        await until_disconnected()
        box.put(make_mail("b"))
        await shop.store.write(set_lease, leases.FREE)
        await shop.expect("a", "b")


@pytest.mark.long
async def test_a_frozen_server_is_reported(tmp_path, box, mail_servers, monkeypatch):
    monkeypatch.setattr(reader, "IDLE_S", 0.1)
    async with open_shop(tmp_path) as shop:
        await shop.add(box)
        await eventually(shop.position)
        with monkeypatch.context() as patch:
            patch.setattr(imap, "SILENCE_TIMEOUT_S", 0.3)
            box.kick()
            mail_servers.dovecot.freeze()
            await shop.change(provider="qq")
            await eventually(shop.failure, lambda cause: "timeout" in cause)
        box.put(make_mail("a"))
        mail_servers.dovecot.thaw()
        await shop.expect("a")
        mail_servers.dovecot.freeze()
    await until_disconnected()


@pytest.mark.long
async def test_a_mail_that_the_server_cannot_read_blocks_nothing(tmp_path, box, monkeypatch):
    monkeypatch.setattr(reader, "IDLE_S", 0.1)
    monkeypatch.setattr(reader, "POSTPONE_S", 0.5)
    for text in "abc":
        box.put(make_mail(text))
    box.files()[1].chmod(0)
    async with open_shop(tmp_path) as shop:
        await shop.add(box, since="2020-01-01")
        await shop.expect(*"ac")
        await eventually(shop.failure, lambda cause: "UID 2" in cause)
        box.files()[1].chmod(0o644)
        await shop.expect(*"acb")
        await eventually(shop.failure, lambda cause: not cause)


@pytest.mark.long
async def test_a_mail_that_the_database_refuses_blocks_nothing(tmp_path, box, monkeypatch):
    receive = Intake.receive

    async def refuse_one(self, mailbox, raw, **options):
        if b"\nb\r" in raw.read():
            raise StoreUnavailable("the packet is too large")
        return await receive(self, mailbox, raw, **options)

    monkeypatch.setattr(Intake, "receive", refuse_one)
    monkeypatch.setattr(reader, "MAX_RETRY_S", 0.01)
    for text in "abc":
        box.put(make_mail(text))
    async with open_shop(tmp_path) as shop:
        await shop.add(box, since="2020-01-01")
        await shop.expect(*"ac")
        await eventually(shop.failure, lambda cause: "UID 2" in cause)


@pytest.mark.long
async def test_failures_of_the_node_change_no_order(tmp_path, box, monkeypatch):
    """Meanwhile, one mail is deleted, and one arrives just before IDLE."""
    receive, errors = Intake.receive, [OSError("no parser")] * (reader.MAX_ATTEMPTS + 1)

    async def unreliable(self, mailbox, raw, **options):
        if errors:
            raise errors.pop()
        if b"\na\r" in raw.read():
            box.files()[1].unlink()
            box.put(make_mail("d"))
        return await receive(self, mailbox, raw, **options)

    monkeypatch.setattr(Intake, "receive", unreliable)
    for text in "abc":
        box.put(make_mail(text))
    async with open_shop(tmp_path) as shop:
        await shop.add(box, since="2020-01-01")
        await shop.expect(*"acd")
        assert not (await shop.position()).postponed


@pytest.mark.long
@pytest.mark.parametrize("without_idle", [{rb" IDLE ": b" "}, {rb"^idle IDLE": b"idle UNKNOWN"}])
async def test_a_server_like_163(tmp_path, box, mail_servers, monkeypatch, without_idle):
    monkeypatch.setattr(reader, "POLL_S", 0.05)
    async with Proxy(mail_servers, NO_UIDNEXT | without_idle) as proxy, open_shop(tmp_path) as shop:
        await shop.add(box, **proxy.card)
        for texts in ("a", "ab"):
            box.put(make_mail(texts[-1]))
            await shop.expect(*texts)
    commands = b"".join(proxy.commands)
    assert commands.index(b" LOGIN ") < commands.index(b" ID (") < commands.index(b" EXAMINE ")
    assert commands.count(b" LOGIN ") == 1
    assert commands.count(b"BODY.PEEK[]") == 2


@pytest.mark.long
async def test_large_mail_and_wrong_sizes(tmp_path, box, mail_servers, monkeypatch):
    monkeypatch.setattr(imap, "PIECE_BYTES", 1000)
    monkeypatch.setattr(imap, "MAX_RESPONSE_BYTES", 20_000)
    monkeypatch.setattr(limits, "MAX_MAIL_BYTES", 10_000)
    habits = {
        "exact": {},
        "smaller": {rb"SIZE \d+": b"SIZE 1500"},
        "larger": {rb"SIZE \d+": b"SIZE 15000"},
        "no ranges": {rb"PEEK\[\]<[\d.]+>": b"PEEK[]"},
    }
    async with Proxy(mail_servers) as proxy, open_shop(tmp_path) as shop:
        await shop.add(box, **proxy.card)
        for count, (name, replacements) in enumerate(habits.items(), 1):
            proxy.replacements = replacements
            box.put(make_mail(name, padding=5000))
            await shop.expect(*list(habits)[:count])
        proxy.replacements = {}
        for padding in (15_000, 50_000, 0):
            box.put(make_mail("end", padding=padding))
        *_, first, second, last = await eventually(shop.texts, lambda texts: len(texts) == 7)
        assert first == second != last == "end"


async def test_a_download_ends_when_it_cannot_be_written(tmp_path, box, monkeypatch):
    monkeypatch.setattr(imap, "PIECE_BYTES", 1000)
    monkeypatch.setattr(spooled_bytes, "MAX_MEMORY_BYTES", 1500)
    monkeypatch.setattr(reader, "MAX_STORE_ATTEMPTS", 10_000)
    folder, sizes, receive = tmp_path / "spool", [], Intake.receive
    monkeypatch.setattr(reader, "get_temporary_folder", lambda _: folder)

    async def record_size(intake, mailbox, raw, **options):
        sizes.append(len(raw))
        return await receive(intake, mailbox, raw, **options)

    monkeypatch.setattr(Intake, "receive", record_size)
    async with open_shop(tmp_path) as shop:
        await shop.add(box)
        box.put(make_mail("large", padding=20_000))
        await until("an attempt", lambda: bool(sizes), lambda: sizes)
        folder.mkdir()
        await shop.expect("large")
        assert sizes[0] == 2000 < 20_000 < sizes[-1]
