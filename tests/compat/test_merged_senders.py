"""Release 0.8 stored all buyers of a marketplace under its shared address.

Each test loads a scene that it has written. Unless a test says otherwise, a mail is from `MARKET`,
has passed DMARC, and has its buyer's tagged address as Reply-To.
"""

import asyncio
import contextlib
import itertools
import json
from types import SimpleNamespace

import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.compat.write_stores import restore
from tests.features.email.model.sink import Sink
from tests.features.email.reading.mails import mail
from tests.features.importing.sources.archive.archives import export_archive, import_archive
from tests.features.privacy.copies import places
from tests.settings.admin import admin_node
from tests.support.accounts import ask, data_of
from tests.support.client import eventually
from tests.support.jobs import SENDERS, keep_running
from tests.support.processes import PATIENCE_S
from tests.support.releases import V0_8
from tests.web.one_node import one_node
from zmqchat.cli.diagnosis.mail_checks import check_shared_addresses
from zmqchat.cli.privacy import _open_repaired
from zmqchat.config import Config, MailboxConfig
from zmqchat.features.backup import backup
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.migrate import migrate
from zmqchat.store.db.transactions import open_database
from zmqchat.store.jobs.conversion import convert_old_data

pytestmark = pytest.mark.long

MARKET = "orders@market.example"
ONLY_SQLITE = pytest.mark.parametrize("make_db", ["sqlite"], indirect=True)

_numbers = itertools.count()


def tag(name, address=MARKET):
    return address.replace("@", f"+{name}@")


@pytest.fixture
def db(unmigrated_db):
    return unmigrated_db


def load(db, scene):
    """Load and migrate a scene. Its data is not converted yet."""
    restore(db, V0_8, f"market-{scene}")
    migrate(dialect_from_url(db.url))
    assert len(db.run("SELECT DISTINCT address FROM channel_address")) == 1


def find(db, *texts):
    """Return the conversation of each customer's text."""
    messages = db.run("SELECT sender, msg FROM message")
    return [next(name for name, msg in messages if text in msg) for text in texts]


