"""People take turns at one browser, with two tabs and two sites. None gets another's words."""

import json
import logging
import random
import re
from dataclasses import dataclass

import pytest
from playwright.sync_api import expect

from tests.pages.widget.site_users import END_IDENTITY, make_token
from tests.support.browser.sites import SECRET, Widget, open_page, shop_server
from tests.support.browser.staff import Staff
from tests.support.cluster_processes import ClusterProcesses
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

log = logging.getLogger(__name__)  # a failure shows the steps that led to it

SITES = ("shop", "club")
WORD = re.compile(r"word\d+x")
LOSE_MESSAGES = "() => { WebSocket.prototype.send = () => {}; }"
IS_STORED = "(word) => Object.values(localStorage).join().includes(word)"
RECORD_STEP = """addEventListener("storage", ({ key, newValue }) => {
    if (key === "step") window.step = newValue;
});"""


@dataclass
class Tab:
    """A tab, and the person in front of it."""

    widget: Widget
    site: str = "shop"
    account: str = ""  # "" for a guest
    named: str = ""  # the account that its page has passed last


class Model:
    """Knows who sits at each tab, and who wrote each word."""

    def __init__(self, seed, shop, agent, widgets):
        self.random = random.Random(seed)
        self.shop = shop
        self.agent = agent
        self.tabs = [Tab(widget) for widget in widgets]
        self.guest = 0  # after a sign-in or shutdown, a guest counts as another person
        self.signed_in = None
        self.authors = {}  # by word
        self.chats = {}  # the last message and draft that each person must still find
        for tab in self.tabs:
            self.load(tab)

    def run(self, rounds):
        """Each round has every action, in random order and in random tabs."""
        actions = [self.identify, self.identify, self.load, self.load_as_user, self.boot]
        actions += [self.update, self.sign_out, self.shutdown, self.expire, self.leave_unsent]
        actions += [self.go_back]
        for _ in range(rounds):
            for action in self.random.sample(actions, len(actions)):
                tab, other = self.random.sample(self.tabs, 2)
                log.info("%s in tab %d", action.__name__, self.tabs.index(tab))
                action(tab)
                self.chat(tab)
                self.wait_for_storage_events(tab, other)
                if not other.account and other.named == self.signed_in:
                    # Its user has signed in again, so the tab may continue as them or as a guest.
                    self.load(other)
                self.look(other)
                self.check_senders()

    def person(self, tab):
        return tab.account or f"guest {self.guest}"

    def new_word(self, tab):
        word = f"word{len(self.authors)}x"
        self.authors[word] = self.person(tab)
        return word

    def sign_in(self, tab, account=""):
        """Return the argument for `identify`. Both sites have the same user ids."""
        account = account or f"{tab.site}:{self.random.choice('12')}"
        self.guest += 1
        self.keep_only(account)
        tab.account = account
        tab.named = account
        is_expired = self.random.random() < 0.3
        user = {"token": make_token(account, is_expired=is_expired)}
        if self.random.random() < 0.5:
            user["id"] = account.split(":")[1]
        log.info("%s passes %s, expired: %s", account, list(user), is_expired)
        return user

    def keep_only(self, person):
        self.signed_in = person
        self.chats = {name: chat for name, chat in self.chats.items() if name == person}
        for tab in self.tabs:
            if tab.account != person:
                tab.account = ""

    def identify(self, tab):
        tab.widget.call("identify", self.sign_in(tab))

    def load(self, tab, user=None):
        calls = RECORD_STEP
        if user:
            calls += f'zmqchat("identify", {json.dumps(user)})'
        else:
            tab.account = ""
            tab.named = ""
        path = self.shop.page(calls, data=f'data-site="{tab.site}"')
        tab.widget.page.goto(self.shop.origin + path)

    def load_as_user(self, tab):
        tab.site = self.random.choice(SITES)
        self.load(tab, self.sign_in(tab))

    def boot(self, tab):
        (tab.site,) = set(SITES) - {tab.site}
        tab.account = ""
        tab.widget.call("boot", {"site": tab.site})

    def update(self, tab):
        tab.widget.call("update", {"fields": {"Step": len(self.authors)}})

    def sign_out(self, tab):
        self.keep_only(f"guest {self.guest}")
        tab.named = ""
        tab.widget.call("identify", None)

    def shutdown(self, tab):
        self.guest += 1
        self.keep_only(None)
        tab.named = ""
        tab.widget.call("shutdown")
        tab.widget.call("boot")

    def expire(self, tab):
        """A user returns after their identity has ended."""
        for one in self.tabs:
            self.load(one)
        self.identify(tab)
        self.chat(tab)
        account = tab.account
        self.load(tab)
        tab.widget.page.evaluate(END_IDENTITY)
        self.chats.clear()
        self.load(tab, self.sign_in(tab, account))

    def go_back(self, tab):
        """The browser replays a user's page, even if the user has changed."""
        self.load_as_user(tab)
        self.chat(tab)
        account = tab.account
        self.load(tab)
        self.random.choice([self.identify, self.sign_out, self.shutdown])(tab)
        self.chat(tab)
        tab.widget.page.go_back()
        tab.named = account
        if tab.account != account:
            tab.account = ""

    def leave_unsent(self, tab):
        self.look(tab)
        word = self.new_word(tab)
        tab.widget.box.evaluate(LOSE_MESSAGES)
        tab.widget.box.fill(word)
        tab.widget.box.press("Enter")
        expect(tab.widget.bubble(word)).to_be_visible()
        tab.widget.page.wait_for_function(IS_STORED, arg=word)
        self.chats.pop(self.person(tab), None)
        self.load_as_user(tab)

    def look(self, tab):
        widget = tab.widget
        widget.call("open")
        expect(widget.status).to_have_text("Connected")
        self.check_screen(tab)
        if chat := self.chats.get(self.person(tab)):
            message, draft = chat
            widget.sees(message)
            expect(widget.box).to_have_value(draft)
            self.check_screen(tab)

    def chat(self, tab):
        self.look(tab)
        message = self.new_word(tab)
        draft = self.new_word(tab)
        tab.widget.say(message)
        self.agent.sees(message)
        tab.widget.box.fill(draft)
        tab.widget.page.wait_for_function(IS_STORED, arg=draft)
        self.chats[self.person(tab)] = (message, draft)
        self.check_screen(tab)

    def wait_for_storage_events(self, tab, other):
        step = str(len(self.authors))
        tab.widget.page.evaluate("(step) => { localStorage.step = step; }", step)
        other.widget.page.wait_for_function("(step) => window.step === step", arg=step)

    def check_screen(self, tab):
        text = tab.widget.frame.locator("body").text_content() + tab.widget.box.input_value()
        assert {self.authors[word] for word in WORD.findall(text)} <= {self.person(tab)}

    def check_senders(self):
        """A site account sends only its user's words, and a guest account only one person's."""
        owners = {}
        for message in self.agent.received(Key.MESSAGE):
            sender = message["sender"]
            author = self.authors[message["msg"]]
            assert author == owners.setdefault(sender, sender if ":" in sender else author)


@pytest.mark.parametrize(
    ("seed", "rounds"),
    [(1, 1), *(pytest.param(seed, 4, marks=pytest.mark.large) for seed in range(2, 6))],
)
def test_no_person_sees_or_sends_the_words_of_another(windows, tmp_path, caplog, seed, rounds):
    caplog.set_level(logging.INFO, log.name)
    windows.expect_outage()  # the browser logs rejected tokens
    (tmp_path / "shop.secret").write_text(SECRET)
    with shop_server(tmp_path) as shop:
        auth = shop.settings()
        auth["sites"] = [auth["sites"][0] | {"name": name} for name in SITES]
        with ClusterProcesses(tmp_path, nodes=1, shared=True, auth=auth) as cluster:
            shop.nodes = cluster.urls
            shop.chat = cluster.urls[0]
            staff = Staff(cluster)
            agent = staff.peer(windows, staff.hire("Anna", password=None))
            first = open_page(windows, shop.origin + shop.page())
            second = Widget(first.page.context.new_page())
            Model(seed, shop, agent, [first, second]).run(rounds)
            windows.close()
