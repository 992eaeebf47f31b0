"""What the customers write, and how the agent answers them."""

import asyncio
import itertools
import random
import time
from contextlib import suppress
from email.message import EmailMessage
from typing import Any, NamedTuple

from tests.support.mail_servers import Account, MailServers
from tests.support.mail_servers.shop import MailShop
from tests.tools.faults.mail.checker import VISIBLE_PROBLEMS, Written, file_mark, place_of
from tests.tools.faults.mail.observer import POLL_S, Observer, find_mail
from zmqchat.features.email.mailboxes.sent_folder import FILING_DELAY_MS

BURST = 5  # mails that a customer sends at once about one matter, and gets one answer to
MAX_FILE_BYTES = 60_000
UNDO_AFTER_S = ((0.0, 9.0), (9.8, 10.4))  # early, or just when the letter leaves


class Stage(NamedTuple):
    """What all customers share."""

    servers: MailServers
    mailbox: Account
    shop: MailShop
    observer: Observer
    written: Written
    seed: int
    seconds: float
    has_threads: bool
    letters: bool


class MailCustomer:
    """A customer with a mail account. Each public method is one story."""

    def __init__(self, stage: Stage, name: str) -> None:
        self._stage = stage
        self._rng = random.Random(f"{name} {stage.seed}")
        self._marks = (f"mark-{name}-{number}" for number in itertools.count(1))
        self._account = stage.servers.account(name)
        self._address = self._account.address
        stage.observer.inboxes.append(self._account)

    async def write_mails(self, count: int) -> None:
        """Send bursts at random times, whether or not the earlier ones have arrived."""
        async with asyncio.TaskGroup() as group:
            for first in range(0, count, BURST):
                group.create_task(self._burst(range(first, min(count, first + BURST))))

    async def write_from_unknown_address(self) -> None:
        """The answer bounces."""
        self._address = f"gone-{self._address}"
        await self.write_mails(1)

    async def get_answer_from_phone(self) -> None:
        """The owner answers at once, and passes the question on, which must not be stored."""
        stage, sent = self._stage, self._stage.observer.sent
        await asyncio.sleep(self._rng.uniform(0, stage.seconds))
        question = self._account.compose(sent.address, f"About {self._mark(self._address)}")
        stage.mailbox.put(question)
        sent.put(sent.compose_reply(question, next(self._marks), to="friend@else.example"))
        mark = self._mark(self._address)
        stage.written.recipients[mark], stage.written.filed[mark] = self._address, "phone"
        sent.put(answer := sent.compose_reply(question, f"The answer is {mark}"))
        await self._submit(answer)
        await self._await_answer(mark)

    async def chat_and_leave(self, *, verifies: bool) -> None:
        """Ask in the chat, reply to two answers by e-mail, and return to the chat."""
        shop = self._stage.shop
        await asyncio.sleep(self._rng.uniform(0, self._stage.seconds * 0.6))
        person, proof = await shop.visitor(self._address)
        await shop.say(person, self._mark(person.user))
        mail = await self._answer_until_received(person.user, person.user)
        if verifies:
            await shop.open_link(mail, proof)
        place = person.user if verifies else self._address
        for _ in range(2):
            mark = self._mark(place)
            await self._submit(self._account.compose_reply(mail, f"And what about {mark}?"))
            conversation = await self._stage.observer.await_stored(mark)
            mail = await self._answer_until_received(conversation, place)
        await shop.say(person, self._mark(person.user))
        await self._answer_until_received(person.user, person.user)

    async def _burst(self, numbers: range) -> None:
        """Whichever mail arrives first starts the thread. Some join it only by their subject."""
        await asyncio.sleep(self._rng.uniform(0, self._stage.seconds))
        subject, root = f"Re: Matter {numbers[0]}", f"<{numbers[0]}.{self._address}>"
        place = place_of(self._address, subject if self._stage.has_threads else "")
        for number in numbers:
            mark = self._mark(place)
            options = {"from_": self._address, "subject": subject, **self._variation(number, place)}
            options["references"] = root if number % 3 else None
            mail = self._account.compose(self._stage.mailbox.address, f"About {mark}", **options)
            for _ in range(2 if number % 7 == 1 else 1):  # its server missed the confirmation
                await self._submit(mail)
        if self._stage.letters:
            await self._answer_by_letter(await self._stage.observer.await_stored(mark), place)
        else:
            await self._answer(await self._stage.observer.await_stored(mark), place)

    async def _answer_by_letter(self, conversation: str, place: str) -> None:
        """Undo some letters, and file some as a provider does."""
        shop, written, rng = self._stage.shop, self._stage.written, self._rng
        while True:
            mark = next(self._marks)
            client_id = await shop.hold_letter(conversation, f"The answer is {mark}")
            if rng.random() < 0.5:
                break
            await asyncio.sleep(rng.uniform(*rng.choice(UNDO_AFTER_S)))
            if not await shop.undo(client_id):
                break
            written.undone.add(mark)
        written.places[mark], written.filed[mark] = place, "desk"
        written.recipients[mark], started = self._address, time.monotonic()
        mail = await self._await_answer(mark)
        if mail and rng.random() < 0.3 and time.monotonic() - started < FILING_DELAY_MS / 2000:
            written.filed[mark] = "provider"
            self._stage.observer.sent.put(mail)

    def _variation(self, number: int, place: str) -> dict[str, Any]:
        match number % 10:
            case 1 | 2:
                return {"message_id": None}
            case 3 | 4:
                return {"message_id": "<reused@home.example>"}
            case 5:
                return {"files": {"first.txt": self._file(place), "second.txt": self._file(place)}}
        return {}

    def _file(self, place: str) -> bytes:
        content = self._rng.randbytes(self._rng.randrange(16, MAX_FILE_BYTES // 2)).hex().encode()
        self._stage.written.places[file_mark(content)] = place
        return content

    def _mark(self, place: str) -> str:
        mark = next(self._marks)
        self._stage.written.places[mark] = place
        return mark

    async def _submit(self, mail: EmailMessage) -> None:
        while True:
            with suppress(OSError):
                await asyncio.to_thread(self._account.submit, mail)
                return
            await asyncio.sleep(POLL_S)

    async def _answer(self, conversation: str, place: str) -> EmailMessage | None:
        """Answer as the agent. Return the mail, or None as soon as the desk shows a problem."""
        mark = self._mark(place)
        self._stage.written.recipients[mark] = self._address
        await self._stage.shop.answer(conversation, f"The answer is {mark}")
        return await self._await_answer(mark)

    async def _await_answer(self, mark: str) -> EmailMessage | None:
        while True:
            await asyncio.sleep(POLL_S)
            state = self._stage.observer.states.get(mark) or "queued"
            mail = None if state == "queued" else find_mail(self._account, mark)
            if mail or state in VISIBLE_PROBLEMS:
                return mail

    async def _answer_until_received(self, conversation: str, place: str) -> EmailMessage:
        while True:
            if mail := await self._answer(conversation, place):
                return mail
