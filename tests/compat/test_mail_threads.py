"""Release 0.4 kept all threads of an address in one conversation."""

import contextlib
import itertools

import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.compat.write_stores import NO_MESSENGERS, restore
from tests.features.email.model.sink import Sink
from tests.features.email.reading.mails import mail
from tests.settings.admin import admin_node
from tests.store.stores import TempSqlite
from tests.support.accounts import ask, data_of
from tests.support.client import eventually
from tests.support.jobs import SENDERS, keep_running
from tests.support.processes import PATIENCE_S
from tests.support.releases import V0_4
from zmqchat.config import Mail, MailboxConfig

pytestmark = pytest.mark.long

ANN, BOB, EVA = "ann@home.example", "bob@home.example", "eva@home.example"
MODES = pytest.mark.parametrize("mode", ["sender", "thread"])

_numbers = itertools.count()


class Program:
    """An admin's requests to a node."""

    def __init__(self, url, admin):
        self.url, self.admin = url, admin

    async def call(self, path, body=None):
        return data_of(await ask(self.url + path, self.admin, body))

    async def post(self, sender, subject, **headers):
        number = next(_numbers)
        text, path = f"What about number {number}?", "/api/mailboxes/support"
        token = (await self.call(f"{path}/token", {}))["token"]
        await AsyncHTTPClient().fetch(
            f"{self.url}{path}/mail",
            method="POST",
            body=mail(text, From=sender, Subject=subject, Message_ID=f"<{number}@x>", **headers),
            headers={"Authorization": f"Bearer {token}", "Content-Type": "message/rfc822"},
            request_timeout=PATIENCE_S,
        )
        return text

    async def receive(self, sender, subject, **headers):
        """Hand over a mail, and return its conversation."""
        text = await self.post(sender, subject, **headers)
        rows = await self.call("/api/conversations")
        (name,) = (row["conversation"] for row in rows if text in str(row["lastMessage"]))
        return name

    async def answer(self, name):
        receipt = await self.call("/api/messages", {"receiver": name, "msg": "It has left."})
        sent = (receipt["message"]["seq"], "sent")
        await eventually(
            lambda: self.call(f"/api/conversations/{name}/delivery"),
            lambda found: sent in [(one["seq"], one["state"]) for one in found["states"]],
        )

    async def texts(self, name):
        return [one["msg"] for one in await self.call(f"/chatMsg/getHistoryChat/{name}")]

    async def states(self):
        rows = await self.call("/api/conversations")
        return {
            row["conversation"]: "waiting" if row["case"]["waitingSince"] else row["case"]["status"]
            for row in rows
        }


def choose(mode):
    """A mailbox without the key changes to threads with the upgrade."""
    return {"conversation_per": mode} if mode == "sender" else {}


@contextlib.asynccontextmanager
async def mailing_node(folder, db, mode):
    keep_running(SENDERS)
    with Sink() as sink:
        smtp = {"smtp_server": f"127.0.0.1:{sink.port}", "smtp_security": "none"}
        mailbox = MailboxConfig(
            id="support", address="support@shop.example", **smtp, **choose(mode)
        )
        async with admin_node(folder, database=db.url, mailboxes=[mailbox]) as shop:
            yield Program(shop.url, shop.person), sink


@MODES
async def test_stored_threads_stay_together(unmigrated_db, tmp_path, mode):
    restore(db := unmigrated_db, V0_4)
    tent, invoice = (key for (key,) in db.run("SELECT reply_key FROM sent_mail ORDER BY id"))
    ((eva,),) = db.run(f"SELECT customer FROM channel_address WHERE address = '{EVA}'")
    async with admin_node(
        tmp_path, database=db.url, mail=Mail(internal=True), messenger_urls=NO_MESSENGERS
    ) as shop:
        changes = {"enabled": True, "imap_server": None, "smtp_server": None}
        await shop.change("mailbox/support", changes | choose(mode))
        program = Program(shop.url, shop.person)
        texts, threads = await program.texts(eva), (await shop.delivery(eva))["channel"]["threads"]
        assert sorted(one["seqs"] for one in threads) == [[1, 2, 6], [3, 4, 5], [7]]
        for subject, headers in (
            ("Re: Tent", {"In_Reply_To": f"<zm.{tent}@shop.example>"}),
            ("AW: Invoice", {"References": f"<zr.{invoice}@shop.example>"}),
            ("Re: Tent", {"To": f"support+{tent}@shop.example"}),
        ):
            assert await program.receive(EVA, subject, **headers) == eva
        assert (await program.receive(EVA, "Pegs") == eva) == (mode == "sender")
        assert (await program.texts(eva))[:7] == texts


@MODES
async def test_threads_that_0_4_left_unanswered_do_not_reopen(tmp_path, mode):
    """Ann and Bob have started two threads each. Only the second was answered, and Bob is done."""
    restore(db := TempSqlite(tmp_path), V0_4, "unanswered-threads")
    names = dict(db.run("SELECT address, customer FROM channel_address"))
    ann, bob = names[ANN], names[BOB]
    keys = [key for (key,) in db.run("SELECT reply_key FROM sent_mail ORDER BY id")]
    stored = db.run(f"SELECT msg FROM message WHERE '{ann}' IN (sender, receiver) ORDER BY seq")
    async with mailing_node(tmp_path, db, mode) as (program, sink):
        assert await program.states() == {ann: "open", bob: "done"}
        assert await program.texts(ann) == [text for (text,) in stored]
        assert len(stored) == 3
        for sender, key in zip((ANN, BOB), keys, strict=True):
            parent = f"<zm.{key}@shop.example>"
            name = await program.receive(sender, "Re: Opening hours", In_Reply_To=parent)
            assert (name, (await program.states())[name]) == (names[sender], "waiting")
            await program.answer(name)
            assert sink.sent[-1].recipients == [sender]
        assert await program.states() == {ann: "open", bob: "open"}

        first = {"mailbox": "support", "to": ANN, "subject": "Sale", "msg": "Now"}
        result = await program.call("/api/mails", first | {"clientId": "1"})
        found = {ann, result["conversation"], await program.receive(ANN, "Pegs")}
        assert len(found) == (1 if mode == "sender" else 3)
        await program.answer(result["conversation"])  # so that nothing is still being sent
