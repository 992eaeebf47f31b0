"""Builds the non-module scripts for embedding sites: the widget and its message preview card."""

from __future__ import annotations

import functools
import json
import re
import string

from zmqchat.web.assets.bundle import PAGES_DIR, read_minified

_HELPER_MODULES = (
    "dom",
    "identity-storage",
    "back-button",
    "settings",
    "page-title",
    "page-user",
    "view",
)
# All files of a script share one scope, so they need no imports or exports.
_MODULE_SYNTAX = re.compile(r'\bimport\{[^}]*\}from"[^"]+";|\bexport (?=class|const|function)')
# Only names such as `isReady` or `POLL_MS`, which are not also words in a text.
_DECLARATION = re.compile(r"\b(?:const|let|function|class) (\w+[A-Z]\w*)")
_POSSIBLE_PROPERTY = re.compile(r'(?<=[."])\w+|(?<=[{,])\w+(?=[:,}])')
_FILLED_IN = "LOOKS"  # the handler finds this variable by its name


@functools.lru_cache(maxsize=1)  # requested on every page of an embedding site
def widget_script(_version: str) -> str:
    own = [f"widget/{name}.js" for name in (*_HELPER_MODULES, "widget")]
    return _build(["customer/ownership.js", *own], "widget.css")


@functools.lru_cache(maxsize=1)
def card_script(_version: str) -> str:
    return _build(["widget/dom.js", "widget/answer-card.js"], "widget-card.css")


def _build(scripts: list[str], style_sheet: str) -> str:
    code = "".join(f"{read_minified(PAGES_DIR / script).decode()}\n" for script in scripts)
    code = _shorten_names(_MODULE_SYNTAX.sub("", code))
    style = read_minified(PAGES_DIR / "widget" / style_sheet).decode()
    return f"(()=>{{{code}}})();".replace('"{{style}}"', json.dumps(style))


def _shorten_names(code: str) -> str:
    """Rename variables, since every page view of a site loads the widget.

    A test checks with a JavaScript parser that no property or text changes.
    """
    reserved = {_FILLED_IN, *_POSSIBLE_PROPERTY.findall(code)}
    names = dict.fromkeys(name for name in _DECLARATION.findall(code) if name not in reserved)
    short_names = (prefix + letter for prefix in "$_Z" for letter in string.ascii_letters)
    renamed = dict(zip(names, short_names, strict=False))
    return re.sub(r"\w+", lambda word: renamed.get(word[0], word[0]), code)
