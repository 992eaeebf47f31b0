"""Checks the widget documentation and its examples."""

import re
import subprocess
import time
from pathlib import Path

import pytest

from zmqchat.config import load
from zmqchat.protocol.tokens import SiteTokens
from zmqchat.web.assets.bundle import PAGES_DIR

ROOT = Path(__file__).parents[3]
TEXT = (ROOT / "docs/developers/embed.md").read_text(encoding="utf-8")
REFERENCE = (ROOT / "docs/reference/widget.md").read_text(encoding="utf-8")
EXAMPLE = (ROOT / "docs/example-host.html").read_text(encoding="utf-8")
WIDGET = (PAGES_DIR / "widget/widget.js").read_text(encoding="utf-8")
SECRET = "s" * 64


def block(language: str, word: str) -> str:
    """Find the example in a language that contains a word."""
    blocks = re.findall(rf"```{language}\n(.*?)```", TEXT, re.DOTALL)
    (found,) = [one for one in blocks if word in one]
    return str(found)


def vouched(token: str) -> tuple[str, str, str | None]:
    """The identity that a node reads from a token."""
    found = SiteTokens({"shop": SECRET.encode()}).read(token.strip(), int(time.time() * 1000))
    return found.iss, found.sub, found.name


def test_the_python_example(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A node accepts the token that it creates."""
    (tmp_path / "shop.secret").write_text(SECRET + "\n")
    monkeypatch.chdir(tmp_path)
    names: dict[str, object] = {}
    exec(block("python", "def chat_token"), names)
    make = names["chat_token"]
    assert callable(make)
    assert vouched(make("42", "Zoé")) == ("shop", "42", "Zoé")


@pytest.mark.programs("node")
def test_the_javascript_example(tmp_path: Path) -> None:
    """A node accepts the token that it creates."""
    (tmp_path / "shop.secret").write_text(SECRET + "\n")
    program = block("js", "createHmac") + 'process.stdout.write(chatToken("42", "Zoé"));\n'
    (tmp_path / "token.mjs").write_text(program, encoding="utf-8")
    run = subprocess.run(["node", "token.mjs"], capture_output=True, text=True, cwd=tmp_path)
    assert run.stderr == ""
    assert vouched(run.stdout) == ("shop", "42", "Zoé")


def test_every_call_and_event_is_documented() -> None:
    """The tables match the script, and the examples use every event."""
    methods = WIDGET[WIDGET.index("const methods = {") :]
    calls = re.findall(r"^    (\w+)(?:\(.*\) \{|: \(\) =>)", methods, re.MULTILINE)
    assert sorted(re.findall(r'^\| `zmqchat\("(\w+)"', REFERENCE, re.MULTILINE)) == sorted(calls)
    events = sorted(set(re.findall(r'emit\("(\w+)"', WIDGET)))
    assert sorted(re.findall(r"^\| `(\w+)` \| `\{", REFERENCE, re.MULTILINE)) == events
    assert sorted(set(re.findall(r'zmqchat\("on", "(\w+)"', REFERENCE))) == events
    listed = re.search(r"for \(const event of \[(.*?)\]\)", EXAMPLE)
    assert listed is not None
    assert sorted(re.findall(r'"(\w+)"', listed[1])) == events


def test_the_example_page_belongs_to_the_example_cluster() -> None:
    """Its site and the address of its script are those of nodes.yaml."""
    config = load(ROOT / "nodes.yaml", {})
    script = re.search(r'src="(.*?)/widget\.js\?site=(\w+)&title=on" data-site="\2"', EXAMPLE)
    assert script is not None
    assert script[1] in [f"http://{node.http}" for node in config.nodes]
    (site,) = [site for site in config.auth.sites if site.name == script[2]]
    assert re.findall(r"https?://[\w.:]+(?=/example-host)", TEXT) == site.origins[:1]
