"""Page objects of the customer's page and the desk."""

import json
import re
from collections.abc import Callable
from typing import Any
from urllib.parse import urlsplit

from playwright.sync_api import (
    Browser,
    BrowserContext,
    ConsoleMessage,
    Error,
    FrameLocator,
    Locator,
    Page,
    Route,
    expect,
)

from tests.support.browser.contexts import (
    NODE_HOST,
    SHOP_HOST,
    ContextPool,
    ReusableContext,
    new_context,
)
from tests.support.browser.peers import Peers
from tests.support.browser.speech import hears
from tests.support.processes import PATIENCE_S

Prepare = Callable[[Page], None]

PHONE_WIDTH_PX = 390
# Console errors that the browser itself logs when a node is down or rejects a request.
OUTAGE = re.compile(r"net::ERR_|WebSocket connection to .* failed|status of [45]")
# A page can learn only by trying whether it may sound, and Chromium logs each refusal.
BLOCKED_SOUND = re.compile(r"AudioContext was not allowed to start")
# The load event does not wait for modules, which await their translations and the account.
NOT_STARTED = "html.starting"
LOADING_LISTS = "#online-total:empty, #all-panel[aria-busy=true]"
UNTIL_ABSENT = """([selector, timeoutMs]) => new Promise((resolve, reject) => {
    const check = () => {
        if (document.readyState === "loading" || document.querySelector(selector)) return;
        observer.disconnect();
        clearTimeout(timer);
        resolve();
    };
    const timer = setTimeout(() => reject(new Error(`still present: ${selector}`)), timeoutMs);
    const observer = new MutationObserver(check);
    observer.observe(document, { subtree: true, childList: true, attributes: true });
    document.addEventListener("DOMContentLoaded", check);
    check();
})"""
SEND_ALL = """(box, texts) => {
    for (const text of texts) {
        box.value = text;
        box.form.requestSubmit();
    }
}"""


def wait_until_absent(page: Page, selector: str) -> None:
    """Wait until no element matches, following redirects.

    `Page.wait_for_function` would first inject a second copy of Playwright's large script.
    """
    while True:
        try:
            page.evaluate(UNTIL_ABSENT, [selector, PATIENCE_S * 1000])
        except Error as error:
            if "Execution context was destroyed" not in error.message:
                raise
        else:
            return


class ChatPage:
    """The parts common to both pages: connection, messages and text box."""

    def __init__(self, page: Page) -> None:
        self.page = page
        self.status = page.locator("#status")
        self.log = page.get_by_role("log")
        self.box = page.get_by_role("textbox", name="Message")

    def say(self, text: str) -> None:
        self.box.fill(text)
        self.box.press("Enter")

    def say_at_once(self, *texts: str) -> None:
        """Send several messages in one burst, however slow the machine is."""
        self.box.evaluate(SEND_ALL, texts)

    def bubble(self, text: str) -> Locator:
        """Find the messages with exactly this text."""
        exactly = re.compile(rf"^{re.escape(text)}$")
        return self.page.locator(".message").filter(
            has=self.page.locator(".text", has_text=exactly)
        )

    def sees(self, text: str) -> None:
        expect(self.bubble(text)).to_have_count(1)
        expect(self.bubble(text)).to_have_attribute("data-state", "stored")

    def texts(self) -> list[str]:
        return self.page.locator(".message > .text").all_inner_texts()

    def wait_for_history(self) -> None:
        expect(self.log).to_have_attribute("aria-busy", "false")

    def is_connected(self, node: str) -> None:
        expect(self.status).to_have_attribute("data-node", node)


class CustomerPage(ChatPage):
    """The customer page."""

    def __init__(self, page: Page) -> None:
        super().__init__(page)
        self.name = page.get_by_role("textbox", name="Your name")

    def enter(self, name: str) -> None:
        """Enter a name: in the initial form, or in the settings if the page has no such form."""
        expect(self.name.or_(self.box).first).to_be_visible()
        is_in = self.box.is_visible()
        if is_in:
            self.open_contact_form()
        self.name.fill(name)
        self.name.press("Enter")
        if is_in:
            expect(self.name).to_be_hidden()

    def open_contact_form(self) -> None:
        """Open the contact form from the settings."""
        open_contact_form(self.page)

    def forget(self, answer: str = "Forget it") -> None:
        """Choose to forget the conversation in the settings, and answer the confirmation."""
        forget = self.page.get_by_role("button", name="Forget this conversation")
        if not forget.is_visible():
            self.page.get_by_role("button", name="Settings").click()
        forget.click()
        self.page.get_by_role("button", name=answer).click()

    @property
    def identity(self) -> dict[str, Any]:
        """The visitor identity stored in the browser."""
        kept: dict[str, Any] = json.loads(self.page.evaluate("localStorage['zmqchat-identity']"))
        return kept


def open_contact_form(place: Page | FrameLocator) -> None:
    """Open the contact form from the settings of a customer page, in any language."""
    place.locator("#settings-button").click()
    place.locator("#reach-open").click()


