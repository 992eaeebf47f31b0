"""The people of a run, and their observed tabs."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

from playwright.sync_api import BrowserContext, ConsoleMessage

from tests.support.processes import PATIENCE_S
from tests.tools.faults.browsers.checker import Observation

CUSTOMERS = ("Carla", "David")
CORRESPONDENTS = ("Eva", "Finn")  # they write e-mails
AGENTS = ("Anna", "Ben")
SECOND_DEVICE = "Anna's laptop"
# The person at each device.
DEVICES = {name: name for name in (*CUSTOMERS, *AGENTS)} | {SECOND_DEVICE: "Anna"}
OBSERVER = Path(__file__).with_name("observer.js").read_text(encoding="utf-8")
REPORT_PREFIX = "observed "


class BrowserUser:
    """A person at one device, which has its own cookies and storage."""

    def __init__(
        self, device: str, context: BrowserContext, observe: Callable[[Observation], None]
    ) -> None:
        self.device = device
        self.name = DEVICES[device]
        self.context = context
        self.front_tab: Tab | None = None
        self.script_errors: list[str] = []
        self._observe = observe
        context.set_default_timeout(PATIENCE_S * 1000)
        context.add_init_script(OBSERVER)
        context.on("console", self._on_console)
        context.on("dialog", lambda dialog: dialog.accept())
        context.on("weberror", lambda event: self.script_errors.append(str(event.error.stack)))

    def look_away(self) -> None:
        if self.front_tab is not None:
            self.front_tab.ask("setVisible(false)")
            self.front_tab = None

    def report(self, event: str, subject: str) -> None:
        self._observe(Observation(self.name, event, subject))

    def _on_console(self, message: ConsoleMessage) -> None:
        if not message.text.startswith(REPORT_PREFIX):
            return
        fields = json.loads(message.text.removeprefix(REPORT_PREFIX))
        if self.name in CUSTOMERS:
            fields["customer"] = self.name
        elif fields["customer"] not in (*CUSTOMERS, *CORRESPONDENTS):
            fields["customer"] = ""
        self._observe(Observation(self.name, **fields))


class Tab:
    """``kind`` is chat, desk, replies or settings."""

    def __init__(self, user: BrowserUser, kind: str, url: str) -> None:
        self.user = user
        self.kind = kind
        self.url = url
        self.page = user.context.new_page()
        self.name = f"{user.device}, tab {len(user.context.pages)} ({kind})"
        self.page.goto(url)

    def ask(self, call: str) -> Any:
        """Call a function of observer.js."""
        return self.page.evaluate(f"observer.{call}")

    def has(self, selector: str) -> bool:
        return self.page.locator(selector).count() > 0

    def bring_to_front(self) -> None:
        if self.user.front_tab is not self:
            self.user.look_away()
            self.ask("setVisible(true)")
            self.user.front_tab = self

    def take_up_device(self) -> None:
        """Focus the window, at which a desk loads the drafts of its agent's other devices."""
        self.bring_to_front()
        self.page.evaluate("dispatchEvent(new Event('focus'))")

    def reload(self) -> None:
        self.bring_to_front()
        self.page.reload(timeout=PATIENCE_S * 1000)
        # The translations load last, and killing their node now would leave no page to test.
        self.page.locator("[data-i18n]:not(:empty)").first.wait_for(
            state="attached", timeout=PATIENCE_S * 1000
        )

    def show_all(self) -> None:
        self.page.locator("html:not(.starting)").wait_for(state="attached")
        if not self.has("#all-tab[aria-selected=true]"):
            self.page.click("#all-tab")

    def open_conversation(self, customer: str) -> None:
        heading = f"#selected:text-is('{customer}')"
        if not self.has(heading):
            self.show_all()
            self.page.locator("#all-panel .person").first.wait_for()
            row = f"#all-panel .person:has(.name:text-is('{customer}'))"
            screens = 0
            while not self.has(row) and self.ask(f"scrollList({screens})"):
                screens += 1
            self.page.click(row)
            self.page.locator(heading).wait_for()

    def leave_panel(self) -> None:
        """Close the panel or menu of an action that failed, but wait for one that is sending."""
        self.page.locator("dialog[open][aria-busy=true]").wait_for(state="detached")
        if self.has("dialog[open]"):
            self.page.keyboard.press("Escape")
