"""A story of chats whose addresses are changed, removed, shared and disowned.

Each step says which answers must leave, and to whom. `AddressStory.check` compares that with the
mails that have left. An address never returns to a chat that has lost it.
"""

import re
import time
from collections import defaultdict
from dataclasses import dataclass, field

from tests.features.email.model.checks import require
from tests.features.email.model.ledger import MAILBOXES, MARK, Letter
from tests.features.email.model.shop import ModelShop
from tests.features.email.model.sink import Sent
from tests.features.email.model.story import ImpossibleError, Story, step
from tests.support.accounts import bearer, visitor
from tests.support.client import eventually
from tests.web.world import vouched

WEIGHTS: dict[str, int] = {}
MAX_CHATS = 4  # few, so that each has a long history
MAX_ADDRESSES = 3  # that get one answer
HOUR_MS = 3_600_000


@dataclass(eq=False)
class Answer:
    """An agent's message in a chat."""

    mark: str
    is_read: bool = False
    is_reply: bool = False  # it has arrived as the reply to an e-mail, and follows no new address
    is_seen: bool = False  # the customer has written in the chat since
    recipients: list[str] = field(default_factory=list)


@dataclass(eq=False)
class Chat:
    """A visitor, who types her address, or a user, whose site verifies it."""

    name: str
    user_id: str = ""
    address: str = ""
    former: set[str] = field(default_factory=set)
    marks: set[str] = field(default_factory=set)  # all its texts
    answers: list[Answer] = field(default_factory=list)
    scheduled: list[str] = field(default_factory=list)
    mails: list[Sent] = field(default_factory=list)
    replied_from: set[str] = field(default_factory=set)  # these mails have joined the chat

    @property
    def verified(self) -> str:
        return self.address if self.user_id else ""


def sign(user_id: str, **claims) -> dict[str, str]:
    return vouched(sub=user_id, exp=int(time.time()) + 300, **claims)


def find_link(sent: Sent) -> str:
    found = re.search(r"#open=(\S+)", sent.mail.get_body(("plain",)).get_content())
    return found[1] if found else ""


