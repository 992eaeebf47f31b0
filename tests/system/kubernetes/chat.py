"""A customer and an agent who chat in real pages, through the ingress."""

import itertools
from contextlib import contextmanager
from pathlib import Path

from playwright.sync_api import expect

from tests.support.browser.pages import DeskPage
from tests.support.processes import PATIENCE_S, wait_until
from tests.system.kubernetes.cluster.layout import DOMAIN

URL = f"https://{DOMAIN}"
RECORDER = Path(__file__).with_name("recorder.js")
SEND_EVERY_MS = 500
QUESTION, ANSWER = "Do you have merino?", "In twelve colours."


class Chat:
    """Both pages. They sign in once, and must recover from each event by themselves."""

    def __init__(self, windows, link):
        self.desk = _sign_up(windows.page(link))
        self.customer = windows.named_customer(URL, "Ann", QUESTION)
        self.desk.select("Ann")
        self.desk.sees(QUESTION)
        self.desk.say(ANSWER)
        self.customer.sees(ANSWER)
        self.pages = {"customer": self.customer, "desk": self.desk}
        self._checked = dict.fromkeys(self.pages, 0)
        self._start_recorders()

    @property
    def agent_cookies(self):
        return {cookie["name"]: cookie["value"] for cookie in self.desk.page.context.cookies()}

    def find_pod(self, side):
        """Return the name of the pod that holds a page's socket."""
        status = self.pages[side].status
        expect(status).to_have_attribute("data-state", "online")
        return status.get_attribute("data-node")

    def send(self):
        """Send one message from each side."""
        self._call("send()")

    @contextmanager
    def talking(self):
        self._call(f"start({SEND_EVERY_MS})")
        yield
        self._call("stop()")

    def wait_for_delivery(self):
        """Wait until every message is on the other screen, once and in order.

        Return the seconds that each one took, since the previous call.
        """
        wait_until(
            lambda: None not in self._list_waits(),
            "all messages",
            state=lambda: {side: page.texts()[-10:] for side, page in self.pages.items()},
            within_s=2 * PATIENCE_S,
            every_s=1,
        )
        waits = self._list_waits()
        for side, record in self._call("read()").items():
            assert not record["faults"], (side, record["faults"])
            self._checked[side] = len(record["sent"])
        return waits

    def reload(self):
        """Shorten the logs: with a thousand messages, drawing one takes long on a busy machine."""
        self.customer.page.reload()
        self.desk = self.pages["desk"] = _open_desk(self.desk.page)
        self.desk.select("Ann")
        for page in self.pages.values():
            page.wait_for_history()
        self._start_recorders()

    def list_sent(self, side):
        return [f"{side} #{number}" for number in range(self._checked[side])]

    def _start_recorders(self):
        for own, other in itertools.permutations(self.pages):
            self.pages[own].box.evaluate(RECORDER.read_text(), [own, other, self._checked[own]])

    def _list_waits(self):
        records, waits = self._call("read()"), []
        for sender, receiver in itertools.permutations(self.pages):
            times = itertools.zip_longest(records[sender]["sent"], records[receiver]["seen"])
            new = itertools.islice(times, self._checked[sender], None)
            waits += [seen and (seen - sent) / 1000 for sent, seen in new]
        return waits

    def _call(self, method):
        return {side: one.page.evaluate(f"recorder.{method}") for side, one in self.pages.items()}


def _sign_up(page):
    page.get_by_label("Your name").fill("Greta")
    page.get_by_label("to sign in with").fill("greta@shop.example")
    page.get_by_label("New password").fill("long enough")
    page.get_by_role("button", name="Save and continue").click()
    page.wait_for_url("**/welcome")
    return _open_desk(page)


def _open_desk(page):
    page.goto(f"{URL}/desk")
    return DeskPage(page)
