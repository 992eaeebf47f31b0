"""Two agents with two tabs each write letters over a bad network, around one conversation."""

import functools

from tests.features.email.model import checks, story
from tests.features.email.model.checks import require
from tests.features.email.model.ledger import MARK, Letter
from tests.features.email.model.tabs import Request, Row, Screen, Tab, list_words
from tests.features.email.model.witness import Witness, make_file
from zmqchat.features.email.letters.unseen import name_answer

COLLEAGUES = ("sam", "root")
MAILBOX = "support"
WEIGHTS: dict[str, int] = {}
step = functools.partial(story.step, weights=WEIGHTS)


class Network(story.Story):
    """The tabs, and the fate of their requests."""

    async def open_desks(self) -> None:
        self.log.append("")
        self.question = self.draft(self.people[0], to=[f"{MAILBOX}@shop.example"])
        await self.ask(self.question)
        self.matter = self.question.matter
        self.path = f"/api/conversations/{self.matter.conversation}"
        self.witness = Witness(self.shop, self.matter)
        self.witness.rows.add(Row("mail", "", self.question.mark))
        self.requests: list[Request] = []
        screen = await self.read_screen()
        self.tabs = [Tab(agent, self.new_mark("tab"), screen) for agent in COLLEAGUES * 2]

    def new_id(self) -> str:
        return f"{next(self._numbers):032}"

    async def read_screen(self) -> Screen:
        entries = await self.shop.call(f"{self.path}/entries")
        answers = await self.shop.call(f"{self.path}/scheduled")
        seen = {
            "seq": self.shop.rows[self.matter.conversation]["lastSeq"],
            "entry": max((one["id"] for one in entries), default=0),
            "held": [name_answer(one["clientId"], one["msg"]) for one in answers],
        }
        return Screen(seen, frozenset(self.witness.rows))

    async def submit(self, tab: Tab, request: Request) -> None:
        self.requests.append(request)
        if self.chance(0.65):
            await self.complete(tab)
        elif self.chance(0.5):
            await self.arrive(request, "without a response")
        else:
            self.log[-1] += f"\n    lost or late: {request}"

    async def arrive(self, request: Request, how: str):
        self.log[-1] += f"\n    {how}: {request}"
        record = await self.witness.deliver(request)
        self.log[-1] += f" -> {self.witness.outcomes[-1]}"
        return record

    async def complete(self, tab: Tab) -> None:
        """Its pending request arrives, and so does the response."""
        request = tab.pending
        record = await self.arrive(request, "with a response")
        if record is None:
            tab.screen = await self.read_screen()
            await self.submit(tab, tab.change("save"))
        elif request.is_missing_from(record):
            tab.begin(self.new_id(), tab.content)
            await self.submit(tab, tab.change("save"))
        else:
            tab.show(record)

    @step(8)
    async def retry(self):
        await self.complete(self.pick(one for one in self.tabs if one.pending))

    @step(16)
    async def arrive_late_or_again(self):
        letter_id = self.pick(self.requests[-story.RECENT :]).id
        requests = [one for one in self.requests if one.id == letter_id]
        for request in self.rng.sample(requests, min(3, len(requests))):
            await self.arrive(request, "late")

    @step(3)
    async def reload(self):
        tab = self.pick(self.tabs)
        tab.reload(self.new_mark("tab"))
        tab.screen = await self.read_screen()


