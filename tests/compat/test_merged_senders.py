"""Release 0.8 stored all buyers of a marketplace under its shared address."""

import asyncio
import contextlib
import itertools
import json
from types import SimpleNamespace

import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.features.email.model.sink import Sink
from tests.features.email.reading.mails import mail
from tests.features.importing.sources.archive.archives import export_archive, import_archive
from tests.features.privacy.copies import places
from tests.settings.admin import admin_node
from tests.support.accounts import ask, data_of
from tests.support.client import eventually
from tests.support.cluster_processes import DEFAULTS, ClusterProcesses
from tests.support.jobs import SENDERS, keep_running
from tests.support.processes import PATIENCE_S
from tests.support.releases import V0_8, by_release, unpack
from tests.web.one_node import one_node
from zmqchat.cli.diagnosis.mail_checks import check_shared_addresses
from zmqchat.cli.privacy import _open_repaired
from zmqchat.config import MailboxConfig, Node
from zmqchat.features.backup import backup
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.store.db.transactions import open_database
from zmqchat.store.jobs.conversion import convert_old_data

pytestmark = [pytest.mark.long, pytest.mark.cluster]

MARKET = "orders@market.example"
ONLY_SQLITE = pytest.mark.parametrize("make_db", ["sqlite"], indirect=True)

_numbers = itertools.count()


def tag(name, address=MARKET):
    return address.replace("@", f"+{name}@")


def forget_conversion(db):
    db.run("DELETE FROM setting WHERE `key` = 'old_data_converted'")


class Market:
    """Uses the node at ``url``: that of 0.8 until `upgrade`."""

    def __init__(self, shop, cluster, sink):
        self.shop, self.cluster, self.sent, self.url = shop, cluster, sink.sent, cluster.urls[0]

    async def upgrade(self):
        await asyncio.to_thread(self.cluster.stop, "n1")
        self.url = self.shop.url
        await self.shop.services.store.write(convert_old_data, DATA)

    async def diagnose(self):
        findings = check_shared_addresses(self.shop.services.config)
        return [one.text for one in await asyncio.to_thread(list, findings)]

    async def call(self, path, body=None):
        return data_of(await ask(self.url + path, self.shop.person, body))

    async def write(self, name, text, subject="Tent", sender=MARKET, dmarc="pass", **headers):
        """Hand over a buyer's mail, and return its conversation, or None."""
        path = "/api/mailboxes/support"
        token = (await self.call(f"{path}/token", {}))["token"]
        headers = {
            "Authentication_Results": f"mx; dmarc={dmarc} header.from={sender.partition('@')[2]}",
            "From": f"{name.title()} via Market <{sender}>",
            "Reply_To": tag(name, sender),
            "Message_ID": f"<{next(_numbers)}@x>",
        } | headers
        await AsyncHTTPClient().fetch(
            f"{self.url}{path}/mail",
            method="POST",
            body=mail(text, Subject=subject, **headers),
            headers={"Authorization": f"Bearer {token}", "Content-Type": "message/rfc822"},
            request_timeout=PATIENCE_S,
        )
        rows = await self.call("/api/conversations?list=all")
        return next((row["conversation"] for row in rows if text in str(row["lastMessage"])), None)

    async def answer(self, name, text="It has left."):
        receipt = await self.call("/api/messages", {"receiver": name, "msg": text})
        await eventually(
            lambda: self.call(f"/api/conversations/{name}/delivery"),
            lambda found: (
                (receipt["message"]["seq"], "sent")
                in [(one["seq"], one["state"]) for one in found["states"]]
            ),
        )
        return self.sent[-1]

    async def export(self, name):
        return (await self.shop.ask(f"/api/customers/{name}/export")).body.decode()

    async def erase(self, name, **body):
        path, body = f"/api/customers/{name}/erasure", {"confirm": "erase", **body}
        await eventually(
            lambda: self.shop.ask(path, body), lambda got: got.code != 503 and data_of(got)["done"]
        )

    async def list_of(self, address):
        rows = await self.call(f"/api/conversations?list=all&contact={address.replace('+', '%2B')}")
        return {row["conversation"] for row in rows}


@contextlib.asynccontextmanager
async def open_market(folder, db):
    """A node of 0.8, beside one of this version that has yet to convert the data."""
    keep_running(SENDERS)
    unpack(V0_8, release := folder / V0_8)
    with Sink() as sink:
        mailbox = {"id": "support", "address": "support@shop.example", "trusted_server": "mx"}
        mailbox |= {"smtp_server": f"127.0.0.1:{sink.port}", "smtp_security": "none"}
        mailbox |= {"conversation_per": "thread"}
        cluster = ClusterProcesses(
            folder,
            nodes=1,
            own_argv=by_release(release, ()),
            database=db.url,
            auth={"mode": "accounts"},
            mailboxes=[mailbox],
        )
        own = {"mailboxes": [MailboxConfig(**mailbox)], "nodes": [Node("new", "127.0.0.1:0")]}
        async with admin_node(folder, database=db.url, cluster=DEFAULTS["cluster"], **own) as shop:
            forget_conversion(db)
            with cluster:
                yield Market(shop, cluster, sink)


