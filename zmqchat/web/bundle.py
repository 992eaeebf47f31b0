"""Minifies page files, and bundles all modules of a page into one script.

Both happen when a file is first requested, so there is no build step. Without a bundle, a browser
would load about ninety modules, six per round trip.

Each module becomes a function that is called on first import and returns the exports, so
modules run once and in order. This supports only the forms that the modules use: named imports by a
relative path; functions, classes and constants exported where they are declared; no circular
imports. The texts in ``i18n/`` are left out: a browser loads only those of its language.
"""

from __future__ import annotations

import functools
import json
import posixpath
import re
from collections.abc import Callable
from pathlib import Path

import rcssmin
import rjsmin

PAGES_DIR = Path(__file__).parent / "pages"

_MINIFY: dict[str, Callable[[str], str]] = {".js": rjsmin.jsmin, ".css": rcssmin.cssmin}
ASSET_SUFFIXES = (*_MINIFY, ".svg")

_MODULE = r'"(?P<module>\.{1,2}/(?!i18n/)(?:[\w-]+/)?[\w-]+\.js)"'
_IMPORT = re.compile(rf"import(?:\{{(?P<names>[^}}]*)\}}from)?{_MODULE};?")
_DYNAMIC_IMPORT = re.compile(rf"\bimport\({_MODULE}\)")
_EXPORT = re.compile(r"\bexport (?=(?:async )?(?:function|class|const) (?P<name>\w+))")

_WIDGET = (
    "widget/i18n.js",
    "widget/identity-storage.js",
    "widget/back-button.js",
    "widget/settings.js",
    "widget.js",
)
_BUNDLE = """\
const $cache={{}},$use=(name)=>$cache[name]??=$modules[name]();
const $modules={{
{modules}
}};
await $use("{entry}");
"""


def read_minified(path: Path) -> bytes:
    """Return the current content of a file without comments and indentation."""
    return _minify_cached(path, path.stat().st_mtime_ns)


@functools.lru_cache(maxsize=256)
def _minify_cached(path: Path, _changed_ns: int) -> bytes:
    minify = _MINIFY.get(path.suffix)
    text = path.read_bytes()
    return text if minify is None else minify(text.decode()).encode()


@functools.lru_cache(maxsize=128)  # large enough to cache every module
def page_script(entry: str, _version: str) -> bytes:
    return bundle(entry, lambda name: read_minified(PAGES_DIR / name).decode()).encode()


@functools.lru_cache(maxsize=1)  # requested on every page of an embedding site
def widget_script(_version: str) -> str:
    """Return the embeddable widget as a classic script, wrapped in an IIFE."""
    parts = "".join(f"{read_minified(PAGES_DIR / part).decode()}\n" for part in _WIDGET)
    style = read_minified(PAGES_DIR / "styles/widget.css").decode()
    return f"(()=>{{{parts}}})();".replace('"{{style}}"', json.dumps(style))


def bundle(entry: str, read: Callable[[str], str]) -> str:
    """Return one script for a module and all its imports; ``read`` returns a minified module."""
    modules: dict[str, str] = {}
    _add_module(entry, read, modules, ())
    return _BUNDLE.format(entry=entry, modules=",\n".join(modules.values()))


def _add_module(
    name: str, read: Callable[[str], str], modules: dict[str, str], importers: tuple[str, ...]
) -> None:
    if name in importers:
        raise ValueError(f"circular import of {name} through {', '.join(importers)}")
    if name in modules:
        return
    text = read(name)
    for pattern in (_IMPORT, _DYNAMIC_IMPORT):
        for imported in pattern.finditer(text):
            _add_module(_resolve(name, imported["module"]), read, modules, (*importers, name))
    modules[name] = f'"{name}":async()=>{{{_as_function(name, text)}}}'


def _resolve(importer: str, module: str) -> str:
    return posixpath.normpath(posixpath.join(posixpath.dirname(importer), module))


def _as_function(name: str, text: str) -> str:
    def use(match: re.Match[str]) -> str:
        names = match["names"]
        binding = "" if names is None else f"const{{{names.replace(' as ', ':')}}}="
        return f'{binding}await $use("{_resolve(name, match["module"])}");'

    def use_dynamic(match: re.Match[str]) -> str:
        return f'$use("{_resolve(name, match["module"])}")'

    exported = ",".join(match["name"] for match in _EXPORT.finditer(text))
    text = _DYNAMIC_IMPORT.sub(use_dynamic, _IMPORT.sub(use, text))
    return f"{_EXPORT.sub('', text)}\nreturn{{{exported}}}"