class DeskPage(ChatPage):
    """The desk page."""

    def __init__(self, page: Page) -> None:
        super().__init__(page)
        self.agent = page.locator("#agent")  # the signed-in agent
        self.total = page.locator("#online-total")
        self.selected = page.locator("#selected")
        self.note = page.locator("#note-text")
        self._chosen = False  # whether a test has opened a list

    def wait_for_lists(self) -> None:
        """Wait until the desk has connected and loaded its lists, or has redirected."""
        wait_until_absent(self.page, LOADING_LISTS)

    def open_tab(self, name: str) -> None:
        """Show "Waiting", "Mine", "All" or "Online"."""
        self._chosen = True
        self.wait_for_lists()
        self.page.locator(f"#{name.lower()}-tab").click()

    def filter_by(self, field: str, choice: str) -> None:
        """Set "Status", "Assigned to", "Team" or "Label" in the filter of the lists."""
        self._chosen = True
        self.page.locator("#filter-open").click()
        menu = self.page.get_by_role("dialog", name="Filter")
        menu.get_by_label(field).select_option(label=choice)
        menu.get_by_role("button", name="Close").click()

    def set_status(self, status: str) -> None:
        """Choose "Available" or "Away"."""
        self.page.locator("#away").click()
        self.page.get_by_role("option", name=status).click()

    def person(self, name: str) -> Locator:
        """Find a customer's row in the open list, which defaults to the "Online" tab."""
        if not self._chosen:
            self.open_tab("Online")
        rows = self.page.get_by_role("tabpanel").get_by_role("button")
        return rows.filter(has=self.page.get_by_text(name, exact=True))

    def select(self, name: str) -> None:
        self.person(name).click()
        expect(self.selected).to_have_text(name)

    def detail(self, label: str) -> Locator:
        """Find a value in the customer panel by its label."""
        rows = self.page.locator("#customer-details dl > div")
        return rows.filter(has=self.page.get_by_text(label, exact=True)).locator("dd")

    def act(self, name: str) -> None:
        """Press an action of the open conversation, above it or in its menu."""
        self.wait_for_actions()
        if name not in {"Assign to…", "Snooze", "Unsnooze", "Done", "Reopen"}:
            self.choose(name)
            return
        label = re.compile(f"(^|, ){name}$")  # the assignee's name may come first
        self.page.locator("#case").get_by_role("button", name=label).click()

    def choose(self, name: str) -> None:
        """Choose an item of the conversation's menu, which does not change while it is open."""
        items = self.page.locator("#case-menu button:enabled:is([data-for], :not([hidden]))")
        expect(items.get_by_text(name, exact=True)).to_have_count(1)
        self.page.get_by_role("button", name="More actions").click()
        self.page.get_by_role("menuitem", name=name).click()

    def hold_letter(self, keys: str = "Control+Enter") -> str:
        """Send the e-mail in the field, and return its client id."""
        with self.page.expect_response("**/api/drafts/*/send") as sent:
            self.page.keyboard.press(keys)
        assert sent.value.ok, sent.value.text()
        expect(self.page.locator(".is-sending")).to_have_count(0)
        return str(sent.value.json()["data"]["id"])

    def send_letter(self, text: str = "", keys: str = "Control+Enter") -> None:
        """Send an e-mail, and skip its time for "Undo"."""
        self.box.focus()
        if text:
            self.box.fill(text)
        api, request = self.page.evaluate("location.origin") + "/api", self.page.request
        url = f"{api}/messages/scheduled/{self.hold_letter(keys)}"
        headers = {"X-XSRF-Token": request.get(f"{api}/me").json()["data"]["xsrf"]}
        response = request.post(url, data={"act": "deliver"}, headers=headers)
        assert response.ok, response.text()

    def send_with(self, name: str) -> None:
        """Choose an item of the menu beside "Send"."""
        self.page.get_by_role("button", name="More ways to send").click()
        self.page.get_by_role("menuitem", name=name).click()

    def wait_for_actions(self) -> None:
        """Wait out the pause that follows an action or a warning. A click does so by itself."""
        expect(self.page.locator("#case-done")).not_to_have_attribute("aria-disabled", "true")

    def close_unanswered(self) -> None:
        """Press "Done", and confirm the warning that the customer has no answer."""
        self.act("Done")
        expect(self.page.locator("#answered-first")).to_contain_text("has no answer yet")
        self.act("Done")

    def assign(self, name: str) -> None:
        """Assign the open conversation to a colleague or a team."""
        self.act("Assign to…")
        self.page.get_by_role("dialog").get_by_role("option", name=name).click()

    def hears_result(self, name: str) -> None:
        """Wait until Done, Snooze or Assign is confirmed for a customer."""
        hears(self.page, re.compile(rf"^(Done|Snoozed|Assigned)\b.*{name}"))

    def return_to(self, name: str) -> None:
        """Open a customer again after Done, Snooze or Assign, which move on to the next one."""
        self.hears_result(name)
        self.open_tab("All")
        self.select(name)

    def draft_note(self, text: str) -> None:
        """Switch from the answer to the note field, and fill it."""
        self.page.locator("#note-mode").click()
        self.note.fill(text)

    def write_note(self, text: str) -> None:
        self.draft_note(text)
        self.note.press("Enter")


