"""The manual's first chat, and every feature through the example that the demo serves."""

import re
import socket
import time
from contextlib import ExitStack

import pytest
from playwright.sync_api import expect

from tests.pages.client.nodes import shop_nodes
from tests.support.browser.sites import shop_server, token_of
from tests.support.browser.traffic import wait_for
from tests.support.cluster_processes import NO_LIMITS, with_constants
from tests.support.commands import run_command
from tests.support.loop_thread import LoopThread
from tests.support.processes import PATIENCE_S, ROOT, wait_until
from zmqchat.demo.server import HOST, serving
from zmqchat.demo.shop.own_chat import own_chat_routes
from zmqchat.features.backup.inconsistencies import EFFECTS
from zmqchat.protocol.client_events import Key, MarkRead, Typing
from zmqchat.web.auth import sign_in

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


class Example:
    """One tab with the example."""

    def __init__(self, page):
        self.page = page
        self.find = page.locator

    def click(self, name):
        self.page.get_by_role("button", name=name).click()

    def write(self, text):
        self.find("#text").fill(text)
        self.find("#text").press("Enter")

    def attach(self, name, kind, content):
        self.find("#file").set_input_files({"name": name, "mimeType": kind, "buffer": content})

    def shows(self, *texts):
        expect(self.find("#messages p")).to_have_text(list(texts))

    def reads(self, selector, text):
        expect(self.find(selector)).to_contain_text(text)

    def sign_in(self):
        self.click("Sign in")
        expect(self.find("#sign-out")).to_be_visible()


@pytest.fixture
def tokens():
    """The tokens that the shop has issued."""
    return []


@pytest.fixture
def start(tmp_path, windows, tokens):
    """Start a node and the demo's server; return the open example, the staff and an agent."""

    def make_token(claims):
        tokens.append(token_of(claims["sub"], claims["name"]))
        return tokens[-1]

    def start(**options):
        listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        origin = f"http://{HOST}:{listener.getsockname()[1]}"
        staff = stack.enter_context(shop_nodes(tmp_path, origin, **options))
        server = serving(listener, own_chat_routes(staff.urls[0], "shop", make_token))
        thread.wait(server.__aenter__())
        stack.callback(lambda: thread.wait(server.__aexit__(None, None, None)))
        agent = staff.peer(windows, staff.hire("Anna"))
        return Example(windows.page(f"{origin}/own-chat/")), staff, agent

    with LoopThread("shop", PATIENCE_S) as thread, ExitStack() as stack:
        yield start
        windows.close()


def test_first_chat_of_the_manual(tmp_path, windows):
    manual = (ROOT / "docs/developers/javascript.md").read_text(encoding="utf-8")
    html = re.search(r"```html\n(.*?)```", manual, re.DOTALL)[1]
    windows.expected_error = re.compile("favicon")
    with shop_server(tmp_path) as shop, shop_nodes(tmp_path, shop.origin) as staff:
        agent = staff.peer(windows, staff.hire("Anna"))
        path = shop.put(html.replace("https://chat.example.com", staff.urls[0]))
        page = windows.page(shop.origin + path)
        page.get_by_role("textbox").fill("Hello")
        page.get_by_role("button").click()
        agent.say("Welcome", to=agent.sees("Hello")["conversation"])
        expect(page.locator("pre")).to_have_text("You: Hello\nAnna: Welcome")
        windows.close()


def test_conversation_from_the_choice_of_a_team_to_the_rating(start):
    teams = [{"id": "sales", "name": "Sales"}, {"id": "repairs", "name": "Repairs"}]
    chat, _, agent = start(teams=teams, routing={"ask_customer": True})
    chat.reads("#status", "We're here")
    chat.find("#team").select_option(label="Repairs")
    chat.write("My <b>pole</b> broke")
    user = agent.sees("My <b>pole</b> broke")["conversation"]
    (row,) = agent.request("/api/conversations?list=waiting")
    assert row["case"]["team"] == "repairs"
    expect(chat.find("#team")).to_be_hidden()

    chat.reads("#receipt", "Sent")
    agent.send(MarkRead(user, 1))
    chat.reads("#receipt", "Read")
    agent.send(Typing(typing=True, viewing=True, conversation=user))
    chat.reads("#status", "Typing")
    chat.find("#text").fill("It")
    wait_for(chat.page, 1, lambda: [e for e in agent.received(Key.TYPING) if e["user"] == user])

    agent.say("We have spears", "Wrong chat", to=user)
    wait_for(
        chat.page,
        1,
        lambda: [
            mark for mark in agent.received(Key.READ) if mark["seq"] == 3 and mark["reader"] == user
        ],
    )
    agent.request(f"/api/conversations/{user}/messages/2", {"act": "edit", "msg": "We have spares"})
    agent.request(f"/api/conversations/{user}/messages/3", {"act": "withdraw"})
    agent.request(
        "/api/messages", {"receiver": user, "msg": "Which?", "buttons": ["Long", "Short"]}
    )
    chat.click("Short")
    withdrawn = "This message was withdrawn."
    chat.shows("My <b>pole</b> broke", "We have spares", withdrawn, "Which?", "Short")
    expect(chat.find("#buttons")).to_be_empty()

    agent.mark_done(user, "Short")
    chat.click("Good")
    chat.reads("#rating", "Thank you")
    chat.page.reload()
    chat.reads("#rating", "Thank you")
    chat.write("One more thing")
    expect(chat.find("#rating")).to_be_hidden()


