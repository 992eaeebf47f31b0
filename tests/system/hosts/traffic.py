"""Browsers that chat, and customers who send e-mail, while hosts fail."""

import asyncio
import itertools
import threading
import time

from tests.support.mail_servers import text_of
from tests.support.processes import PATIENCE_S, unverified_tls, wait_until
from zmqchat.client import Client, Message, Token

MARKER = "parcel-number"  # in every message
MAIL_INTERVAL_S = 5
EXPOSE_SOCKET = """window.WebSocket = class extends WebSocket {
    constructor(...parts) {
        super(...parts);
        window.lastSocket = this;
    }
}"""
# The page writes by itself, so it continues while the scenario waits for a command.
# Like a person, it pauses after three unconfirmed messages.
WRITE = """(box, prefix) => {
    window.times = { sent: {}, shown: {} };
    let count = 0;
    window.writer = setInterval(() => {
        if (count >= 3 && !times.shown[`${prefix} ${count - 3}`]) return;
        box.value = `${prefix} ${count++}`;
        times.sent[box.value] = Date.now() / 1000;
        box.form.requestSubmit();
    }, 2000);
    setInterval(() => {
        for (const text of document.querySelectorAll(".message[data-state=stored] > .text")) {
            times.shown[text.textContent] ??= Date.now() / 1000;
        }
    }, 200);
}"""


def move(chat, node):
    """Reconnect a page to this node. The scenario's load balancer obeys the cookie."""
    if chat.status.get_attribute("data-node") != node:
        chat.page.evaluate(f"document.cookie = 'node={node}; path=/'; lastSocket.close()")
        chat.is_connected(node)
        chat.page.evaluate("document.cookie = 'node=; path=/'")


def load_all(chat):
    """A page whose RESUME failed with the database has reloaded only its newest messages."""
    button = chat.log.locator("button.older")

    def load_older():
        button.dispatch_event("click")
        return button.is_hidden()

    wait_until(load_older, "the oldest message", state=chat.texts, every_s=0.5)


class BrowserChat:
    """A customer's page and a desk, which keep writing to each other."""

    def __init__(self, windows, url, name, link):
        def expose_socket(page):
            page.add_init_script(EXPOSE_SOCKET)

        def sign_in(page):
            expose_socket(page)
            response = page.request.post(f"{url}/api/sign-in", data={"link": link})
            assert response.ok, response.text()

        self.customer = windows.named_customer(url, name, "Hello", prepare=expose_socket)
        self.desk = windows.desk(url, prepare=sign_in)
        self.desk.select(name)
        self.desk.sees("Hello")
        self._name = name
        self._pages = (self.customer, self.desk)
        self.customer.box.evaluate(WRITE, f"{name}: {MARKER} question")
        self.desk.box.evaluate(WRITE, f"{name}: {MARKER} answer")

    def longest_wait_s(self, start, end):
        """Wait until both pages show all that was sent in this period, and one later message."""
        waits = {}

        def is_complete():
            pages = self._read_times()
            for page in pages:
                for text, sent in page["sent"].items():
                    if sent >= start:
                        shown = [one["shown"].get(text) for one in pages]
                        waits[text] = max(shown) - sent if all(shown) else None
                    if sent > end:
                        break
                else:
                    return False
            return None not in waits.values()

        wait_until(is_complete, "the messages", state=lambda: waits, every_s=0.5)
        return max(waits.values())

    def stop(self):
        for chat in self._pages:
            chat.page.evaluate("clearInterval(writer)")
        for times, chat in itertools.product(self._read_times(), self._pages):
            chat.sees(list(times["sent"])[-1])

    def check(self, stored):
        """Each message is stored once and in order, and the pages show the same."""
        own = [text for text in stored if text.startswith(f"{self._name}:")]
        for times in self._read_times():
            assert [text for text in own if text in times["sent"]] == list(times["sent"]), own
        for chat in self._pages:
            load_all(chat)
            assert chat.texts() == ["Hello", *own], chat.texts()

    def _read_times(self):
        return [chat.page.evaluate("times") for chat in self._pages]


class MailExchange:
    """New customers keep writing to the mailbox, and a program answers each of them."""

    def __init__(self, servers, mailbox, url, token):
        self.unknown = set()  # questions whose answer's delivery is reported as unknown
        self._servers = servers
        self._mailbox = mailbox
        self._sent = {}  # by question: the customer's account, and the time
        self._answers = {}  # by question
        self._is_stopped = threading.Event()
        self._writer = threading.Thread(target=self._write, daemon=True)
        threading.Thread(target=asyncio.run, args=[self._answer(url, token)], daemon=True).start()

    def _write(self):
        while not self._is_stopped.wait(MAIL_INTERVAL_S):
            question = f"Mail: {MARKER} {len(self._sent)}"
            customer = self._servers.account()
            self._sent[question] = (customer, time.time())
            customer.send(self._mailbox.address, question, subject=None)

    async def _answer(self, url, token):
        options = {"retries": int(PATIENCE_S), "tls": unverified_tls()}
        async with Client.connect(url, Token(token), **options) as client:
            self._writer.start()
            async for event in client:
                if isinstance(event, Message) and event.msg in self._sent:
                    answer = await client.send(f"Re: {event.msg}", to=event.conversation)
                    self._answers[event.msg] = answer

    def stop(self, read_delivery):
        """Wait for all answers. One that a failing node was handing over may end as unknown."""
        self._is_stopped.set()
        self._writer.join()

        def list_missing():
            missing = {text for text, (customer, _) in self._sent.items() if not customer.files()}
            for text in missing & set(self._answers):
                if read_delivery(self._answers[text]) == "unknown":
                    self.unknown.add(text)
            return missing - self.unknown

        wait_until(lambda: not list_missing(), "the answers", state=list_missing, every_s=1)

    def wait_for_answer(self):
        """Wait until a mail that is sent from now on has its answer."""
        start = time.time()
        wait_until(
            lambda: self.round_trips_s(start, time.time()),
            "an answer by mail",
            state=lambda: set(self._sent) - set(self._answers),
            every_s=0.5,
        )

    def round_trips_s(self, start, end):
        return [
            file.stat().st_mtime - sent
            for customer, sent in list(self._sent.values())
            if start <= sent <= end
            for file in customer.files()
        ]

    def check(self, stored):
        for question, (customer, _) in self._sent.items():
            assert stored.count(question) == stored.count(f"Re: {question}") == 1, question
            if question not in self.unknown:
                (answer,) = customer.mails()
                assert f"Re: {question}" in text_of(answer)