async def test_each_buyer_gets_her_own_threads(tmp_path, db):
    async with open_market(tmp_path, db) as market:
        ann = await market.write("ann", "Send it to 4 Mill Road.")
        pegs = await market.write("ann", "Are there pegs?", "Pegs")
        bob = await market.write("bob", "Is it waterproof?")
        ours = await market.answer(ann)
        await market.call(f"/api/customers/{ann}/note", {"text": "Refund agreed"})
        await market.call(f"/api/customers/{ann}", {"displayName": "Ann Ashby", "edit": True})
        content = {"kind": "answer", "conversation": bob, "to": MARKET, "msg": "Yes, it is."}
        await market.call(
            f"/api/drafts/{'a' * 32}", {"version": "tab12345.1", "replaces": [], "content": content}
        )
        before = (
            await ask(f"{market.url}/api/customers/{bob}/export", market.shop.person)
        ).body.decode()
        assert all(one in before for one in ("Mill Road", "Refund", "Ashby"))

        await market.upgrade()

        (finding,) = await market.diagnose()
        assert f"note or fields about {MARKET}" in finding
        assert await market.list_of(tag("ann")) == {ann, pegs}
        assert await market.list_of(tag("bob")) == {bob}
        export = await market.export(bob)
        assert "waterproof" in export
        for secret in ("Mill Road", "Refund", "Ashby", tag("ann")):
            assert secret not in export
        assert (await market.call(f"/api/drafts/{'a' * 32}"))["content"]["to"] == tag("bob")
        (card,) = await market.call(f"/api/conversations/{bob}/mails")
        assert (card["sender"]["address"], card["via"]["address"]) == (tag("bob"), MARKET)

        parent = {"In_Reply_To": ours.mail["Message-ID"].strip()}
        assert await market.write("ann", "When?", "Re: Tent", **parent) == ann
        assert await market.write("bob", "And mine?", "Re: Tent", **parent) not in (ann, None)
        for name, buyer in ((ann, "ann"), (bob, "bob")):
            assert (await market.answer(name)).recipients == [tag(buyer)]

        await market.erase(ann)
        assert not await asyncio.to_thread(places, db, "Mill Road", "Are there pegs", tag("ann"))
        assert "waterproof" in await market.export(bob)


@pytest.mark.parametrize(
    ("dmarc", "second", "answered"),
    [
        ("pass", tag("eli"), tag("eli")),
        ("none", tag("eli"), tag("ann")),  # without a passed check, 0.8 kept the first tag
        ("pass", "eli@home.example", MARKET),
    ],
)
@ONLY_SQLITE
async def test_a_thread_of_two_buyers_is_neithers(tmp_path, db, dmarc, second, answered):
    async with open_market(tmp_path, db) as market:
        mixed = []
        for first, text in (("ann", "Send it to 4 Mill Road."), ("gus", "Is it green?")):
            mixed.append(await market.write(first, text, Message_ID=f"<{first}@x>"))
            await market.answer(mixed[-1], f"Dear {first}, it has left.")
            reply = {"In_Reply_To": f"<{first}@x>", "dmarc": dmarc, "Reply_To": second}
            question = f"Can I collect it from {first}?"
            assert await market.write("eli", question, "Re: Tent", **reply) == mixed[-1]
        ann = await market.write("ann", "Is there a bag?", "Bag", dmarc=dmarc, Cc=tag("dan"))

        await market.upgrade()

        export = await market.export(ann)
        assert [one in export for one in ("bag?", "Mill Road", "collect")] == [True, True, False]
        assert "green" not in await market.export(mixed[0])
        assert await market.list_of(tag("ann")) == {ann}
        assert (await market.answer(mixed[0])).recipients == [answered]
        (finding,) = await market.diagnose()
        assert all(name in finding for name in mixed)
        preview = await market.call(f"/api/customers/nobody/erasure?email={MARKET}")
        assert (preview["proven"], preview["unproven"]) == ([], sorted([ann, *mixed]))
        await market.erase(ann)
        assert not await asyncio.to_thread(places, db, "Mill Road", "Dear ann", tag("ann"))
        for text in ("collect it from ann", "Dear gus"):
            assert await asyncio.to_thread(places, db, text)


