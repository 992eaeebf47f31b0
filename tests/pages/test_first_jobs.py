"""Follows the README, and the guides to a plain WebSocket and to two nodes."""

import re
import signal

import pytest
from playwright.sync_api import expect

from tests.support.browser.pages import CustomerPage, DeskPage
from tests.support.manual import Manual

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]

README = "README.md"
WEBSOCKET = "docs/developers/websocket.md"
TWO_NODES = "docs/operators/two-nodes.md"
ADDRESS = r"`(http://\S+)`"
LINK = r"http\S+#link=\S+"


def open_inbox(windows, link, inbox):
    page = windows.page(link)
    page.get_by_label("New password").wait_for()
    page.goto(inbox)
    return DeskPage(page)


def answer_hello(desk, text):
    desk.page.locator("#waiting-panel .person", has_text="Hello").click()
    desk.say(text)
    expect(desk.page.locator("#waiting-panel .person", has_text="Hello")).to_have_count(0)


@pytest.mark.programs("node")
def test_plain_clients_chat_with_the_example_cluster(tmp_path, windows):
    manual = Manual(tmp_path)
    (tmp_path / "nodes.yaml").write_text(manual.read("nodes.yaml"))
    manual.save(README, "js", "chat.mjs")
    manual.save(WEBSOCKET, "python", "chat.py")
    manual.save(WEBSOCKET, "html", "index.html")
    serve, run_python = manual.blocks(WEBSOCKET, "sh")
    inbox, chat = re.findall(ADDRESS, manual.read(WEBSOCKET))

    with manual.start(manual.quote(README, "zmqchat up")) as cluster:  # as scripts/run does
        link = cluster.expect(f".* ({LINK})")[1]
        desk = open_inbox(windows, link, inbox)
        for command in (manual.quote(README, "node chat"), run_python):
            with manual.start(command) as client:
                client.expect("You: Hello")
                answer_hello(desk, "Good morning")
                client.expect("Support: Good morning")

        with manual.start(serve) as website:
            website.expect("Serving HTTP .*")
            page = windows.page(chat)
            CustomerPage(page).say("Hello")
            answer_hello(desk, "<b>Hi</b>")
            expect(page.get_by_role("log")).to_have_text("You: Hello Support: <b>Hi</b>")
            page.reload()
            expect(page.get_by_role("log")).to_have_text("You: Hello Support: <b>Hi</b>")
        windows.expect_outage()
    expect(page.get_by_role("log")).to_contain_text("Closed with code")


def test_chat_continues_on_the_second_of_two_nodes(tmp_path, windows):
    manual = Manual(tmp_path)
    manual.save(TWO_NODES, "yaml", "nodes.yaml")
    start_n1, start_n2, status, print_link = manual.blocks(TWO_NODES, "sh")
    inbox, chat = re.findall(ADDRESS, manual.read(TWO_NODES))
    assert manual.quote(README, "zmqchat node") == start_n1.strip()

    with manual.start(start_n1) as n1:
        n1.expect("n1 ready.*")
        with manual.start(start_n2) as n2:
            n2.expect("n2 ready.*")
            n1.expect(".* n2 joined the cluster")
            assert manual.run(status).split().count("1/1") == 2
            desk = open_inbox(windows, re.search(LINK, manual.run(print_link))[0], inbox)
            customer = CustomerPage(windows.page(chat))
            customer.say("Hello")
            answer_hello(desk, "Good morning")
            customer.sees("Good morning")

            windows.expect_outage()
            n1.send(signal.SIGINT)
            assert n1.wait() == 0
            customer.say("Still there?")
            desk.sees("Still there?")