class DeskStory(Network):
    """What the agents and the customer do."""

    weights = WEIGHTS

    def _pick_writing(self) -> Tab:
        return self.pick(one for one in self.tabs if one.is_writing)

    async def _edit(self, tab: Tab) -> None:
        """The new mark comes first, which is where the ledger looks for a letter's own."""
        content = dict(tab.content)
        content["msg"] = f"{self.new_mark('text')} {content['msg']}".strip()
        if self.chance(0.4):
            content[self.pick(["cc", "bcc"])] = self.pick([[], [self.new_address()]])
        if content["kind"] != "answer" and self.chance(0.3):
            content["to"] = self.new_address()
        if len(content["files"]) < 3 and self.chance(0.2):
            name = f"{self.new_mark('file')}.pdf"
            place = content["conversation"] or tab.agent
            file = await self.shop.upload(tab.agent, place, name, make_file(name))
            content["files"] = [*content["files"], file]
        tab.content = content

    @step(4)
    async def begin(self):
        tab = self.pick(one for one in self.tabs if not (one.pending or one.is_writing))
        await self._begin(tab, self.pick(["answer", "forward", "new"]))
        await self._edit(tab)
        await self.submit(tab, tab.change("save"))

    async def _begin(self, tab: Tab, kind: str) -> None:
        name = self.matter.conversation
        content = {"kind": kind, "conversation": name, "to": self.new_address()}
        content |= {"msg": "", "cc": [], "bcc": [], "files": []}
        if kind == "answer":
            defaults = await self.shop.call(f"/api/letter-defaults?conversation={name}")
            content |= {field: defaults[field] for field in ("to", "cc", "replyRoute")}
            content["quote"] = self.chance(0.5)
        elif kind == "forward":
            content["forward"] = max(
                one["id"] for one in await self.shop.call(f"{self.path}/mails")
            )
        else:
            content |= {"conversation": None, "mailbox": MAILBOX, "subject": self.new_mark("topic")}
        tab.begin(self.new_id(), content)
        tab.question = None if kind == "new" else self.question
        tab.screen = await self.read_screen()

    @step(8)
    async def open_the_other_tabs_letter(self):
        records = self.witness.records
        tab, other = self.pick(
            (tab, other)
            for tab in self.tabs
            for other in self.tabs
            if tab is not other and tab.agent == other.agent and not tab.pending
            if records.get(other.id, {}).get("content")
        )
        tab.show(records[other.id])
        tab.question = other.question

    @step(10)
    async def type(self):
        tab = self._pick_writing()
        await self._edit(tab)
        await self.submit(tab, tab.change("save"))

    @step(14)
    async def send(self, tab: Tab | None = None):
        """The last change has not been saved."""
        tab = tab or self._pick_writing()
        await self._edit(tab)
        fields = {}
        if tab.content["kind"] == "answer":
            fields = {"seen": tab.screen.seen, "done": self.chance(0.4)}
        await self.submit(tab, tab.change("send", **fields))

    @step(2)
    async def answer_at_the_same_time(self):
        idle = [one for one in self.tabs if not one.pending]
        tabs = [self.pick(one for one in idle if one.agent == agent) for agent in COLLEAGUES]
        for tab in tabs:
            await self._begin(tab, "answer")
        for tab in self.rng.sample(tabs, len(tabs)):
            await self.send(tab)

    @step(3)
    async def just_miss_a_row(self):
        """An older screen lacks several rows, and any of them would stop the answer."""
        tab = self.pick(one for one in self.tabs if not one.pending)
        await self._begin(tab, "answer")
        await self.pick([self.receive_a_mail, self.add_a_note, self.take_over])()
        await self.send(tab)

    @step(10)
    async def undo(self):
        tab = self.pick(one for one in self.tabs if one.state == "held" and not one.pending)
        version = tab.replaces[0]
        send = self.witness.held.get(tab.id)
        if send and send.version == version and self.chance(0.3):
            tab.ask("cancel", {"act": "cancel"})
            await self.complete(tab)
        else:
            await self.submit(tab, tab.ask("undo", {"version": version}))

    @step(4)
    async def undo_before_the_response(self):
        tab = self.pick(one for one in self.tabs if one.pending and one.pending.act == "send")
        body = {name: tab.pending.body[name] for name in ("version", "replaces", "content")}
        await self.submit(tab, tab.ask("undo", body))

    @step(6)
    async def discard(self):
        tab = self._pick_writing()
        self.witness.finished |= list_words(tab.content)
        await self.submit(tab, tab.change("discard"))

    @step(2)
    async def receive_a_mail(self):
        self.question = self.draft(self.matter.contact, self.question, cc=[self.new_address()])
        await self.ask(self.question)
        self.witness.rows.add(Row("mail", "", self.question.mark))

    @step(2)
    async def add_a_note(self):
        row = Row("note", self.pick(COLLEAGUES), self.new_mark("text"))
        self.log[-1] += f": {row}"
        await self.shop.call(f"{self.path}/entries", {"msg": row.key}, row.author)
        self.witness.rows.add(row)

    @step(1)
    async def take_over(self):
        """Only the last takeover matters."""
        assignee = (await self.witness.read_case())["assignee"]
        agent = self.pick(one for one in COLLEAGUES if one != assignee)
        self.log[-1] += f": {agent}"
        await self.shop.call(f"{self.path}/case", {"act": "take", "seen": assignee}, agent)
        self.witness.rows = {one for one in self.witness.rows if one.kind != "takeover"}
        self.witness.rows.add(Row("takeover", agent, self.new_mark("take")))

    @step(4)
    async def end_a_hold(self):
        send = self.pick(self.witness.held.values())
        content = send.content
        await self.shop.end_hold(send.id)
        letter = self._expect_letter(send)
        await self.shop.look()
        found = self.shop.find(letter.mark)
        require(len(found) == 1, "a Send did not become one message", send, found)
        matter = self.matter
        if content["kind"] != "answer":
            matter = self.ledger.open(content["to"], MAILBOX, letter.topic, found[0])
        missed = [one for one in matter.questions if Row("mail", "", one.mark) not in send.rows]
        await self._record_answer(matter, letter, {content["to"], *content["cc"]})
        matter.questions = missed
        await self.witness.check_mail(send, self.shop.sent[-1])
        await checks.check_all(self.shop, self.ledger)

    def _expect_letter(self, send: Request) -> Letter:
        content = send.content
        topic = self.matter.topic if send.question else content["subject"]
        letter = Letter(MARK.findall(content["msg"])[0], "", [], topic, is_ours=True)
        letter.text = content["msg"]
        letter.bcc = content["bcc"]
        if content["kind"] == "forward":
            letter.forwarded = send.question
        if letter.forwarded or (send.question and content["quote"]):
            letter.text += f" {send.question.new_text}"
        return letter

    async def check(self) -> None:
        expected = sum(one.is_ours for one in self.ledger.letters)
        require(len(self.shop.sent) == expected, "a mail left twice, or without a Send", expected)

    async def finish(self) -> None:
        """The network recovers. Each word must have left, be in a draft, or have been discarded."""
        self.log.append("at the end")
        while any(one.pending for one in self.tabs):
            await self.retry()
        for request in self.requests:
            if request.act == "send":
                await self.arrive(request, "late")
        while self.witness.held:
            await self.end_a_hold()
        lost = {word for one in self.requests for word in list_words(one.content)}
        lost -= self.witness.finished
        for agent in COLLEAGUES:
            lost -= await self.witness.check_lists(agent)
        require(not lost, "a text disappeared", lost)
        await self.check()
        await super().finish()
