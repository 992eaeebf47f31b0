"""Builds the non-module scripts for embedding sites: the widget and its message preview card."""

from __future__ import annotations

import functools
import itertools
import json
import re
import string

from zmqchat.web.bundle import PAGES_DIR, read_minified

_HELPER_MODULES = ("dom", "identity-storage", "back-button", "settings", "view")
_APPEARANCES_VARIABLE = "LOOKS"  # never renamed: `WidgetHandler` fills it in by name

_STRING = r'"(?:\\.|[^"\\])*"|`[^`]*`'
_STRING_OR_VARIABLE = re.compile(rf"{_STRING}|(?<![^.]\.)\b\w+")
_STRING_OR_OPTIONAL_PUNCTUATION = re.compile(
    rf"({_STRING})|[;,](?=\}})|(?<=[;}}])\n|\((\w+)\)(?==>)"
)
_SHORTER_EQUIVALENTS = {"const": "let", "true": "!0", "false": "!1"}
_DECLARATION = re.compile(r"\b(?:const|let|function|class) (\w{4,})")
_KEY = re.compile(r"[{,](\w+)(?=[,}:=])")
_METHOD = re.compile(r"(?<!function )\b(\w+)(?=\((?:[^()]|\([^()]*\))*\)\{)")
_INTERPOLATION = re.compile(r"\$\{[^}]*\}")


@functools.lru_cache(maxsize=1)  # requested on every page of an embedding site
def widget_script(_version: str) -> str:
    return _build([*(f"widget/{name}.js" for name in _HELPER_MODULES), "widget.js"], "widget.css")


@functools.lru_cache(maxsize=1)
def card_script(_version: str) -> str:
    return _build(["widget/dom.js", "widget/answer-card.js"], "widget-card.css")


def _build(scripts: list[str], style_sheet: str) -> str:
    code = "".join(f"{read_minified(PAGES_DIR / script).decode()}\n" for script in scripts)
    style = read_minified(PAGES_DIR / "styles" / style_sheet).decode()
    code = _STRING_OR_OPTIONAL_PUNCTUATION.sub(r"\1\2", _shorten_variables(code))
    return f"(()=>{{{code}}})();".replace('"{{style}}"', json.dumps(style))


def _shorten_variables(code: str) -> str:
    """Rename the variables of a minified script, except those that might also name a property.

    Scopes are ignored, so the script must not declare a variable with the name of a global it uses.

    >>> _shorten_variables('let size=box.size,n=f("size",...size);')
    'let $0=box.size,n=f("size",...$0);'
    >>> _shorten_variables("let name;let text;let open;f({name,open(){}},`${text}`)")
    'let name;let text;let open;f({name,open(){}},`${text}`)'
    """
    without_strings = re.sub(_STRING, '""', code)
    interpolated = re.findall(r"\w+", " ".join(_INTERPOLATION.findall(code)))
    reserved = {
        _APPEARANCES_VARIABLE,
        *_KEY.findall(without_strings),
        *_METHOD.findall(without_strings),
        *interpolated,
    }
    names = sorted(
        set(_DECLARATION.findall(without_strings)) - reserved,
        key=lambda name: (-without_strings.count(name), name),
    )
    suffixes = itertools.chain(string.digits, string.ascii_letters, itertools.count(10))
    short = _SHORTER_EQUIVALENTS | {name: f"${next(suffixes)}" for name in names}
    return _STRING_OR_VARIABLE.sub(lambda match: short.get(match[0], match[0]), code)
