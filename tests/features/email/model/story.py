"""What people and agents do. To add a step, write a method with `step`, and update the ledger."""

import contextlib
import dataclasses
import itertools
import random
from collections import Counter
from collections.abc import Sequence

from tests.features.email.model import checks
from tests.features.email.model.checks import require
from tests.features.email.model.ledger import MAILBOXES, Ledger, Letter, Matter, list_allowed
from tests.features.email.model.shop import AGENTS, ModelShop

FORGER = "eve@else.example"
FORMS = ("info@shop.example", "noreply@shop.example", "support@shop.example", "shop@free.example")
PROGRAM_HEADERS = (
    *[{}] * 3,
    {"List-Unsubscribe": "<https://relay.example/leave>"},
    {"Auto-Submitted": "auto-generated", "X-Auto-Response-Suppress": "All"},
)
FORWARD_HEADER = "---------- Forwarded message ---------\nFrom: Kim\nDate: 5 Jan 2026\nSubject: "
MARKET, HELP_DESK = "messages@market.example", "help@supplier.example"
RECENT = 6  # people mostly react to one of the last letters, so that threads grow
WEIGHTS: dict[str, int] = {}


class ImpossibleError(Exception):
    """A step has nothing to act on."""


def step(weight: int, weights: dict[str, int] = WEIGHTS):
    def register(method):
        weights[method.__name__] = weight
        return method

    return register


class Cast:
    """The state of a story, and its random choices."""

    def __init__(self, shop: ModelShop, seed: int) -> None:
        self.shop, self.ledger, self.rng = shop, Ledger(), random.Random(seed)
        self.log: list[str] = []
        self._numbers = itertools.count(1)
        self.people = [self.new_address() for _ in range(4)]

    def new_address(self) -> str:
        return f"person{next(self._numbers)}@{self.pick(['home', 'work'])}.example"

    def new_mark(self, kind: str) -> str:
        return f"{kind}{next(self._numbers)}z"

    def chance(self, share: float) -> bool:
        return self.rng.random() < share

    def pick(self, options):
        if not (options := list(options)):
            raise ImpossibleError
        return self.rng.choice(options)

    def pick_letter(self, fits=bool) -> Letter:
        known = (one for one in self.ledger.letters if not one.matter.has_lost_topic)
        letters = sorted(filter(fits, known), key=lambda one: int(one.mark[4:-1]))
        return self.pick(letters[-RECENT:] if self.chance(0.8) else letters)

    def pick_other(self, *present: str) -> str:
        return self.pick(one for one in self.people if one not in present)

    def draft(self, author: str, parent: Letter | None = None, **fields) -> Letter:
        mark = self.new_mark("text")
        letter = Letter(mark, author, [self.pick(MAILBOXES)], self.new_mark("topic"), parent=parent)
        letter.text = f"Can you look at {mark}?"
        letter.ids = [*(parent.ids if parent else ()), f"<{next(self._numbers)}@mail.example>"]
        if parent:
            letter.to = [f"{parent.matter.mailbox}@shop.example"]
            letter.topic = parent.topic
            letter.prefix = self.pick(["Re: ", "Re: ", "AW: ", "RE: [EXTERNAL] Re: "])
            if self.chance(0.5):
                letter.text += f"\n\nOn 5 Jan 2026, somebody wrote:\n> {parent.mark}"
        return dataclasses.replace(letter, **fields)

    def enclose(self, letter: Letter, text: str) -> None:
        letter.prefix, letter.enclosed = "Fwd: ", f"{self.new_mark('text')} {text}"
        letter.text = f"See {letter.mark}.\n\n{FORWARD_HEADER}{letter.topic}\n\n{letter.enclosed}"

    async def deliver(self, letter: Letter) -> None:
        """Its copies arrive in any order, and sometimes twice."""
        self.log[-1] += f": {letter} {letter.headers or ''}"
        self.ledger.share(letter, letter.people)
        copies = letter.mailboxes * (2 if self.chance(0.1) else 1)
        for mailbox in self.rng.sample(copies, len(copies)):
            await self.shop.post(letter, mailbox)

    async def ask(self, letter: Letter) -> None:
        await self.deliver(letter)
        await self.file(letter)

    async def file(self, letter: Letter) -> None:
        await self.shop.look()
        found = self.shop.find(letter.mark)
        require(found, "a person's question is in no conversation", letter)
        self.ledger.file(letter, found[0])
        self.log[-1] += f" -> {found[0]}"


