"""Reads a rich message: a tree of paragraphs, lists, tables and media."""

from collections.abc import Iterator

from zmqchat.features.messengers.interface.loose_json import LooseJson

# The fields that lead to text, and what separates their items.
_FIELDS = {
    **dict.fromkeys(("summary", "text", "alternative_text", "expression", "caption"), ""),
    **dict.fromkeys(("blocks", "items", "cells"), "\n"),
    "credit": "",
}
_MAX_DEPTH = 50


def walk_blocks(node: LooseJson, depth: int = 0) -> Iterator[LooseJson]:
    if depth <= _MAX_DEPTH:
        for block in node["blocks"] or node["items"]:
            yield block
            yield from walk_blocks(block, depth + 1)


def flatten(node: LooseJson, gap: str = "", depth: int = 0) -> str:
    if not node or node.text or depth > _MAX_DEPTH:
        return node.text
    if items := list(node):  # a list in a list of lines is the row of a table
        texts = (flatten(item, gap and " | ", depth + 1) for item in items)
        return gap.join(filter(None, texts) if gap == "\n" else texts)
    parts = (flatten(node[name], between, depth + 1) for name, between in _FIELDS.items())
    point = node["location"].join("latitude", "longitude")
    return _annotate(node, "\n".join(filter(None, (point, *parts))))


def _annotate(node: LooseJson, text: str) -> str:
    """Add the marks of a list item, and the target of a link."""
    if node["has_checkbox"]:
        text = f"☑ {text}" if node["is_checked"] else f"☐ {text}"
    if label := node["label"].text:
        text = f"{label} {text}"
    target = node.join("url", "email_address", "phone_number")
    return text if target in ("", text) else f"{text} ({target})"
