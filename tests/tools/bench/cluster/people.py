"""What customers and agents do. Each step waits for its result, so a lost message fails the run."""

import asyncio
import itertools
import time
from collections import defaultdict

from tests.support.accounts import Person, address_for, ask, data_of, visitor
from tests.support.client import DESK, V1, Event, V1Client, until
from tests.support.mail_servers import Account
from tests.tools.bench.cluster.installation import Installation
from tests.tools.bench.cluster.simulated_desks import Desk
from tests.tools.bench.servers import BenchError
from tests.tools.bench.texts import texts
from zmqchat.protocol.client_events import Key

# Between two steps. People take longer, but this keeps the steps from sharing commits and requests.
PAUSE_S = 0.3


class ChatCustomer(V1Client):
    """Records when each message arrives."""

    def __init__(self, user: str, route: dict[str, str]) -> None:
        super().__init__(user)
        self._route = route
        self._times: dict[str, float] = {}

    def on_event(self, event: Event) -> None:
        super().on_event(event)
        if event["key"] == Key.MESSAGE:
            self._times[event["data"]["msg"]] = time.monotonic()

    async def report(self, key: Key, **data: object) -> None:
        await self.send({"key": key, "data": {"conversation": self.user, **data}})

    async def write(self, text: str) -> None:
        data = {"msg": text, "sender": self.user, "receiver": DESK, "route": self._route}
        await self.send({"key": Key.MESSAGE, "data": data | {"clientId": f"{time.time_ns():036}"}})

    async def time_of(self, text: str) -> float:
        await until(text, lambda: text in self._times, lambda: self.events[-3:])
        return self._times[text]

    @property
    def seqs(self) -> list[int]:
        return [event["data"]["seq"] for event in self.of(Key.MESSAGE)]

    def check(self) -> None:
        if errors := self.of(Key.ERROR):
            raise BenchError(f"a customer received {errors}")
        if any(after != before + 1 for before, after in itertools.pairwise(self.seqs)):
            raise BenchError(f"a customer received the messages {self.seqs}")


class People:
    """The people of one installation. A customer's ``number`` decides the team and the node."""

    def __init__(self, installation: Installation) -> None:
        self.latencies: dict[str, list[float]] = defaultdict(list)
        self._installation = installation
        self._texts = itertools.cycle(texts(2000))
        self._references = itertools.count(100_000)

    async def chat(self, desk: Desk, number: int, returning: Person | None = None) -> str:
        """A whole conversation of four messages; return its name."""
        customer = await self.begin_chat(desk, number, returning)
        await self.answer(desk, customer)
        await self.ask(desk, customer)
        await self.note(desk)
        await self.answer(desk, customer)
        await self._press(desk, "case-done")
        await customer.close()
        customer.check()
        return customer.user

    async def mail(self, desk: Desk, sender: Account) -> str:
        """A whole conversation of two mails; return its name. The answer is still held for Undo."""
        conversation, reference = await self.begin_mail(desk, sender)
        await self._take(desk, conversation, reference)
        await self.note(desk)
        await self._draft(desk)
        await self._press(desk, "send-done")
        return conversation

    async def begin_mail(self, desk: Desk, sender: Account) -> tuple[str, str]:
        """Return the conversation, and the reference in its text."""
        mailbox = self._installation.mailbox
        assert mailbox is not None
        reference = f"Order {next(self._references)}"
        text = f"{reference}: {next(self._texts)}"
        sent_at = time.monotonic()
        mailbox.put(sender.compose(mailbox.address, text, subject=reference))
        conversation, shown_at = await desk("find", reference)
        self.latencies["mail"].append(shown_at - sent_at)
        return conversation, reference

    async def answer_and_advance(self, desk: Desk, waiting: list[str]) -> str:
        """Answer the open mail; return the reference of the waiting one that the desk opens."""
        await self._draft(desk)
        await desk("settle")
        sent_at = time.monotonic()
        await desk("click", "send-done")
        reference = await desk("see", "log", *waiting)
        self.latencies["next"].append(time.monotonic() - sent_at)
        await desk("settle")
        return str(reference)

    async def begin_chat(
        self, desk: Desk, number: int, returning: Person | None = None
    ) -> ChatCustomer:
        url = self._installation.url(number)
        person = returning or await visitor(url, f"Visitor {number}")
        customer = ChatCustomer(person.user, self._installation.shape.route(number))
        await customer.open(await address_for(url, person), V1)
        data_of(await ask(f"{url}/chatMsg/getHistoryChat/{person.user}", person))
        text, sent_at = await self._write(customer)
        _, shown_at = await desk("find", text.partition(":")[0])
        self.latencies["row"].append(shown_at - sent_at)
        await self._take(desk, person.user, text)
        return customer

    async def ask(self, desk: Desk, customer: ChatCustomer) -> None:
        text, _ = await self._write(customer)
        await desk("see", "log", text)

    async def answer(self, desk: Desk, customer: ChatCustomer) -> None:
        """The latency is from socket to socket, so it excludes the simulated page's delays."""
        text = self._make_text()
        await desk("fill", "text", text)
        await asyncio.sleep(PAUSE_S)
        clicked_at = time.monotonic()
        await desk("click", "send")
        received_at = await customer.time_of(text)
        sent_at = await desk("getSendTime", text)
        if not clicked_at <= sent_at <= received_at:
            raise BenchError(f"the desk has another clock: {clicked_at=} {sent_at=} {received_at=}")
        self.latencies["answer"].append(received_at - sent_at)
        await customer.report(Key.READ, seq=customer.seqs[-1])

    async def note(self, desk: Desk) -> None:
        text = self._make_text()
        await desk("click", "note-mode")
        await desk("fill", "note-text", text)
        await asyncio.sleep(PAUSE_S)
        sent_at = time.monotonic()
        await desk("click", "note-add")
        await desk("see", "log", text)
        self.latencies["note"].append(time.monotonic() - sent_at)
        await desk("settle")

    async def _write(self, customer: ChatCustomer) -> tuple[str, float]:
        text = self._make_text()
        await customer.report(Key.TYPING, typing=True)
        await asyncio.sleep(PAUSE_S)
        sent_at = time.monotonic()
        await customer.write(text)
        self.latencies["stored"].append(await customer.time_of(text) - sent_at)
        return text, sent_at

    async def _draft(self, desk: Desk) -> None:
        await desk("fill", "text", self._make_text())
        await desk("awaitDraft")

    async def _take(self, desk: Desk, conversation: str, text: str) -> None:
        await desk("open", conversation)
        await desk("see", "log", text)
        await self._press(desk, "case-take")

    async def _press(self, desk: Desk, button: str) -> None:
        await desk("settle")
        await desk("click", button)
        await desk("settle")

    def _make_text(self) -> str:
        return f"Order {next(self._references)}: {next(self._texts)}"
