"""Messages wait for their files in the backlog, which is durable and holds personal data."""

import asyncio

import pytest
from msgspec.structs import replace

from tests.features.messengers.receiving.shop import (
    ANN,
    BOB,
    ERRORS,
    Fast,
    ReceivingShop,
    Stalled,
    open_shop,
    says,
    text_file,
)
from tests.features.privacy.copies import TEXT, erase, places, run_retention
from tests.settings.admin import admin_node
from tests.support.accounts import data_of
from tests.support.client import eventually, until
from zmqchat.config import Limits, Retention
from zmqchat.errors import ErrorCode
from zmqchat.features.installed import DATA
from zmqchat.features.messengers.interface.updates import ChangedMessage, NewMessage, OutsideUser
from zmqchat.features.messengers.receiving import downloads, queries
from zmqchat.features.messengers.receiving.committing import UpdateCommitter
from zmqchat.features.messengers.receiving.files import NOT_DOWNLOADED
from zmqchat.features.privacy import privacy
from zmqchat.store.db.transactions import open_database
from zmqchat.web.uploads.received_file import QUOTA_USED


async def test_a_slow_file_delays_only_its_customer_and_survives_a_restart(tmp_path, db):
    async with open_shop(tmp_path, Stalled, database=db.url) as shop:
        await shop.receive(says("one"), says("two", files=(text_file("slow"),)), says("three"))
        await shop.receive(ChangedMessage(ANN, "two", "2", 1), says("four", quoted_id="two"))
        await shop.receive(says("other", BOB, files=(text_file("quick"),)))
        await eventually(lambda: shop.texts(BOB), ["other"])
        assert await shop.texts() == ["one"]
        stale = await shop.store.read(queries.find_next_in_backlog, (await shop.address()).customer)
    async with admin_node(tmp_path, database=db.url) as admin:
        shop = ReceivingShop(admin.node, admin.person)
        shop.messengers.add_kind(Fast)
        await eventually(shop.texts, ["one", "2", "three", "four"])
        late = stale._replace(written=replace(stale.written, files=("[late]",)))
        await UpdateCommitter(shop.services).complete(late)  # as a frozen node would
        _, file, _, quote = await shop.messages()
        assert (file.file.name, quote.reply_to) == ("slow.txt", 2)


async def test_a_missing_file_ends_as_a_placeholder(tmp_path):
    async with open_shop(tmp_path, Fast) as shop:
        files = (*map(text_file, ERRORS), text_file("huge", size=10**9))
        await shop.receive(says("See", files=files), says("Well?"))
        missing = [f"[{name}.txt: {NOT_DOWNLOADED}]" for name in ERRORS]
        huge = f"[huge.txt, 1,000,000,000 bytes: {ErrorCode.FILE_TOO_LARGE.text}]"
        await eventually(shop.texts, ["See", *missing, huge, "Well?"])


@pytest.mark.long
async def test_a_senders_files_are_limited_per_week(tmp_path, db):
    async with open_shop(tmp_path, database=db.url, limits=Limits(sender_bytes_per_week=9)) as shop:

        async def send(text, user=ANN):
            await shop.receive(says(text, user, files=(text_file("a", b"42"),)))
            return (await shop.messages(user))[-1]

        assert (await send("one")).file
        assert (await send("two")).msg == f"[a.txt, 2 bytes: {QUOTA_USED}]"
        assert (await send("other", BOB)).file
        db.run("UPDATE file SET created_at = 1")
        assert (await send("next week")).file


async def test_the_backlog_of_a_removed_account_is_still_shown(tmp_path, monkeypatch):
    monkeypatch.setattr(downloads, "DOWNLOAD_TIMEOUT_S", 0.3)
    async with open_shop(tmp_path, Stalled) as shop:
        await shop.receive(says("See", files=(text_file("slow"),)))
        data_of(await shop.post("messenger/shop/delete"))
        await eventually(shop.texts, ["See", f"[slow.txt: {NOT_DOWNLOADED}]"])


async def test_a_stale_read_does_not_hide_a_removed_accounts_backlog(tmp_path, monkeypatch):
    has_read, is_removed = asyncio.Event(), asyncio.Event()

    async def read_slowly(query, *arguments, **options):
        result = await read(query, *arguments, **options)
        if query is queries.list_backlog_customers:
            has_read.set()
            await is_removed.wait()
        return result

    async with open_shop(tmp_path, Stalled) as shop:
        read = shop.store.read
        monkeypatch.setattr(shop.store, "read", read_slowly)
        shop.services.component(downloads.BacklogWorker).wake()
        await has_read.wait()
        await shop.receive(says("See", files=(text_file("slow"),)))
        data_of(await shop.post("messenger/shop/delete"))
        await until("the removal", lambda: not shop.messengers.configured, list)
        is_removed.set()
        await eventually(shop.texts, ["See", f"[slow.txt: {NOT_DOWNLOADED}]"])


@pytest.mark.long
async def test_the_backlog_is_masked_exported_and_erased_for_good(tmp_path, db):
    user, card = OutsideUser(TEXT, TEXT, TEXT), "4242 4242 4242 4242"
    files = (replace(text_file("slow"), name=card),)
    updates = [says(TEXT, user), NewMessage(user, "b", f"{TEXT} {card}", files)]
    async with open_shop(tmp_path, Stalled, database=db.url) as shop:
        await shop.change("masking/-", {"card_numbers": True})
        name = (await shop.receive(*updates))[0].customer
        assert {"messenger_backlog.content", "messenger_message.outside_id"} < places(db, TEXT)
        assert not places(db, card)
        with open_database(db.url) as transactions:
            records = list(privacy.export(transactions, DATA, name))
        assert [one["outsideId"] for one in records if one["kind"] == "messenger message"] == [
            TEXT,
            "b",
        ]
        await asyncio.to_thread(erase, db, name)
        await shop.receive(*updates, ChangedMessage(user, TEXT, TEXT, 1))
        assert not places(db, TEXT)
        assert (await shop.receive(says("Back", user)))[0].customer not in ("", name)


async def test_retention_deletes_outside_ids_and_the_backlog(tmp_path, db):
    updates = [NewMessage(ANN, TEXT, "a"), NewMessage(ANN, "b", TEXT, (text_file("slow"),))]
    async with open_shop(tmp_path, Stalled, database=db.url) as shop:
        await shop.receive(*updates)
        db.run("UPDATE messenger_message SET at = 1")
        db.run("UPDATE messenger_backlog SET at = 1")
        await shop.change("retention/-", {"conversations_days": 30})
        await run_retention(shop.store, Retention(conversations_days=30))
        assert not places(db, TEXT)
        assert all(one.is_duplicate for one in await shop.receive(*updates))
