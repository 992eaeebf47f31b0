"""Static checks of the page files."""

import re
from pathlib import Path

import pytest

from tests.pages.templates import HTML, PAGES
from zmqchat.errors import CloseCode, may_reconnect
from zmqchat.protocol.client_events import PROOF_PREFIX, PROTOCOL_V1, Key
from zmqchat.protocol.file_types import FILE_TYPES
from zmqchat.protocol.webhooks import WEBHOOK_KINDS
from zmqchat.web.assets.bundle import PAGE_CATALOGUES, page_script
from zmqchat.web.assets.widget_bundle import card_script, widget_script

SCRIPTS = sorted(PAGES.rglob("*.js"))
PROTOCOL = (PAGES / "client/protocol.js").read_text(encoding="utf-8")

# Every API that makes a browser interpret text as markup or code.
SINKS = re.compile(
    r"innerHTML|outerHTML|insertAdjacentHTML|setHTML|document\.write|createContextualFragment"
    r"|DOMParser|srcdoc|\beval\b|new Function|javascript:"
)
# Anything that the Content-Security-Policy forbids or that loads from another origin.
INLINE = re.compile(r"<style|\sstyle=|\son\w+=|<script(?![^>]*\ssrc=)|(?:src|href)=\"(?!/)|//cdn")


def test_pages_exist() -> None:
    """Guards against the checks below passing vacuously."""
    assert len(SCRIPTS) > 10
    pages = ["customer", "desk", "framed", "look", "mail", "no-site", "not-found", "ops"]
    pages += ["preview", "profile", "read-log", "settings", "sign-in", "statistics", "team"]
    pages += ["welcome"]
    assert [*HTML] == pages


def matches(pattern: re.Pattern[str]) -> list[tuple[Path, str]]:
    """Return every match in the scripts, with its file."""
    return [(path, found) for path in SCRIPTS for found in pattern.findall(path.read_text("utf-8"))]


def test_no_script_interprets_text_as_markup() -> None:
    assert matches(SINKS) == []


@pytest.mark.parametrize("page", HTML)
def test_each_page_starts_with_the_input_method_listener(page: str) -> None:
    script = page_script(page, "").decode()
    position = re.findall(r'^"(\S+\.js)":async', script, re.MULTILINE).index("ui/ime.js")
    assert f'"{page}/{page}.js":async()=>{{await $at({position});' in script


def test_no_key_handler_has_its_own_guard_against_input_methods() -> None:
    """ui/ime.js stops their keys. The saved replies read the flag of `input` events."""
    guards = matches(re.compile(r"\bisComposing\b|\bcompositionstart\b|\bkeyCode\b|\b229\b"))
    others = {(path, found) for path, found in guards if path != PAGES / "ui/ime.js"}
    assert len(others) < len(set(guards))
    assert others <= {(PAGES / "desk/writing/replies.js", "isComposing")}


def test_the_widget_has_no_text_field_on_the_host_page() -> None:
    """Its key handlers run without ui/ime.js, which would take the keys from the site's own."""
    fields = matches(re.compile(r'"(?:input|textarea)"|contentEditable'))
    assert fields
    assert [path for path, _ in fields if path.is_relative_to(PAGES / "widget")] == []


def test_scripts_import_files_that_exist() -> None:
    """Modules come from this folder, by their full names, since nothing builds them."""
    imports = matches(re.compile(r'(?m)^import [^;]*?from "(.+?)";$'))
    assert imports
    for path, name in imports:
        assert name.startswith(("./", "../")), (path, name)
        assert (path.parent / name).resolve().is_relative_to(PAGES), (path, name)
        assert (path.parent / name).is_file(), (path, name)


@pytest.mark.parametrize("page", HTML)
def test_html_has_nothing_inline_and_nothing_foreign(page: str) -> None:
    """Scripts and styles are files in this folder."""
    assert INLINE.findall(HTML[page]) == []
    files = re.findall(r'"/pages/any/(.+?)"', HTML[page].replace("/page-", f"/{page}/"))
    assert len(files) > 5
    catalogues = {"i18n/en.js", *(f"i18n/{name}-en.js" for name in PAGE_CATALOGUES)}
    for name in set(files) - catalogues:
        assert (PAGES / name).is_file(), name


def test_widget_uses_old_syntax() -> None:
    """It must parse in 2019 browsers."""
    widget = widget_script("")
    old = r"\?\.\w|\?\?|\bimport\b|\bawait\b|#\w+\(|\bdata-\w+=|\.style\s*="
    assert re.findall(old, widget + card_script("")) == []


def constant(name: str) -> str:
    """Return the source text of a constant in protocol.js."""
    found = re.search(rf"^export const {name} = (.+?);$", PROTOCOL, re.MULTILINE | re.DOTALL)
    assert found is not None, name
    return found[1]


def test_close_codes_agree() -> None:
    """The page and the server agree which close codes are terminal."""
    first, last = int(constant("FIRST_TERMINAL_CLOSE")), int(constant("LAST_TERMINAL_CLOSE"))
    codes = range(1000, 5000)
    assert [code for code in codes if not may_reconnect(code)] == list(range(first, last + 1))
    assert int(constant("SIGN_IN_AGAIN")) == CloseCode.SIGN_IN_AGAIN


def test_keys_agree() -> None:
    """The page's keys and subprotocol are the server's."""
    keys = {name: int(key) for name, key in re.findall(r"(\w+): (\d+)", constant("KEY"))}
    assert keys == {key.name: key.value for key in Key}
    assert constant("PROOF_PREFIX") == f'"{PROOF_PREFIX}"'
    assert constant("SUBPROTOCOL") == f'"{PROTOCOL_V1}"'


def test_settings_offer_every_file_type_and_webhook_event() -> None:
    types = (PAGES / "settings/file-types.js").read_text(encoding="utf-8")
    assert re.findall(r'"(.+)":', types) == list(FILE_TYPES)
    webhooks = (PAGES / "settings/integrations/webhooks.js").read_text(encoding="utf-8")
    assert re.findall(r'(\w+): "webhooks\.', webhooks) == list(WEBHOOK_KINDS)