class Market:
    """What the buyers and an admin do on a node."""

    def __init__(self, shop, sink):
        self.shop, self.sent, self.url = shop, sink.sent, shop.url

    async def diagnose(self):
        findings = check_shared_addresses(self.shop.services.config)
        return [one.text for one in await asyncio.to_thread(list, findings)]

    async def call(self, path, body=None):
        return data_of(await ask(self.url + path, self.shop.person, body))

    async def write(self, name, text, subject="Tent", sender=MARKET, **headers):
        """Hand over a buyer's mail, and return its conversation, or None."""
        path = "/api/mailboxes/support"
        token = (await self.call(f"{path}/token", {}))["token"]
        headers = {
            "Authentication_Results": f"mx; dmarc=pass header.from={sender.partition('@')[2]}",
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

    async def answer(self, name):
        receipt = await self.call("/api/messages", {"receiver": name, "msg": "It has left."})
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
async def open_market(folder, db, scene):
    """Start a node, which converts the scene."""
    load(db, scene)
    keep_running(SENDERS)
    with Sink() as sink:
        mailbox = {"id": "support", "address": "support@shop.example", "trusted_server": "mx"}
        mailbox |= {"smtp_server": f"127.0.0.1:{sink.port}", "smtp_security": "none"}
        mailbox |= {"conversation_per": "thread"}
        async with admin_node(
            folder, database=db.url, mailboxes=[MailboxConfig(**mailbox)]
        ) as shop:
            yield Market(shop, sink)


async def test_each_buyer_gets_her_own_threads(tmp_path, db):
    """Ann has an answer, a note and an edited name. Bob has a draft to the shared address."""
    async with open_market(tmp_path, db, "note-and-draft") as market:
        ann, pegs, bob = find(db, "Mill Road", "Are there pegs?", "waterproof")
        ((key,),) = db.run("SELECT reply_key FROM sent_mail")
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

        parent = {"In_Reply_To": f"<zm.{key}@shop.example>"}
        assert await market.write("ann", "When?", "Re: Tent", **parent) == ann
        assert await market.write("bob", "And mine?", "Re: Tent", **parent) not in (ann, None)
        for name, buyer in ((ann, "ann"), (bob, "bob")):
            assert (await market.answer(name)).recipients == [tag(buyer)]

        await market.erase(ann)
        assert not await asyncio.to_thread(places, db, "Mill Road", "Are there pegs", tag("ann"))
        assert "waterproof" in await market.export(bob)


@pytest.mark.parametrize(
    ("scene", "answered"),
    [
        ("mixed-proven", tag("eli")),
        ("mixed-unproven", tag("ann")),  # without a passed check, 0.8 kept the first tag
        ("mixed-outsider", MARKET),  # Eli's Reply-To is eli@home.example
    ],
)
@ONLY_SQLITE
async def test_a_thread_of_two_buyers_is_neithers(tmp_path, db, scene, answered):
    """Eli has replied in Ann's and Gus's answered threads. Ann's second one has Dan in Cc."""
    async with open_market(tmp_path, db, scene) as market:
        *mixed, ann = find(db, "Mill Road", "Is it green?", "Is there a bag?")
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
    """Kim has written twice from kim@home.example, with the tag ``shop``."""
    async with open_market(tmp_path, db, "one-tag") as market:
        names = find(db, "Tent", "Bag")
        assert await market.list_of("kim+shop@home.example") == set(names)
        record = json.dumps(await market.call(f"/api/customers/{names[1]}?record=1"))
        assert "Refund agreed" in record
        assert "Kim Ashby" in await market.export(names[1])
        assert await market.write("shop", "Me again.", "Pegs", "kim@home.example") is None
        assert await market.diagnose() == []


async def test_the_shared_address_owns_no_buyer(tmp_path, db):
    """Eli has replied in Gus's thread."""
    async with open_market(tmp_path, db, "four-buyers") as market:
        ann, mixed, bob = find(db, "Mill Road", "Is it green?", "waterproof")
        path = f"/api/customers/nobody/erasure?email={MARKET}"

        await market.erase("nobody", email=MARKET)

        assert (await market.call(path))["unproven"] == sorted([ann, mixed, bob])
        for name, text in ((ann, "Mill Road"), (bob, "waterproof")):
            assert text in await market.export(name)
        assert places(db, "Or red")  # an export of that thread leaves out other writers


@ONLY_SQLITE
async def test_a_restore_repeats_one_buyers_erasure_for_her_alone(tmp_path, db):
    load(db, "two-buyers")
    (ann,) = find(db, "Mill Road")
    await asyncio.to_thread(backup.save, db.url, file := tmp_path / "old.backup")
    with open_database(db.url) as transactions:
        convert_old_data(transactions, DATA)
        privacy.erase(transactions, DATA, ann, desk="desk")
    assert backup.restore(db.url, DATA, file, desk="desk").erasures == 1
    assert [bool(places(db, one)) for one in ("Mill Road", "waterproof")] == [False, True]


@ONLY_SQLITE
async def test_doctor_names_blocks_and_spam_rules_until_they_are_corrected(tmp_path, db):
    """Max's mail was marked as spam, and Ann was blocked."""
    async with open_market(tmp_path, db, "blocked") as market:

        async def act(name, action):
            await market.call(f"/api/conversations/{name}/case", {"act": action})

        names = find(db, "I am ann.", "I am bob.", "I am max.")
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
    load(db, "one-buyer")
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
    load(db, "one-buyer")
    if first == "node":
        async with one_node(tmp_path, database=db.url):
            pass
    else:
        with _open_repaired(Config(nodes=[], database=db.url)):
            pass
    assert db.run("SELECT address FROM channel_address") == [(tag("ann"),)]