class AddressStory(Story):
    """``shop.people`` has each chat's customer under the chat's name."""

    weights = WEIGHTS

    def __init__(self, shop: ModelShop, seed: int) -> None:
        super().__init__(shop, seed)
        self.chats: list[Chat] = []
        self.by_address: dict[str, set[str]] = defaultdict(set)  # the texts outside chats
        self.threads: dict[str, str] = {}  # their addresses
        self.noted: set[str] = set()
        self.once_shared: set[str] = set()  # by a user who was erased
        self._due: set[tuple[str, str]] = set()  # the marks and recipients of this step's mails
        self._checked_mails = 0

    # -- the rules ----------------------------------------------------------------------------

    def owns_address(self, chat: Chat) -> bool:
        address, others = chat.verified, (one for one in self.chats if one is not chat)
        is_shared = any(address in (one.verified, *one.replied_from) for one in others)
        return bool(address) and not is_shared and address not in self.once_shared

    def list_data(self, chat: Chat) -> set[str]:
        return chat.marks | (self.by_address[chat.address] if self.owns_address(chat) else set())

    async def check(self) -> None:
        await self.shop.await_empty_queue()
        mails, self._checked_mails = self.shop.sent[self._checked_mails :], len(self.shop.sent)
        due, self._due = self._due, set()
        for sent in mails:
            (to,) = sent.recipients
            marks = {one for one in sent.marks if "text" in one}
            chat = next((one for one in self.chats if one.marks & marks), None)
            if chat is None:
                require({(one, to) for one in marks} <= due, "a thread has another recipient", to)
            else:
                self._record_mail(chat, sent, marks)
            due -= {(one, to) for one in marks}
        require(not due, "an answer was not e-mailed", *sorted(due))

    def _record_mail(self, chat: Chat, sent: Sent, marks: set[str]) -> None:
        (to,) = sent.recipients
        require(to == chat.address, "a mail went to a former address", to, marks)
        require(marks <= chat.marks, "a mail has the text of another chat", marks)
        chat.mails.append(sent)
        for answer in (one for one in chat.answers if one.mark in marks):
            require(not answer.is_read, "an answer was e-mailed after it was read", answer.mark)
            require(to not in answer.recipients, "an answer was e-mailed twice", answer.mark)
            answer.recipients.append(to)
            answer.is_reply = not find_link(sent)

    async def check_export(self, chat: Chat) -> None:
        download = await self.shop.ask(f"/api/customers/{chat.name}/export")
        found = {one for one in MARK.findall(download.body.decode()) if "text" in one}
        expected = self.list_data(chat)
        require(found <= expected, "an export has another person's data", found - expected)
        require(found == expected, "an export is incomplete", expected - found)

    async def finish(self) -> None:
        for chat in self.chats:
            await self.check_export(chat)

    # -- chats --------------------------------------------------------------------------------

    def _pick_chat(self, fits=bool) -> Chat:
        chat = self.pick(filter(fits, self.chats))
        self.log[-1] += f": {chat.name} at {chat.address or 'no address'}"
        return chat

    def _add_text(self, marks: set[str]) -> str:
        marks.add(mark := self.new_mark("text"))
        self.log[-1] += f" {mark}"
        return mark

    async def _say(self, chat: Chat) -> None:
        await self.shop.call("/api/messages", {"msg": self._add_text(chat.marks)}, chat.name)

    async def _read(self, chat: Chat, reader: str) -> None:
        path = f"/api/conversations/{chat.name}"
        seq = (await self.shop.call(path))["lastSeq"]
        body = {"databaseEpoch": self.shop.services.database_epoch, "readSeq": seq}
        await self.shop.call(f"{path}/poll", body, reader)
        await eventually(lambda: self.shop.call(path), lambda row: row["customerReadSeq"] == seq)
        for answer in chat.answers:
            answer.is_read = True

    def _add_answer(self, chat: Chat, mark: str) -> None:
        chat.answers.append(Answer(mark))
        if chat.address:
            self._due.add((mark, chat.address))

    @step(6, WEIGHTS)
    async def start_a_chat(self):
        if len(self.chats) == MAX_CHATS:
            raise ImpossibleError
        if self.chance(0.7):
            user_id = self.new_mark("user")
            granted = await self.shop.call("/api/identity", sign(user_id), "nobody")
            person = bearer(granted["user"], granted["token"])
        else:
            user_id, person = "", await visitor(self.shop.url)
        self.shop.people[person.user] = person
        self.chats.append(chat := Chat(person.user, user_id))
        self.log[-1] += f": {chat.name}"
        await self._say(chat)
        await self._set_address(chat, self.new_address())

    @step(2, WEIGHTS)
    async def write_in_the_chat(self):
        chat = self._pick_chat()
        await self._read(chat, chat.name)
        await self._say(chat)
        for answer in chat.answers:
            answer.is_seen = True

    @step(10, WEIGHTS)
    async def answer_in_the_chat(self):
        chat = self._pick_chat()
        mark = self._add_text(chat.marks)
        await self.shop.call("/api/messages", {"msg": mark, "receiver": chat.name})
        self._add_answer(chat, mark)

    @step(3, WEIGHTS)
    async def schedule_an_answer(self):
        chat = self._pick_chat()
        mark, later = self._add_text(chat.marks), self.shop.services.clock.now_ms() + HOUR_MS
        body = {"msg": mark, "receiver": chat.name, "clientId": mark, "deliverAt": later}
        await self.shop.call("/api/messages", body)
        chat.scheduled.append(mark)

    @step(3, WEIGHTS)
    async def deliver_a_scheduled_answer(self):
        chat = self._pick_chat(lambda one: one.scheduled)
        mark = chat.scheduled.pop(0)
        await self.shop.call(f"/api/messages/scheduled/{mark}", {"act": "deliver"})
        self._add_answer(chat, mark)

    # -- addresses ----------------------------------------------------------------------------

    async def _set_address(self, chat: Chat, address: str) -> None:
        self.log[-1] += f" -> {address or 'no address'}"
        who, body = chat.name, {"email": address}
        if chat.user_id:
            body = sign(chat.user_id, email=address, email_verified=True)
        elif self.chance(0.5):
            who, body["edit"] = "root", True
        await self.shop.call(f"/api/customers/{chat.name}", body, who)
        chat.former.add(chat.address)
        chat.address = address
        self._due |= {
            (one.mark, address)
            for one in chat.answers
            if address and not (one.is_read or one.is_reply) and len(one.recipients) < MAX_ADDRESSES
        }

    @step(5, WEIGHTS)
    async def change_the_address(self):
        await self._set_address(self._pick_chat(), self.new_address())

    @step(1, WEIGHTS)
    async def remove_the_address(self):
        await self._set_address(self._pick_chat(lambda one: one.address), "")

    @step(5, WEIGHTS)
    async def share_an_address(self):
        """Mostly two users do, since a typed address proves nothing. One may ask for her data."""
        chats = [one for one in self.chats if one.user_id or self.chance(0.4)]
        chat = self._pick_chat(lambda one: one in chats)
        taken = {one.address for one in chats} - {"", chat.address, *chat.former}
        await self._set_address(chat, self.pick(sorted(taken)))
        await self.check()
        await self.send_a_mail_that_is_set_aside(chat.address)
        await self.check_export(chat)
        if self.chance(0.4):
            await self.erase_a_customer(chat)

    @step(3, WEIGHTS)
    async def disown_the_chat(self):
        """The address's holder opens a link, reads the answers, and says that they are not his."""
        chat = self._pick_chat(lambda one: one.mails)
        address = chat.address
        links = (find_link(one) for one in chat.mails if one.recipients == [address])
        link = self.pick(filter(None, links))
        granted = await self.shop.call("/api/identity", {"mail": link}, "nobody")
        self.shop.people["stranger"] = bearer(granted["user"], granted["token"])
        await self._read(chat, "stranger")
        await self.shop.call(f"/api/customers/{chat.name}/forget", {"notMine": True}, "stranger")
        chat.former.add(address)
        chat.address = ""
        is_undone = False
        for answer in (one for one in chat.answers if not one.is_seen):
            is_undone |= address in answer.recipients
            answer.is_read = not is_undone
            answer.is_reply &= address not in answer.recipients
        is_waiting = chat.name in await self.shop.list_rows("waiting")
        require(is_waiting or not is_undone, "a stranger's reading has counted", chat.name)
        if self.chance(0.7):
            await self._set_address(chat, self.new_address())

    # -- e-mails to the shop ------------------------------------------------------------------

    def _pick_address(self) -> str:
        return self._pick_chat(lambda one: one.address).address

    async def _post(self, letter: Letter) -> str:
        """Return the conversation that has it."""
        await self.deliver(letter)
        await self.shop.look()
        found = self.shop.find(letter.mark)
        require(len(found) == 1, "a mail is not in one conversation", letter, found)
        return found[0]

    def _add_to_thread(self, name: str, letter: Letter) -> None:
        require(name not in [one.name for one in self.chats], "a mail has joined a chat", letter)
        self.threads[name] = letter.author
        self.by_address[letter.author].add(letter.mark)

    def _draft_reply(self, sent: Sent) -> Letter:
        to = sent.mail["From"].addresses[0].addr_spec
        assert to in MAILBOXES
        letter = self.draft(sent.recipients[0], to=[to], topic=sent.mail["Subject"], prefix="Re: ")
        letter.ids[:0] = f"{sent.mail['References'] or ''} {sent.mail['Message-ID']}".split()
        return letter

    @step(7, WEIGHTS)
    async def reply_to_a_mail(self):
        """It joins a chat whose address is verified, and otherwise continues it in a thread."""
        chat = self._pick_chat(lambda one: one.mails and one.mails[-1].recipients == [one.address])
        await self._read(chat, chat.name)
        name = await self._post(letter := self._draft_reply(chat.mails[-1]))
        if chat.verified:
            require(name == chat.name, "a reply has missed its chat", letter)
            chat.marks.add(letter.mark)
            chat.replied_from.add(chat.address)
        else:
            self._add_to_thread(name, letter)

    @step(4, WEIGHTS)
    async def reply_from_a_former_address(self):
        chat = self._pick_chat(lambda one: one.mails)
        sent = self.pick(one for one in chat.mails if one.recipients != [chat.address])

        async def read_state():
            person = await self.shop.call(f"/api/conversations/{chat.name}/person")
            return (await self.shop.read_states())[chat.name], bool(person["linked"])

        before, letter = await read_state(), self._draft_reply(sent)
        self._add_to_thread(await self._post(letter), letter)
        require(await read_state() == before, "a former address has changed a chat", letter)

    @step(3, WEIGHTS)
    async def start_a_thread(self):
        letter = self.draft(self._pick_address())
        self._add_to_thread(await self._post(letter), letter)

    @step(3, WEIGHTS)
    async def send_a_mail_that_is_set_aside(self, address: str = ""):
        letter = self.draft(address or self._pick_address(), headers={"X-Spam-Flag": "YES"})
        await self.deliver(letter)
        self.by_address[letter.author].add(letter.mark)

    @step(2, WEIGHTS)
    async def answer_in_a_thread(self):
        name, address = self.pick(self.threads.items())
        mark = self._add_text(self.by_address[address])
        await self.shop.call("/api/messages", {"msg": mark, "receiver": name})
        self._due.add((mark, address))

    @step(3, WEIGHTS)
    async def write_a_note_about_an_address(self):
        name, address = self.pick(one for one in self.threads.items() if one[1] not in self.noted)
        self.noted.add(address)
        body = {"text": self._add_text(self.by_address[address])}
        await self.shop.call(f"/api/customers/{name}/note", body)

    # -- privacy requests ---------------------------------------------------------------------

    @step(5, WEIGHTS)
    async def export_a_customer(self):
        await self.check_export(self._pick_chat())

    @step(2, WEIGHTS)
    async def erase_a_customer(self, chat: Chat | None = None):
        chat = chat or self._pick_chat(lambda one: self.by_address[one.address])
        address, gone = chat.address, self.list_data(chat)
        await self.check_export(chat)
        await self.shop.erase(chat.name)
        if self.owns_address(chat):
            del self.by_address[address]
            self.noted.discard(address)
            self.threads = {name: to for name, to in self.threads.items() if to != address}
        elif chat.verified:
            self.once_shared.add(address)
        self.chats.remove(chat)
        left = await self.shop.search_database(*gone)
        require(not left, "an erased customer has left something", left)
        for mark in sorted(self.by_address[address]):
            require(await self.shop.search_database(mark), "another person's data is gone", mark)
        for other in (one for one in self.chats if address in (one.address, *one.former)):
            await self.check_export(other)