class Windows:
    """Opens pages and collects their console errors.

    Each page has its own cookies and storage. Set ``pool`` to None to get an empty HTTP cache too.
    """

    def __init__(self, browser: Browser, pool: ContextPool | None = None) -> None:
        self.pool = pool
        self.peers = Peers()  # closed with the pages
        self.console: list[str] = []  # all errors and warnings, including expected ones
        self._reused: dict[BrowserContext, ReusableContext] = {}
        self._browser = browser
        self._contexts: list[BrowserContext] = []
        self._outage_expected = False
        self.context: dict[str, Any] = {}  # extra browser context options, such as locale
        self.complaints: list[str] = []
        self.expected_error: re.Pattern[str] | None = None  # matches entries of `console`

    def customer(
        self, url: str, *, node: str | None = None, prepare: Prepare | None = None
    ) -> CustomerPage:
        """Open the customer's page of a node.

        ``node`` is the url of the node to connect to: nodes would choose at random, and most
        tests need a known one. ``prepare`` is called with the page before anything is loaded.
        """
        return CustomerPage(self._open(f"{url}/", node, prepare))

    def named_customer(self, url: str, name: str, *texts: str, **options: Any) -> CustomerPage:
        """Open the customer's page, enter a name, and send the texts."""
        customer = self.customer(url, **options)
        customer.enter(name)
        for text in texts:
            customer.say(text)
            customer.sees(text)
        return customer

    def desk(
        self, url: str, *, node: str | None = None, prepare: Prepare | None = None
    ) -> DeskPage:
        """Open the desk and wait for its lists; `page` opens one that is not expected to load."""
        desk = DeskPage(self._open(f"{url}/desk", node, prepare))
        desk.wait_for_lists()
        return desk

    def page(self, address: str, *, prepare: Prepare | None = None) -> Page:
        return self._open(address, None, prepare)

    def expect_outage(self) -> None:
        self._outage_expected = True

    def close(self) -> None:
        while self._contexts:
            context = self._contexts.pop()
            for page in context.pages:
                page.unroute_all(behavior="ignoreErrors")  # abandon requests in flight
            if self.pool is not None and context in self._reused:
                self.pool.release(self._reused.pop(context))
            else:
                context.close()
        self.peers.close()

    def _new_context(self, address: str) -> BrowserContext:
        host = urlsplit(address).hostname
        if self.pool is None or self.context or host not in {NODE_HOST, SHOP_HOST}:
            return new_context(self._browser, **self.context)
        reusable = self.pool.acquire()
        reusable.keep_renderer(host)
        if host == SHOP_HOST:
            reusable.visit_shop(urlsplit(address).netloc)
        self._reused[reusable.context] = reusable
        return reusable.context

    def _open(self, address: str, node: str | None, prepare: Prepare | None) -> Page:
        context = self._new_context(address)
        self._contexts.append(context)
        context.set_default_timeout(PATIENCE_S * 1000)
        page = context.new_page()
        page.on("console", self._on_console)
        page.on("pageerror", lambda error: self.complaints.append(str(error)))
        if node is not None:
            pin(page, node)
        if prepare is not None:
            prepare(page)
        page.goto(address)
        wait_until_absent(page, NOT_STARTED)
        return page

    def _on_console(self, message: ConsoleMessage) -> None:
        if message.type not in {"error", "warning"}:
            return
        self.console.append(f"{message.text} ({message.location['url']})")
        if self.expected_error and self.expected_error.search(self.console[-1]):
            return
        if BLOCKED_SOUND.search(self.console[-1]):
            return
        if not (self._outage_expected and OUTAGE.search(message.text)):
            self.complaints.append(self.console[-1])


# On a busy machine, a pong can be late in any test. The question about it is no lookup.
QUESTIONS = re.compile(r"/getWebSocketAddress/.*[?&]session=")
ADDRESSES = re.compile(r"/chatMsg/getWebSocketAddress/(?!.*[?&]session=)")


def pin(page: Page, node: str) -> None:
    """Answer the page's address requests with this node, until `unpin`."""

    def answer(route: Route) -> None:
        user = route.request.url.partition("?")[0].rsplit("/", 1)[1]
        address = node.replace("http", "ws", 1) + f"/websocket/mq/chat/{user}"
        route.fulfill(json={"code": 1, "msg": "ok", "data": address})

    page.route(ADDRESSES, answer)


def unpin(page: Page) -> None:
    """Let the nodes choose from now on."""
    page.unroute(ADDRESSES)