def test_files_and_older_history(start, windows):
    windows.expected_error = re.compile("status of 41[35]")
    chat, _, agent = start(limits={**NO_LIMITS, "file_bytes": 1_000_000})
    devtools = chat.page.context.new_cdp_session(chat.page)
    devtools.send("Network.enable")
    network = {"offline": False, "latency": 0, "downloadThroughput": -1}
    devtools.send("Network.emulateNetworkConditions", {**network, "uploadThroughput": 20_000})
    content = b"tent, boots\n" * 70_000
    chat.attach("list ü.txt", "text/plain", content)
    expect(chat.find("progress")).to_have_attribute("value", re.compile(r"0\.\d"))
    devtools.send("Network.emulateNetworkConditions", {**network, "uploadThroughput": -1})
    with chat.page.expect_download() as download:
        chat.click("Download")
    assert download.value.path().read_bytes() == content

    chat.attach("long.txt", "text/plain", content * 2)
    chat.reads("#unsent", "too large")
    chat.click("Discard")
    chat.attach("setup.exe", "application/x-msdownload", b"MZ\0\0")
    chat.reads("#unsent", "type of file")
    chat.click("Discard")

    answers = [f"Answer {number}" for number in range(100)]
    agent.say(*answers, to=agent.sees("list ü.txt")["conversation"])
    chat.page.reload()
    chat.shows(*answers)
    chat.click("Show older")
    chat.shows("list ü.txt", *answers)
    expect(chat.find("#older")).to_be_hidden()
    expect(chat.find("#unsent")).to_be_empty()


def test_two_tabs_follow_signing_in_and_out(start):
    chat, _, agent = start()
    chat.write("As a guest")
    chat.shows("As a guest")
    other = Example(chat.page.context.new_page())
    other.page.goto(chat.page.url)
    other.shows("As a guest")

    chat.sign_in()
    chat.write("As Robin")
    assert agent.sees("As Robin")["conversation"] == "shop:robin"
    other.shows("As Robin")
    other.find("#text").fill("Robin's draft")

    chat.click("Sign out")
    other.reads("#error", "signed out")
    for tab in (chat, other):
        tab.shows()
        assert tab.page.evaluate("({ ...localStorage, ...sessionStorage })") == {}
    other.click("Start again")
    expect(other.find("#greeting")).to_be_visible()
    expect(other.find("#text")).to_have_value("")
    other.sign_in()
    other.shows("As Robin")


def test_expired_identity_is_renewed(start, windows, tokens):
    windows.expected_error = re.compile("status of 401")
    lifetime_s = 4
    chat, _, _ = start(own_argv=with_constants(sign_in, SITE_USER_TTL_S=lifetime_s))
    chat.sign_in()
    expiry = time.time() + lifetime_s + 1
    chat.write("Before")
    chat.shows("Before")
    wait_until(lambda: time.time() > expiry, "the expiry", state=time.time)
    chat.attach("after.txt", "text/plain", b"after")
    chat.shows("Before", "after.txt")
    assert len(tokens) > 1


def test_erasure_and_blocking(start, windows):
    windows.expect_outage()
    chat, staff, agent = start()
    chat.write("Forget me")
    erased = agent.sees("Forget me")["conversation"]
    staff.erase(erased)
    chat.reads("#error", "was deleted")
    chat.shows()
    assert erased not in chat.page.evaluate("JSON.stringify([localStorage, sessionStorage])")

    chat.page.route("**/api/**", lambda _route: None)  # holds the requests
    chat.click("Start again")
    chat.reads("#status", "Connecting")
    assert chat.find("#composer").is_hidden(), "without a user, the client refuses a message"
    chat.page.unroute("**/api/**")
    chat.write("Spam")
    chat.shows("Spam")
    staff.disable(agent.sees("Spam")["conversation"])
    chat.reads("#error", "no longer use")
    chat.page.reload()
    chat.reads("#error", "no longer use")


def test_restore_replaces_the_history(start, windows, tmp_path):
    windows.expect_outage()
    chat, staff, _ = start(keep_ports=True)
    backup = str(tmp_path / "backup")
    chat.write("Saved")
    chat.shows("Saved")
    run_command(staff.cluster, "backup", backup)
    chat.write("Lost")
    chat.shows("Saved", "Lost")

    windows.peers.close()
    staff.cluster.stop("n1")
    chat.write("Written meanwhile")
    run_command(
        staff.cluster, "restore", backup, "--yes", *(f"--accept={kind}" for kind in EFFECTS)
    )
    staff.cluster.start("n1")
    chat.shows("Saved", "Written meanwhile")
