"""What each feature does to two related conversations.

Ann asks in the *first* conversation, and a relation adds the *second*. Each column acts on a new
pair, and its function says what the cell means. A dash does not apply, or would repeat another row.
"""

import itertools
import json

import pytest

from tests.features.email.intake.shop import verified
from tests.features.email.model.shop import open_shop
from tests.features.email.reading.mails import file, mail, multipart, part
from tests.support.accounts import ask, bearer, data_of
from tests.support.client import eventually
from tests.support.language_models.mock import MockModel
from zmqchat.config.sections.assist import AssistConfig
from zmqchat.features.auto_close.job import AutoCloser
from zmqchat.features.email.answers import channel, sent_mails
from zmqchat.features.email.answers.reply_keys import make_key
from zmqchat.features.email.intake.intake import Intake
from zmqchat.store.cases import case_entries
from zmqchat.store.messages import customer_profile

pytestmark = pytest.mark.long

TABLE = """
relation          reminder  rating  done   handover  block  spam   assist  export  erasure
forward           no        no      stays  follows   stays  stays  no      no      gone
answered_forward  no        no      stays  follows   stays  stays  no      no      stays
taken_forward     -         -       -      follows   -      -      -       -       -
moved_forward     -         -       -      stays     -      -      -       -       -
joined_forward    yes       -       -      stays     -      -      no      -       stays
bounced_forward   no        -       -      follows   -      -      -       no      gone
redirect          yes       no      done   stays     done   done   no      note    gone
duplicate         yes       no      done   follows   done   done   yes     own     gone
continued         yes       no      stays  stays     stays  stays  no      no      stays
new_mail          no        no      stays  stays     done   stays  no      own     gone
answered_mail     yes       no      -      -         -      -      -       -       -
other_thread      yes       no      stays  stays     done   stays  no      own     gone
reply_in_copy     -         -       -      -         -      -      yes     counted gone
"""
(_, *COLUMNS), *ROWS = (line.split() for line in TABLE.strip().splitlines())
DAY_MS = 86_400_000

_numbers = itertools.count()


class Pair:
    """Two conversations of new people. Only the relation's own text has ``word``."""

    def __init__(self, shop, model):
        number = next(_numbers)
        self.shop = shop
        self.model = model
        self.ann = f"ann{number}@home.example"
        self.tom = f"tom{number}@work.example"
        self.word = f"quokka{number}z"
        self.first = ""
        self.second = ""

    async def receive(self, sender, content, parent=None, **headers):
        """Return the conversation that the mail starts, if any."""
        number = next(_numbers)
        fields = {"Subject": f"Tent {number}", "Message_ID": f"<{number}@home.example>"}
        if parent is not None:
            fields["Subject"] = f"Re: {parent['Subject']}"
            fields["In_Reply_To"] = parent["Message-ID"].strip()
        raw = mail(content, **fields | verified(sender) | headers)
        before = await self.shop.list_rows("all")
        services = self.shop.services
        await services.component(Intake).receive(services.config.mailboxes[1], raw)
        return next(iter((await self.shop.list_rows("all")).keys() - before), None)

    async def send(self, msg="", **fields):
        """Send a letter, and return its conversation and its mail."""
        mark = f"text{next(_numbers)}z"
        name = await self.shop.send_letter("sam", msg=f"{mark} {msg}", **fields)
        return name, await self.await_mail(mark)

    async def await_mail(self, mark):
        async def find():
            return [one.mail for one in self.shop.sent if mark in one.marks]

        return (await eventually(find, bool))[0]

    async def call(self, name, path, body=None):
        return await self.shop.call(f"/api/conversations/{name}/{path}", body, "sam")

    async def act(self, name, act, **fields):
        seen = (await self.read_case(name)).assignee
        await self.change(name, "case", act=act, seen=seen, **fields)

    async def change(self, name, path, **fields):
        """Act as an agent who has read the conversation."""
        seq = len(await self.shop.stored_messages(name))
        await self.call(name, path, {"seq": seq, **fields})

    async def read_case(self, name):
        return await self.shop.store.read(case_entries.read_case, name)


