"""Builds the non-module scripts for embedding sites: the widget and its message preview card."""

from __future__ import annotations

import functools
import json
import re

from zmqchat.web.assets.bundle import PAGES_DIR, read_minified

_HELPER_MODULES = (
    "dom",
    "identity-storage",
    "tag",
    "settings",
    "frame-rules",
    "modality",
    "page-title",
    "page-user",
    "view",
)
# All files of a script share one scope, so they need no imports or exports.
_MODULE_SYNTAX = re.compile(r'\bimport\{[^}]*\}from"[^"]+";|\bexport (?=class|const|function)')


@functools.lru_cache(maxsize=1)  # requested on every page of an embedding site
def widget_script(_version: str) -> str:
    own = [f"widget/{name}.js" for name in (*_HELPER_MODULES, "widget")]
    return _build(["customer/ownership.js", *own], "widget.css")


@functools.lru_cache(maxsize=1)
def card_script(_version: str) -> str:
    return _build(["widget/dom.js", "widget/answer-card.js"], "widget-card.css")


def _build(scripts: list[str], style_sheet: str) -> str:
    code = "".join(f"{read_minified(PAGES_DIR / script).decode()}\n" for script in scripts)
    code = _MODULE_SYNTAX.sub("", code)
    style = read_minified(PAGES_DIR / "widget" / style_sheet).decode()
    return f"(()=>{{{code}}})();".replace('"{{style}}"', json.dumps(style))
