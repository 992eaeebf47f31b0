"""`zmqchat demo` from an installed release, in a terminal and a browser."""

from __future__ import annotations

import os
import signal

import pytest
from playwright.sync_api import expect

from tests.support.browser.pages import DeskPage
from tests.support.browser.sites import Widget
from tests.support.demo import LINK, demo_process
from tests.support.wheels import install_release
from zmqchat.demo.customers import SCRIPTS

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]


@pytest.fixture
def terminal():
    """The descriptor to type into, and the path of the device that programs read."""
    keyboard, device = os.openpty()
    yield keyboard, os.ttyname(device)
    os.close(device)
    os.close(keyboard)


def test_killing_the_node_of_the_desk_loses_no_message(tmp_path, terminal, windows):
    keyboard, device = terminal
    program = str(install_release(tmp_path) / "zmqchat")
    in_terminal = ("env", "--default-signal", "sh", "-c", 'exec "$@" <"$0"', device)
    windows.context = {"locale": "en-GB"}  # new contexts: reused ones expect no node on localhost
    with demo_process(tmp_path, *in_terminal, program, PYTHONPATH="") as demo:
        website = demo.expect(LINK)[1]
        desk = DeskPage(windows.page(f"{website}/desk"))
        expect(desk.selected).to_have_text(f"{SCRIPTS[0].name} (scripted)")
        widget = Widget(windows.page(f"{website}/shop"))
        widget.launcher.click()
        widget.say("Is anybody there?")
        desk.page.get_by_text("Is anybody there?").first.click()
        desk.sees("Is anybody there?")
        node = desk.status.get_attribute("data-node")

        windows.expect_outage()
        texts = []
        for number in range(6):
            if number == 1:
                os.write(keyboard, b"\n")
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

        desk.page.reload()
        desk.sees(texts[-1])
        other = {"n1": "n2", "n2": "n1"}[node]
        expect(desk.status).to_have_attribute("data-node", other)
        desk = DeskPage(windows.page(f"{website}/desk"))
        expect(desk.selected).to_have_text(f"{SCRIPTS[0].name} (scripted)")
        desk.say("Yes, it is.")
        desk.sees(SCRIPTS[0].lines[1])
        assert "restarting" not in demo.output.lower()

        os.write(keyboard, b"\n")
        demo.expect(f"{node} is back.\nPress Enter to kill .*")
        os.write(keyboard, b"\n")
        demo.expect(f"{other} was killed by SIGKILL.*")
        expect(desk.status).to_have_attribute("data-node", node)
        demo.send(signal.SIGINT)
        assert demo.wait() == 0
