"""Reads the CSS that decides whether text is visible or marked. In doubt, it is ordinary."""

import re
from collections.abc import Iterable, Iterator

ZERO = re.compile(r"(?:0++(?:\.0*+)?|\.0++)(?:[a-z]{2,3}|%)?")

_SHOWING = {"display", "visibility", "opacity", "font-size", "height", "max-height", "overflow"}
_SHOWING |= {"float"}
_ALIASES = {"font": "font-size", "text-decoration-line": "text-decoration"}
_ALIASES |= {"background-color": "background", "list-style-type": "list-style"}
_MARKING = {"color", "background", "font-weight", "font-style", "list-style"}
_MARKING |= {"margin-left", "margin-right", "padding", "padding-left", "padding-right"}
_MAX_MARKING_CHARS = 60  # a rule's value is read again for each element
_COMMENT = re.compile(r"/\*.*?(?:\*/|\Z)", re.DOTALL)
_CONDITION = re.compile(r"\[[^\]]*+\]?|\([^)]*+\)?|:[\w-]*+")
_NAME = re.compile(r"[.#]?[\w-]+|[*>+~]")
_SIMPLE = re.compile(r"[\w-]*+(?:[.#][\w-]++)?")
_NO_BOX = ("inline", "table")  # a height does not cut off their content


class StyleSheet:
    """The declarations that can show an element. Only the last name of a selector must match."""

    def __init__(self, sources: Iterable[str]) -> None:
        self._rules: dict[tuple[str, bool], dict[str, str]] = {}
        for rule in _COMMENT.sub("", "}".join(sources).lower()).split("}"):
            selectors, _, block = rule.rpartition("{")
            showing = {
                (name, is_important): value
                for name, value, is_important in _read_declarations(block)
                if name in _SHOWING and not (value in ("none", "hidden") or ZERO.fullmatch(value))
            }
            marking = {
                name: value[:_MAX_MARKING_CHARS]
                for name, value, _ in _read_declarations(block)
                if name in _MARKING
            }
            if "line-through" in block:
                marking["text-decoration"] = "line-through"
            if marking:  # a loose match would mark other text
                names = map(str.strip, selectors.replace("<!--", "").split(","))
                for name in filter(_SIMPLE.fullmatch, names):
                    self._rules.setdefault((name, False), {}).update(marking)
            for selector in _CONDITION.sub("", selectors.rpartition("{")[2]).split(","):
                last = ["*", *_NAME.findall(selector)][-1]
                for (name, is_important), value in showing.items():
                    key = "*" if last in ">+~" else last, is_important
                    self._rules.setdefault(key, {})[name] = value

    def apply(self, tag: str, attributes: dict[str, str]) -> dict[str, str]:
        """Return an element's style, without inherited values."""
        if not (self._rules or "style" in attributes):
            return {}
        own = attributes.get("class", "").lower().split()
        classes = (f"{prefix}.{name}" for prefix in ("", tag) for name in own)
        names = ["*", tag, *classes, f"#{attributes.get('id', '').lower()}"]
        inline = list(_read_declarations(_COMMENT.sub("", attributes.get("style", "").lower())))
        style: dict[str, str] = {}
        for level in (False, True):
            for name in names:
                style |= self._rules.get((name, level), {})
            style |= {name: value for name, value, is_important in inline if is_important == level}
        return style


def _read_declarations(block: str) -> Iterator[tuple[str, str, bool]]:
    for declaration in block.split(";"):
        name, _, rest = declaration.partition(":")
        name, value = name.strip(), rest.partition("!")[0].strip()
        yield _ALIASES.get(name, name), value.partition("/")[0], "!" in rest


def hides_content(style: dict[str, str], display: str) -> bool:
    """Whether no descendant can be visible. ``display`` is the element's default."""
    display = style.get("display", display)
    is_flat = any(ZERO.fullmatch(style.get(name, "")) for name in ("height", "max-height"))
    has_room = any(
        name.startswith(("min-height", "padding")) and not ZERO.fullmatch(value)
        for name, value in style.items()
    )
    is_cut_off = style.get("overflow") == "hidden" and display not in _NO_BOX and not has_room
    is_transparent = ZERO.fullmatch(style.get("opacity", "")) and "animation" not in style
    return display == "none" or bool(is_transparent) or (is_flat and is_cut_off)