class Relations(Pair):
    """The rows."""

    async def _ask(self, **headers):
        self.first = await self.receive(self.ann, "Where is my tent?", **headers)

    async def _forward(self, remark=""):
        await self._ask()
        (source,) = await self.call(self.first, "mails")
        fields = {"conversation": self.first, "forward": source["id"], "to": self.tom}
        self.second, sent = await self.send(remark, **fields)
        return sent

    async def forward(self):
        await self._forward(self.word)

    async def answered_forward(self):
        assert not await self.receive(self.tom, self.word, await self._forward())

    async def taken_forward(self):
        await self.answered_forward()
        await self.act(self.second, "take")

    async def moved_forward(self):
        await self.answered_forward()
        await self.act(self.second, "give", team="support")

    async def joined_forward(self):
        await self.answered_forward()
        other = await self.receive(self.tom, "When do you pay my invoice?")
        await self.change(other, "duplicate", of=self.second)

    async def bounced_forward(self):
        sent = await self._forward()
        await self.receive(self.tom, self.word, sent, Auto_Submitted="auto-replied")
        daemon = "mailer-daemon@work.example"
        await self.receive(daemon, self.word, sent, X_Failed_Recipients=self.tom)
        aside = (await self.shop.call("/api/set-aside"))["mails"]
        assert [one["reason"] for one in aside[:2]] == ["bounce", "auto-reply"]

    async def redirect(self):
        """Tom passes Ann's mail on with a remark, and the agent chooses to answer her."""
        text = (
            f"{self.word}\n\n---------- Forwarded message ---------\n"
            f"From: Ann <{self.ann}>\nDate: 4 May 2026 10:00\nSubject: Tent\n\nWhere is my tent?"
        )
        self.second = await self.receive(self.tom, text, Subject="Fwd: Tent")
        (source,) = await self.call(self.second, "mails")
        path = f"mails/{source['id']}/redirect"
        self.first = (await self.call(self.second, path, {"address": self.ann}))["conversation"]

    async def duplicate(self):
        await self.other_thread()
        await self.change(self.second, "duplicate", of=self.first)

    async def continued(self):
        """A visitor types Ann's address, and Ann replies to the e-mail with the answer."""
        shop = self.shop
        url = f"{shop.url}/api/identity"
        identity = data_of(await ask(url, body={"displayName": "Ann"}))
        self.first = identity["user"]
        shop.people["visitor"] = bearer(self.first, identity["token"])
        await shop.call("/api/messages", {"msg": "Where is my tent?"}, "visitor")
        await self.act(self.first, "give", team="support")
        await shop.store.write(customer_profile.update, self.first, {"email": self.ann})
        key = make_key(shop.store.name_hash, self.word)
        sent = sent_mails.SentMail(key, self.first, "support", self.ann)
        await shop.store.write(sent_mails.add, sent)
        parent = {"Subject": "Your question", "Message-ID": f"<zm.{key}@shop.example>"}
        self.second = await self.receive(self.ann, self.word, parent)
        assert "continued" in str(await self.call(self.first, "references"))

    async def new_mail(self):
        await self._ask()
        self.second, sent = await self.send(self.word, mailbox="support", to=self.ann, subject="Hi")
        return sent

    async def answered_mail(self):
        assert not await self.receive(self.ann, "What does it cost?", await self.new_mail())

    async def other_thread(self):
        await self._ask()
        self.second = await self.receive(self.ann, self.word)

    async def reply_in_copy(self):
        """Tom replies to all, which starts no second conversation."""
        parent = {"Subject": "Tent", "Message-ID": f"<{self.ann}>"}
        await self._ask(Cc=self.tom, Subject="Tent", Message_ID=parent["Message-ID"])
        content = multipart("mixed", part(self.word), file(b"1", "text/csv", f"{self.word}.csv"))
        assert not await self.receive(self.tom, content, parent, Cc=self.ann)