class Writers(Cast):
    """Everybody outside the shop."""

    def _first_letter(self) -> Letter:
        letter = self.draft(self.pick(self.people), is_verified=self.chance(0.8))
        if self.chance(0.6):
            letter.cc = [self.pick_other(letter.author)]
        return letter

    def _reply(self, fits=bool) -> Letter:
        parent = self.pick_letter(lambda one: one.people and not one.source and fits(one))
        return self.draft(self.pick(parent.people), parent, is_verified=self.chance(0.8))

    @step(8)
    async def write(self):
        await self.ask(self._first_letter())

    @step(2)
    async def write_to_both_mailboxes(self):
        letter = self._first_letter()
        other = self.pick(one for one in MAILBOXES if MAILBOXES[one] not in letter.mailboxes)
        self.pick([letter.to, letter.cc]).append(other)
        await self.ask(letter)

    @step(3)
    async def write_with_a_known_subject(self):
        topic, prefix = self.pick_letter().topic, self.pick(["", "Re: "])
        await self.ask(dataclasses.replace(self._first_letter(), topic=topic, prefix=prefix))

    @step(8)
    async def reply(self):
        letter = self._reply()
        if letter.parent.is_ours:  # perhaps from another help desk
            letter.headers = self.pick(PROGRAM_HEADERS)
        await self.ask(letter)

    @step(10)
    async def reply_to_all(self):
        letter = self._reply()
        letter.cc = [one for one in letter.parent.people if one != letter.author]
        if self.chance(0.3):
            letter.cc.append(self.pick_other(*letter.people))
        await self.ask(letter)

    @step(3)
    async def change_the_subject(self):
        letter = self._reply()
        letter.topic, letter.prefix = self.new_mark("topic"), self.pick(["", "Re: "])
        if self.chance(0.5):
            letter.cc = [one for one in letter.parent.people if one != letter.author]
        await self.ask(letter)

    @step(3)
    async def forward_to_the_other_mailbox(self):
        letter = self._reply()
        letter.to = [self.pick(one for one in MAILBOXES if MAILBOXES[one] not in letter.mailboxes)]
        if self.chance(0.6):  # otherwise a reply with another recipient
            self.enclose(letter, letter.parent.mark)
        await self.ask(letter)

    @step(2)
    async def reply_to_a_forwarded_letter(self):
        parent = self.pick_letter(lambda one: not one.source)
        await self.ask(self.draft(self.pick_other(*parent.people), parent))

    @step(4)
    async def use_a_form(self):
        letter = self.draft(self.pick(self.people), via=self.pick(FORMS), is_verified=False)
        letter.topic, letter.headers = "Contact form", self.pick(PROGRAM_HEADERS)
        letter.text = f"Message: {letter.text}"
        await self.ask(letter)

    @step(2)
    async def use_a_form_without_reply_to(self):
        letter = self.draft("", via=self.pick(FORMS[1:3]), topic="Contact form", is_verified=False)
        letter.text = f"Name: Kim\nEmail: {self.new_address()}\nMessage: {letter.text}"
        await self.ask(letter)

    @step(2)
    async def buy_at_a_marketplace(self):
        buyer = f"buyer{self.rng.randrange(3)}@reply.market.example"
        letter = self.draft(buyer, via="no-reply@market.example", is_verified=False)
        letter.topic, letter.prefix = "Question from a buyer", self.pick(["", "Re: "])
        letter.headers = self.pick(PROGRAM_HEADERS)
        await self.ask(letter)

    def _draft_tagged(self, sender: str, parent: Letter | None = None, author: str = "") -> Letter:
        """A marketplace has one tag per buyer, and a help desk a new one per ticket."""
        tag = f"buyer{self.rng.randrange(3)}" if sender == MARKET else self.new_mark("ticket")
        author = author or sender.replace("@", f"+{tag}@")
        return self.draft(author, parent, via=sender, is_verified=False)

    def _pick_tagged(self) -> tuple[Letter, str]:
        """Return a letter in a thread that came with a tag, and the sender of that thread."""
        letter = self.pick_letter(
            lambda one: (
                one.matter.letters[0].via in (MARKET, HELP_DESK)
                and not one.matter.letters[0].source
                and one.matter.contact in one.people
            )
        )
        return letter, letter.matter.letters[0].via

    @step(4)
    async def write_with_a_tag(self):
        letter = self._draft_tagged(self.pick([MARKET, HELP_DESK]))
        if letter.via == MARKET:
            letter.topic, letter.prefix = "Question about a listing", self.pick(["", "Re: "])
        await self.ask(letter)

    @step(4)
    async def reply_with_the_same_tag(self):
        parent, sender = self._pick_tagged()
        await self.ask(self._draft_tagged(sender, parent, parent.matter.contact))

    @step(4)
    async def reply_with_another_tag(self):
        """It refers to another buyer's mail, or to our answer to that buyer."""
        parent, sender = self._pick_tagged()
        letter = self._draft_tagged(sender, parent)
        letter.text = f"Can you look at {letter.mark}?"
        await self.ask(letter)

    @step(2)
    async def write_through_a_group(self):
        group, author = "support@shop.example", self.pick(self.people)
        letter = self.draft(author, to=[group], is_verified=False)
        letter.headers = {
            "From": self.pick([author, f"Kim via Support <{group}>"]),
            "Reply-To": self.pick([author, group]),
            "X-Original-From": author,
            "X-Google-Group-Id": "1",
            "Delivered-To": "inbox@shop.example",
            "Precedence": "list",
            "List-Id": "<support.shop.example>",
            "List-Post": f"<mailto:{group}>",
        }
        await self.ask(letter)

    @step(5)
    async def forge_a_sender(self):
        """The forger has seen a letter, or only its subject, and wants the answers."""
        letter = self._reply()
        letter.is_verified = False
        letter.cc = [one for one in letter.parent.people if one != letter.author]
        if self.chance(0.4) and letter.parent.matter.contact in letter.people:
            letter.headers = {"Reply-To": "spy@else.example"}
        else:
            letter.cc.append(FORGER)
            if self.chance(0.4):
                letter.parent, letter.ids = None, letter.ids[-1:]
        await self.ask(letter)

    @step(2)
    async def intrude(self):
        parent = self.pick_letter(lambda one: FORGER not in one.people and not one.source)
        await self.ask(self.draft(FORGER, parent, cc=parent.people))

    @step(3)
    async def send_an_absence_note(self):
        letter = self._reply(lambda one: one.is_ours)
        letter.prefix, letter.headers = "Automatic reply: ", {"Auto-Submitted": "auto-replied"}
        letter.text = f"I am out of the office until {letter.mark}."
        before = await self.shop.read_states()
        await self.deliver(letter)
        self.ledger.aside.append(letter)
        require(
            before == await self.shop.read_states(), "an absence note has changed a case", letter
        )

    @step(3)
    async def send_bulk_mail(self):
        """Filters also mark the mail of real customers."""
        news = {"Precedence": "bulk", "List-Id": "<news.example>", **PROGRAM_HEADERS[-2]}
        letter = self.draft(self.pick([self.new_address(), *self.people]))
        letter.headers = {"X-Spam-Flag": "YES"}
        if self.chance(0.4):
            letter.author, letter.headers = self.new_address(), news
        await self.deliver(letter)
        self.ledger.aside.append(letter)


