"""Release 0.4 kept all threads of an address in one conversation."""

import itertools

import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.compat.write_stores import NO_MESSENGERS, restore
from tests.features.email.model.sink import Sink
from tests.features.email.reading.mails import mail
from tests.settings.admin import admin_node
from tests.support.accounts import Person, ask, cookie_of, data_of
from tests.support.client import eventually
from tests.support.cluster_processes import ClusterProcesses
from tests.support.processes import PATIENCE_S
from tests.support.releases import V0_4, by_release, run, unpack
from zmqchat.config import Mail

pytestmark = pytest.mark.long

ANN, BOB, EVA = "ann@home.example", "bob@home.example", "eva@home.example"
MODES = pytest.mark.parametrize("mode", ["sender", "thread"])

_numbers = itertools.count()


class Program:
    """Uses only the routes and fields of 0.4."""

    def __init__(self, url, admin):
        self.url, self.admin = url, admin

    async def call(self, path, body=None):
        xsrf = {"X-XSRF-Token": self.admin.xsrf} if self.admin.xsrf else {}
        return data_of(await ask(self.url + path, self.admin, body, **xsrf))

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


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    unpack(V0_4, folder := tmp_path_factory.mktemp(V0_4))
    return folder


def choose(mode):
    """A mailbox without the key changes to threads with the upgrade."""
    return {"conversation_per": mode} if mode == "sender" else {}


def make_cluster(folder, release, port, mode):
    """n1 runs 0.4. Any other node runs this version."""
    mailbox = {"id": "support", "address": "support@shop.example"}
    mailbox |= {"smtp_server": f"127.0.0.1:{port}", "smtp_security": "none"}
    return ClusterProcesses(
        folder,
        nodes=1,
        own_argv=by_release(release, {"new"}),
        own_config=lambda _, config: config | {"mailboxes": [mailbox]},
        auth={"mode": "accounts"},
        mailboxes=[mailbox | choose(mode)],
    )


async def sign_in_at_0_4(cluster, release):
    config = str(cluster.folder / "n1.yaml")
    output = run(release, "-m", "zmqchat", "user", "link", "super_admin", "--config", config)
    link = output.partition("#link=")[2].split()[0]
    response = await ask(f"{cluster.urls[0]}/api/sign-in", body={"link": link})
    admin = Person("super_admin", {"Cookie": cookie_of(response)}, data_of(response)["xsrf"])
    return Program(cluster.urls[0], admin)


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
@pytest.mark.cluster
async def test_threads_that_0_4_left_unanswered_do_not_reopen(tmp_path, release, mode):
    with Sink() as sink, make_cluster(tmp_path, release, sink.port, mode) as cluster:
        program, names = await sign_in_at_0_4(cluster, release), {}
        for sender in (ANN, BOB):
            await program.receive(sender, "Cancel order 17")
            names[sender] = await program.receive(sender, "Opening hours")
            await program.answer(names[sender])
        ann, bob = names.values()
        await program.call(f"/api/conversations/{bob}/case", {"act": "done"})
        texts = await program.texts(ann)

        cluster.stop("n1")
        cluster.start("new")
        program.url = cluster.url_of["new"]
        assert await program.states() == {ann: "open", bob: "done"}
        assert await program.texts(ann) == texts
        for ours in sink.sent.copy():
            (sender,), parent = ours.recipients, ours.mail["Message-ID"].strip()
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