@ONLY_SQLITE
async def test_a_person_with_one_tag_keeps_her_note_name_and_block(tmp_path, db):
    async with open_market(tmp_path, db) as market:
        names = [
            await market.write("shop", one, one, "kim@home.example") for one in ("Tent", "Bag")
        ]
        await market.call(f"/api/customers/{names[0]}/note", {"text": "Refund agreed"})
        await market.call(f"/api/customers/{names[0]}", {"displayName": "Kim Ashby", "edit": True})
        await market.call(f"/api/conversations/{names[0]}/case", {"act": "block"})

        await market.upgrade()

        assert await market.list_of("kim+shop@home.example") == set(names)
        record = json.dumps(await market.call(f"/api/customers/{names[1]}?record=1"))
        assert "Refund agreed" in record
        assert "Kim Ashby" in await market.export(names[1])
        assert await market.write("shop", "Me again.", "Pegs", "kim@home.example") is None
        assert await market.diagnose() == []


async def test_the_shared_address_owns_no_buyer(tmp_path, db):
    async with open_market(tmp_path, db) as market:
        ann = await market.write("ann", "Send it to 4 Mill Road.")
        mixed = await market.write("gus", "Is it green?", Message_ID="<gus@x>")
        assert await market.write("eli", "Or red?", "Re: Tent", In_Reply_To="<gus@x>") == mixed
        path = f"/api/customers/nobody/erasure?email={MARKET}"
        bob = await market.write("bob", "Is it waterproof?")
        await market.upgrade()

        await market.erase("nobody", email=MARKET)

        assert (await market.call(path))["unproven"] == sorted([ann, mixed, bob])
        for name, text in ((ann, "Mill Road"), (bob, "waterproof")):
            assert text in await market.export(name)
        assert places(db, "Or red")  # an export of that thread leaves out other writers


@ONLY_SQLITE
async def test_a_restore_repeats_one_buyers_erasure_for_her_alone(tmp_path, db):
    async with open_market(tmp_path, db) as market:
        ann = await market.write("ann", "Send it to 4 Mill Road.")
        await market.write("bob", "Is it waterproof?")
    await asyncio.to_thread(backup.save, db.url, file := tmp_path / "old.backup")
    with open_database(db.url) as transactions:
        convert_old_data(transactions, DATA)
        privacy.erase(transactions, DATA, ann, desk="desk")
    assert backup.restore(db.url, DATA, file, desk="desk").erasures == 1
    assert [bool(places(db, one)) for one in ("Mill Road", "waterproof")] == [False, True]


@ONLY_SQLITE
async def test_doctor_names_blocks_and_spam_rules_until_they_are_corrected(tmp_path, db):
    async with open_market(tmp_path, db) as market:

        async def act(name, action):
            await market.call(f"/api/conversations/{name}/case", {"act": action})

        names = [await market.write(one, f"I am {one}.") for one in ("ann", "bob", "max")]
        await market.call(f"/api/conversations/{names[2]}/spam", {})
        await act(names[0], "block")
        await market.upgrade()

        rule, block = await market.diagnose()
        assert f"a spam rule for {MARKET}" in rule
        assert f"a block of {MARKET}" in block
        assert all(name in block for name in names)

        await market.call("/api/mailboxes/support/sender-rules", {"sender": MARKET, "action": None})
        for name in names:
            await act(name, "unblock")
        await act(names[0], "block")
        assert await market.diagnose() == []
        assert await market.write("bob", "Where is my tent?")


@ONLY_SQLITE
async def test_threads_from_an_archive(tmp_path, db):
    async with open_market(tmp_path, db) as market:
        await market.write("ann", "Send it to 4 Mill Road.")
        archive = await export_archive(db, tmp_path / "archive.zip")

    other = SimpleNamespace(url=f"sqlite:///{tmp_path}/imported.db")
    for _ in range(2):
        import_archive(other, archive)
        with open_database(other.url) as transactions:
            stored = transactions.database.execute_sql("SELECT address FROM channel_address")
            assert stored.fetchall() == [(tag("ann"),)]


@ONLY_SQLITE
@pytest.mark.parametrize("first", ["node", "command"])
async def test_the_first_node_or_privacy_command_converts_the_data(tmp_path, db, first):
    async with open_market(tmp_path, db) as market:
        await market.write("ann", "Send it to 4 Mill Road.")
        config = market.shop.services.config
    if first == "node":
        async with one_node(tmp_path, database=db.url):
            pass
    else:
        with _open_repaired(config):
            pass
    assert db.run("SELECT address FROM channel_address") == [(tag("ann"),)]