class Agents(Cast):
    """Each matter is handled by the agent of its team."""

    async def _act(self, matter: Matter, path: str, **body):
        self.log[-1] += f": {matter.conversation}/{path} {body}"
        path = f"/api/conversations/{matter.conversation}/{path}"
        return await self.shop.call(path, body, AGENTS[matter.team])

    def _seen(self, matter: Matter):
        row = self.shop.rows[matter.conversation]
        return {"seen": row["case"]["assignee"], "seq": row["lastSeq"]}

    def _seq(self, letter: Letter) -> int:
        return self.shop.conversations[letter.matter.conversation].seqs[letter.mark][0]

    def _pick_open(self, fits=bool) -> Matter:
        return self.pick(one for one in self.ledger.matters if not one.is_done and fits(one))

    async def _record_answer(self, matter: Matter, letter: Letter, allowed: set[str]) -> None:
        self.ledger.share(letter, {*allowed, *letter.bcc})
        sent = await self.shop.await_sent(matter.conversation, letter.mark)
        letter.to = [one for one in sent.recipients if one not in letter.bcc] if sent else []
        questions = matter.questions.copy()
        self.log[-1] += f": {letter} in {matter.conversation}"
        self.ledger.add(matter, letter)
        checks.check_readers(self.shop, self.ledger)
        if matter.contact:
            require(matter.contact in letter.to, "an answer missed its customer", letter)
            checks.check_sent(sent, letter)
            letter.ids = f"{sent.mail['References'] or ''} {sent.mail['Message-ID']}".split()
        else:
            matter.questions = questions

    async def _answer(self, question: Letter, **fields) -> Letter:
        """With the field ``quote`` it comes from the desk, and otherwise from a program."""
        matter, mark = question.matter, self.new_mark("text")
        letter = Letter(mark, "", [], matter.topic, is_ours=True, parent=question, text=mark)
        name, agent = matter.conversation, AGENTS[matter.team]
        if "quote" in fields:
            letter.bcc = fields.get("bcc", [])
            letter.text += f" {question.new_text}" if fields["quote"] else ""
            await self.shop.send_letter(agent, msg=mark, conversation=name, **fields)
        else:
            await self.shop.call("/api/messages", {"msg": mark, "receiver": name, **fields}, agent)
        await self._record_answer(matter, letter, list_allowed(question))
        return letter

    def _pick_answerable(self) -> Letter:
        return self.pick_letter(
            lambda one: not one.is_ours and one.matter.contact and not one.matter.is_done
        )

    def _pick_last_question(self) -> Letter:
        return self.pick_letter(
            lambda one: (
                one in one.matter.questions and self._seq(one) == self._seen(one.matter)["seq"]
            )
        )

    @step(14)
    async def answer(self):
        await self._answer(self._pick_last_question())

    @step(6)
    async def answer_an_earlier_letter(self):
        question = self.pick_letter(lambda one: not one.is_ours and not one.matter.is_done)
        await self._answer(question, replyTo=self._seq(question))

    @step(6)
    async def answer_with_a_quote(self):
        question = self._pick_answerable()
        path = f"/api/letter-defaults?conversation={question.matter.conversation}"
        for team, agent in AGENTS.items():
            is_shown = (await self.shop.ask(path, who=agent)).code == 200
            require(is_shown == (team == question.matter.team), "the wrong team sees a quote", team)
        await self._answer(question, replyTo=self._seq(question), quote=True)

    @step(4)
    async def answer_with_a_blind_copy(self):
        """Its recipient replies, perhaps after the next answer."""
        question, blind = self._pick_answerable(), self.new_address()
        fields = {"replyTo": self._seq(question), "quote": self.chance(0.5), "bcc": [blind]}
        letter = await self._answer(question, **fields)
        if self.chance(0.5):
            await self._answer(question, **self.pick([{}, {"replyTo": self._seq(letter)}]))
        await self.ask(self.draft(blind, letter, cc=self.pick([[], letter.people])))
        await checks.check_secret(self.shop, letter)

    @step(4)
    async def forward(self):
        source = self.pick_letter(lambda one: not one.is_ours)
        old, to, mark = source.matter, self.pick_other(*source.people), self.new_mark("text")
        letter = Letter(mark, "", [], source.topic, is_ours=True, forwarded=source)
        letter.text = f"{mark} {source.new_text}"
        mails = await self.shop.call(f"/api/conversations/{old.conversation}/mails")
        (mail,) = (one["id"] for one in mails if one["seq"] == self._seq(source))
        body = {"conversation": old.conversation, "forward": mail, "to": to, "msg": mark}
        name = await self.shop.send_letter(AGENTS[old.team], **body)
        new = self.ledger.open(to, old.mailbox, letter.topic, name)
        new.team = old.team
        old.forwards.append(new)
        await self._record_answer(new, letter, {to})
        named = [one for one in source.people if one in str(self.shop.sent[-1].mail)]
        require(
            set(named) <= {source.author or source.via},
            "a forward names a bystander",
            letter,
            named,
        )

    @step(3)
    async def answer_with_a_copy(self):
        question = self._pick_last_question()
        matter = question.matter
        if not matter.contact:
            raise ImpossibleError
        copy = self.pick_other(matter.contact)
        await self._act(matter, "channel", copies=[copy])
        question.added.add(copy)
        matter.chosen.add(copy)
        await self._answer(question)
        reached = matter.letters[-1].to
        require(reached == [matter.contact, copy], "the agent chose other recipients", reached)

    @step(3)
    async def write_first(self):
        letter, to = self.draft("", is_ours=True), self.pick(self.people)
        (mailbox,) = letter.mailboxes
        body = {"mailbox": mailbox, "to": to, "subject": letter.topic, "msg": letter.text}
        body["clientId"] = f"new-{len(self.log)}"
        name = (await self.shop.call("/api/mails", body, AGENTS[mailbox]))["conversation"]
        await self._record_answer(self.ledger.open(to, mailbox, letter.topic, name), letter, {to})

    @step(4)
    async def close(self):
        matter = self._pick_open()
        await self._act(matter, "case", act="done", **self._seen(matter))
        matter.close()

    @step(2)
    async def hand_over(self):
        matter = self._pick_open()
        (team,) = AGENTS.keys() - {matter.team}
        await self._act(matter, "case", act="give", team=team, seen=self._seen(matter)["seen"])
        matter.hand_over(team)

    @step(3)
    async def close_a_duplicate(self):
        matters = [one for one in self.ledger.matters if one.contact and not one.is_done]
        duplicate, target = self.pick(
            (first, second)
            for first, second in itertools.permutations(matters, 2)
            if (first.contact, first.team) == (second.contact, second.team)
        )
        seq = self._seen(duplicate)["seq"]
        # The ledger knows who must wait, but others may too, such as after an answered forward.
        is_waiting = duplicate.conversation in await self.shop.list_rows("waiting")
        await self._act(duplicate, "duplicate", of=target.conversation, seq=seq)
        target.take_duplicate(duplicate, is_waiting=is_waiting)

    @step(2)
    async def mark_spam(self):
        """The sender's next mail is set aside. Spam through a form affects nobody."""
        via = self.pick(["", FORMS[0]])
        author = self.pick(self.people) if via else self.new_address()
        await self.ask(letter := self.draft(author, via=via, is_verified=not via))
        matter = letter.matter
        await self._act(matter, "spam", **self._seen(matter))
        if not via:
            await self.deliver(second := self.draft(author, to=letter.to))
            self.ledger.aside.append(second)
            await self._act(matter, "not-spam")
        else:
            matter.close()

    @step(2)
    async def take_from_the_list(self):
        letter = self.pick(one for one in self.ledger.aside if not one.parent)
        self.log[-1] += f": {letter}"
        for team, agent in AGENTS.items():
            listed = await self.shop.list_aside(agent)
            require((letter.mark in listed) == (team in letter.mailboxes), "wrong list", letter)
            require(await self.shop.count_aside(agent) == len(listed), "wrong count", agent)
        path = f"/api/set-aside/{(await self.shop.list_aside())[letter.mark]}/take"
        await self.shop.call(path, {}, AGENTS[letter.mailboxes[0]])
        self.ledger.aside.remove(letter)
        await self.file(letter)

    @step(3)
    async def answer_somebody_else(self):
        old = self._pick_open(
            lambda one: (
                len(one.letters) == self._seen(one)["seq"] == 1
                and one.questions == one.letters
                and not one.letters[0].source
            )
        )
        letter, address = old.letters[0], self.pick_other(old.contact)
        (mail,) = await self.shop.call(f"/api/conversations/{old.conversation}/mails")
        result = await self._act(old, f"mails/{mail['id']}/redirect", address=address)
        self.ledger.redirect(letter, address, result["conversation"])

    @step(2)
    async def erase(self, matter: Matter | None = None):
        matter = matter or self.pick(one for one in self.ledger.matters if one.contact)
        self.log[-1] += f": {matter.contact} at {matter.conversation}"
        await self.shop.node.jobs.run("index messages")
        await self.shop.erase(matter.conversation)
        words = self.ledger.erase(matter.contact)
        await checks.check_erased(self.shop, self.ledger, matter.contact, words)
        self.people = [self.new_address() if one == matter.contact else one for one in self.people]


class Story(Writers, Agents):
    """The same seed gives the same steps."""

    weights = WEIGHTS

    async def check(self) -> None:
        await checks.check_all(self.shop, self.ledger)

    async def finish(self) -> None:
        checks.check_apart(self.ledger)

    async def play(self, steps: int, among: Sequence[str] = ()) -> Counter[str]:
        """Return how often each step took place. A failure lists the steps before it."""
        played, names = Counter[str](), among or list(self.weights)
        try:
            while played.total() < steps:
                (name,) = self.rng.choices(names, [self.weights[one] for one in names])
                self.log[played.total() :] = [f"{played.total() + 1}. {name}"]
                with contextlib.suppress(ImpossibleError):
                    await getattr(self, name)()
                    played[name] += 1
                    await self.check()
            await self.finish()
        except Exception as error:
            error.add_note("\n".join(self.log))
            raise
        return played