class Features(Relations):
    """The columns."""

    async def reminder(self):
        """Does the second get a reminder after the team wrote last? It is closed either way."""
        shop = self.shop
        if await self._read_status() == "done":
            await self.act(self.second, "reopen")
        await self.send(conversation=self.second)
        start_ms = shop.services.clock.now_ms() + 60_000
        for now_ms in (start_ms + DAY_MS, start_ms + 2 * DAY_MS):
            job = AutoCloser(
                shop.settings, shop.store, shop.services.chat, lambda at=now_ms: at
            ).job
            if await job.is_due():
                await job.step()
        assert await self._read_status() == "done"
        last = (await shop.stored_messages(self.second))[-1].msg
        assert "chat" not in last
        return "yes" if "Do you still need help?" in last else "no"

    async def rating(self):
        """Whether a last answer in the second, once it is done, asks for a rating."""
        await self.act(self.second, "done")
        _, sent = await self.send(conversation=self.second)
        return "yes" if "Did this help?" in sent.get_body("plain").get_content() else "no"

    async def _read_status(self):
        return "done" if (await self.read_case(self.second)).status == "done" else "stays"

    async def done(self):
        """The second's status after this action on the first; likewise for the next two."""
        await self.act(self.first, "done")
        return await self._read_status()

    async def block(self):
        await self.act(self.first, "block")
        return await self._read_status()

    async def spam(self):
        await self.change(self.first, "spam")
        return await self._read_status()

    async def handover(self):
        """Does the second follow the first from Sam's team to Anna's? Only one can read it."""
        await self.act(self.first, "give", team="sales")
        path = f"/chatMsg/getHistoryChat/{self.second}"
        codes = [(await self.shop.ask(path, who=who)).code for who in ("sam", "anna")]
        return {(200, 404): "stays", (404, 200): "follows"}[tuple(codes)]

    async def assist(self):
        """Whether the model reads the relation's text for a draft in the first."""
        prompts = []

        def reply(body):
            prompts.append(body)
            return "It ships today."

        self.model.reply = reply
        await self.call(self.first, "assist/draft", {"language": "en"})
        assert "Where is my tent?" in str(prompts)
        return "yes" if self.word in str(prompts) else "no"

    async def export(self):
        """The kind of record that has the relation's text in the first's data download."""

        def classify(record):
            return "note" if record["kind"] == "case entry" else "own"

        download = await self.shop.ask(f"/api/customers/{self.first}/export")
        records = [json.loads(line) for line in download.body.splitlines()]
        assert {classify(one) for one in records if "Where is my tent?" in str(one)} == {"own"}
        found = {classify(one) for one in records if self.word in str(one)}
        if records[-1]["kind"] == "left out":
            found.add("counted")
        return "+".join(sorted(found)) or "no"

    async def erasure(self):
        """Whether the relation's text is anywhere in the database after the first is erased."""
        await self.shop.erase(self.first)
        return "stays" if await self.shop.search_database(self.word) else "gone"


@pytest.mark.parametrize("make_db", ["sqlite"], indirect=True)
@pytest.mark.parametrize("row", ROWS, ids=lambda row: row[0])
async def test_each_feature_respects_the_relation(tmp_path, db, monkeypatch, row):
    monkeypatch.setattr(channel, "GATHER_MS", 1)
    relation, *cells = row
    expected = {column: cell for column, cell in zip(COLUMNS, cells, strict=True) if cell != "-"}
    found = {}
    with MockModel(32_768) as model:
        async with open_shop(tmp_path, db, assist=AssistConfig(**model.config)) as shop:
            await shop.call("/api/assist/test", {})
            await shop.call("/api/settings/desk/-", {"changes": {"auto_close.enabled": True}})
            for column in expected:
                pair = Features(shop, model)
                await getattr(pair, relation)()
                found[column] = await getattr(pair, column)()
    assert found == expected
