"""`zmqchat demo` from an installed release, in a terminal and a browser."""

import os
import re
import signal

import pytest
from playwright.sync_api import expect

from tests.support.browser.pages import DeskPage
from tests.support.browser.sites import Widget
from tests.support.demo import LINK, demo_process
from tests.support.wheels import install_release
from zmqchat.demo.customers import SCRIPTS
from zmqchat.demo.failover.control import CUSTOMER

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]


@pytest.fixture
def terminal():
    """The descriptor to type into, and the path of the device that programs read."""
    keyboard, device = os.openpty()
    yield keyboard, os.ttyname(device)
    os.close(device)
    os.close(keyboard)


def test_killing_or_freezing_the_node_of_the_desk_loses_no_message(tmp_path, terminal, windows):
    keyboard, device = terminal
    program = str(install_release(tmp_path) / "zmqchat")
    in_terminal = ("env", "--default-signal", "sh", "-c", 'exec "$@" <"$0"', device)
    windows.context = {"locale": "en-GB"}  # new contexts: reused ones expect no node on localhost
    with demo_process(tmp_path, *in_terminal, program, PYTHONPATH="") as demo:
        website = demo.expect(LINK)[1]
        page = windows.page(f"{website}/failover")
        desk = DeskPage(page.frame_locator("#desk"))
        widget = Widget(page.frame_locator("#shop"))
        expect(desk.selected).to_have_text(CUSTOMER)
        widget.say("Is anybody there?")
        desk.sees("Is anybody there?")
        node = desk.status.get_attribute("data-node")
        other = {"n1": "n2", "n2": "n1"}[node]
        expect(page.locator(f"#{node}")).to_contain_text("Anna's desk")

        windows.expect_outage()
        texts = []
        for number in range(6):
            if number == 1:
                page.get_by_role("button", name=f"Kill {node}").click()
            elif number == 4:
                demo.expect(f"{node} was killed by SIGKILL.*")
                demo.expect("Press Enter to restart .*")
            texts += [f"Question {number}", f"Answer {number}"]
            widget.box.fill(texts[-2])
            widget.box.press("Enter")
            desk.say(texts[-1])
        for text in texts:
            desk.sees(text)
            widget.sees(text)

        expect(page.locator("#headline")).to_have_text(f"{node} was killed, and {other} took over.")
        expect(page.locator("#takeover")).to_have_text(re.compile(r"\d+\.\d\d s"))
        expect(page.locator("#arrived")).to_have_text("10 of 10")
        expect(page.locator(f"#{other}")).to_contain_text("Anna's desk")
        expect(page.get_by_role("button", name=f"Kill {other}")).to_be_disabled()
        desk.sees("Test message 4 of 10")
        widget.sees("Test message 4 of 10")

        page.reload()
        desk.sees(texts[-1])
        widget.sees(texts[-1])
        expect(desk.status).to_have_attribute("data-node", other)
        desk = DeskPage(windows.page(f"{website}/desk"))
        expect(desk.selected).to_have_text(f"{SCRIPTS[0].name} (scripted)")
        desk.say("Yes, it is.")
        desk.sees(SCRIPTS[0].lines[1])
        assert "restarting" not in demo.output.lower()

        page.get_by_role("button", name=f"Restart {node}").click()
        demo.expect(f"{node} is back.\nPress Enter to kill .*")
        expect(page.locator("#headline")).to_contain_text(f"{node} restarted in")
        os.write(keyboard, b"\n")
        demo.expect(f"{other} was killed by SIGKILL.*")
        expect(desk.status).to_have_attribute("data-node", node)
        demo.expect(
            f"{node} took over .* 10 of 10 test messages arrived.\nPress Enter to restart .*"
        )
        os.write(keyboard, b"\n")
        demo.expect(f"{other} is back.")

        page.get_by_role("button", name=f"Freeze {node}").click()
        demo.expect(f"{node} was frozen .*")
        desk.say("Are you still there?")
        expect(desk.status).to_have_attribute("data-node", other)
        demo.expect(f"{other} took over .* 10 of 10 test messages arrived.\nPress Enter to thaw .*")
        expect(page.locator("#headline")).to_have_text(f"{node} was frozen, and {other} took over.")
        expect(page.locator(f"#{node} li")).to_have_text(["Alex's chat", "Anna's desk"])
        expect(page.locator("#desk-node")).to_have_text(f"on {other}")
        os.write(keyboard, b"\n")
        expect(page.locator("#headline")).to_contain_text(f"{node} is running again.")
        page.get_by_role("button", name=f"Freeze {other}").click()
        demo.expect(f"{other} was frozen .*")
        demo.send(signal.SIGINT)
        assert demo.wait() == 0
