"""The first run after a clean install of a release."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.support.browser.pages import DeskPage, Windows
from tests.support.processes import ROOT, Process
from tests.support.wheels import install_release, run

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]


@pytest.fixture(scope="module")
def programs(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return install_release(tmp_path_factory.mktemp("release"))


class FirstChat(NamedTuple):
    """A chat started in an empty folder."""

    url: str
    desk_link: str


@pytest.fixture
def chat(programs: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[FirstChat]:
    """Run `zmqchat up` in an empty folder and read the URLs that it prints."""
    folder = tmp_path_factory.mktemp("empty")
    log = tmp_path_factory.mktemp("log") / "up.log"
    with Process(log, (str(programs / "zmqchat"), "up"), cwd=folder, env={"PYTHONPATH": ""}) as up:
        url = up.expect(r"up \| customer (http://\S+)/  desk \1/desk  \(n1\)")[1]
        up.expect(r"up \| .*: zmqchat init")
        up.expect(r"up \| Welcome! .*")
        link = up.expect(r"up \| sign in to the desk \(one-time link, valid for 15 min\): (\S+)")[1]
        yield FirstChat(url, link)
    assert {file.name for file in folder.iterdir()} == {"zmqchat.db", "zmqchat.db.migrate"}


def test_a_fresh_install_delivers_a_question_and_its_answer(
    chat: FirstChat, windows: Windows
) -> None:
    """A customer writes, and the agent who follows the link answers."""
    customer = windows.customer(chat.url)
    question = "Do you ship to Oslo?"  # the example asks something else
    customer.say(question)
    page = windows.page(chat.desk_link)
    page.get_by_label("Your name").fill("Anna")
    page.get_by_label("to sign in with").fill("anna@shop.example")
    page.get_by_label("New password").fill("long enough")
    page.get_by_role("button", name="Save and continue").click()
    page.wait_for_url("**/desk")
    desk = DeskPage(page)
    desk.page.get_by_text(question).first.click()
    desk.sees(question)
    desk.say("We do.")
    customer.sees("We do.")


def test_the_first_client_example_runs(chat: FirstChat, programs: Path, tmp_path: Path) -> None:
    """Runs the first program in docs/developers/client.md, unchanged except for the port."""
    text = (ROOT / "docs/developers/client.md").read_text()
    found = re.search(r"```python\n(.*?)```", text, re.DOTALL)
    assert found is not None
    (tmp_path / "ask.py").write_text(found[1].replace("http://127.0.0.1:8001", chat.url))
    said = run(programs / "python", "ask.py", cwd=tmp_path)
    assert re.fullmatch(r"message 1 of \S+ is stored\n", said)
