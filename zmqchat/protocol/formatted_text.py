"""Parses formatted text, a small subset of Markdown: bold, italic, code, lists and links.

Anything else stays as it was typed, so no text is invalid. Parsing takes linear time.
``pages/chat/formatting/parse.js`` has the same rules, and one table of examples tests both.
"""

from __future__ import annotations

import html
import itertools
import re
from collections.abc import Iterator
from typing import Literal, NamedTuple

from zmqchat.protocol.client_events import Message
from zmqchat.protocol.text_direction import directed_html

FENCE = re.compile(r"```[A-Za-z0-9+#-]* *")
_ITEM = re.compile(r"(?:[-*]|([0-9]{1,3})\.) +(?=\S)")
_TOKEN = re.compile(
    r"`(?P<code>[^`]+)`(?![A-Za-z0-9])"
    r"|\[(?P<label>[^\[\]]+)\]\((?P<url>(?:[^\s()]|\([^\s()]*\))+)\)"
    r"|https?://(?:[!-)+-^a-~]|_+(?=[A-Za-z0-9/(=&%#-])|\*(?=[A-Za-z0-9/]))+"  # has no markers
    r"|(?P<marker>\*+|_+)"
)
# A user name in a URL, or a label that is another URL, can disguise the target.
_TARGET = re.compile(r"https?://[^/?#@\\]+(?:[/?#].*)?|mailto:[^@]+@.+")
_URL_LIKE = re.compile(r"://|www\.", re.IGNORECASE)
_STYLES = {"*": (0, 1), "_": (0, 1), "**": (1, 0), "***": (1, 1)}  # bold, italic
_BEFORE_ITALIC = re.compile(r"""[\s*_(\["'\u201c\u2018\u201e«»¿¡\u3001-\u3011\uff01-\uff1f]?""")
_AFTER_ITALIC = re.compile(
    r"""\Z|[\s*_,;:!?)\]"'\u201c\u201d\u2019«»…\u060c\u061f\u3001-\u3011\uff01-\uff1f]"""
    r"|\.(?![A-Za-z0-9])"
)
_NO_CONTENT = re.compile(r"[*_.,]{0,3}(?:\s|\Z)")  # as in *.* or *_*
_IN_WORD = re.compile(r"[A-Za-z0-9/\\][!-~]")  # the characters outside and inside of a marker


class Span(NamedTuple):
    """A text in one style; a link if ``url`` is set."""

    text: str
    bold: bool = False
    italic: bool = False
    code: bool = False
    url: str = ""


class Line(NamedTuple):
    """A line, or a list item with its indented lines."""

    kind: Literal["text", "code", "bullet", "number"]
    spans: list[Span]
    number: str = ""


def parse(text: str) -> list[Line]:
    """Split a formatted text into lines and their spans."""
    lines: list[Line] = []
    rows = re.split(r"\r?\n", text)
    last_fence = max((index for index, row in enumerate(rows) if row == "```"), default=0)
    index = 0
    while index < len(rows):
        if index < last_fence and FENCE.fullmatch(rows[index]):
            end = rows.index("```", index + 1)
            lines += (Line("code", [Span(row)]) for row in rows[index + 1 : end])
            index = end + 1
            continue
        items, end = _read_list(rows, index)
        if len(items) < 2:  # a single item is more often a date or a signature
            end = max(end, index + 1)
            items = [Line("text", _parse_spans(row)) for row in rows[index:end]]
        lines += items
        index = end
    return lines


def _read_list(rows: list[str], start: int) -> tuple[list[Line], int]:
    """Return the items of one kind that begin at ``start``, and the index of the next row."""
    items: list[Line] = []
    for index in range(start, len(rows)):
        row = rows[index]
        if match := _ITEM.match(row):
            spans = _parse_spans(row[match.end() :])
            item = Line("number", spans, match[1]) if match[1] else Line("bullet", spans)
            if items and items[0].kind != item.kind:
                return items, index
            items.append(item)
        elif items and row.startswith("  "):
            items[-1].spans.extend(_parse_spans(f"\n{row}"))
        else:
            return items, index
    return items, len(rows)


def _parse_spans(row: str) -> list[Span]:
    tokens: list[Span] = []
    changes: dict[int, int] = {}  # token index of a paired marker -> 1 if it opens, else -1
    opened: dict[str, int] = {}
    end = 0
    for match in _TOKEN.finditer(row):
        tokens.append(Span(row[end : match.start()]))
        start, end = match.span()
        if (marker := match["marker"]) in _STYLES:
            before, after = row[max(start - 1, 0) : start], row[end : end + 4]
            if marker in opened and _can_close(marker, before, after):
                changes |= {opened.pop(marker): 1, len(tokens): -1}
            elif _can_open(marker, before, after):
                opened[marker] = len(tokens)
        tokens.append(_to_span(match))
    tokens.append(Span(row[end:]))
    spans: list[Span] = []
    bold = italic = 0
    for index, token in enumerate(tokens):
        if change := changes.get(index):
            bold += change * _STYLES[token.text][0]
            italic += change * _STYLES[token.text][1]
        elif token.text:
            spans.append(token._replace(bold=bold > 0, italic=italic > 0))
    groups = itertools.groupby(spans, lambda span: span._replace(text=""))
    return [style._replace(text="".join(span.text for span in group)) for style, group in groups]


def _to_span(match: re.Match[str]) -> Span:
    code, label, url = match.group("code", "label", "url")
    if code:
        return Span(code, code=True)
    if url and _TARGET.fullmatch(url):
        text = "".join(span.text for span in _parse_spans(label))
        if text.strip() and (label == url or not _URL_LIKE.search(text)):
            return Span(text, url=url)
    return Span(match[0])


def _can_open(marker: str, before: str, after: str) -> bool:
    if _NO_CONTENT.match(after):
        return False
    if len(marker) == 1:
        return after[0] != "." and _BEFORE_ITALIC.fullmatch(before) is not None  # not in *.txt
    return not _IN_WORD.fullmatch(before + after[0])


def _can_close(marker: str, before: str, after: str) -> bool:
    if before.isspace():
        return False
    if len(marker) == 1:
        return _AFTER_ITALIC.match(after) is not None
    return not _IN_WORD.fullmatch(after[:1] + before)


def plain_text(message: Message) -> str:
    """Return a message's text for a medium that has no formatting."""
    return to_text(message.msg) if message.formatted else message.msg


def to_text(text: str) -> str:
    """Remove the markers, but keep the bullets and the targets of links.

    >>> to_text("**See** [the form](https://shop.example/form)")
    'See the form (https://shop.example/form)'
    """
    return "\n".join(
        {"bullet": "- ", "number": f"{line.number}. "}.get(line.kind, "")
        + "".join(map(_span_to_text, line.spans))
        for line in parse(text)
    )


def _span_to_text(span: Span) -> str:
    target = span.url.removeprefix("mailto:")
    return span.text if target in ("", span.text) else f"{span.text} ({target})"


# An empty line in an e-mail. Some mail clients ignore the height of an empty element.
PARAGRAPH_GAP = '<div style="font-size:12px;line-height:12px"><br></div>'


def to_html(text: str) -> str:
    """Render a formatted text as HTML for e-mails, which have no style sheet."""
    return "".join(_blocks_to_html(parse(text)))


def _blocks_to_html(lines: list[Line]) -> Iterator[str]:
    for kind, group in itertools.groupby(lines, lambda line: line.kind):
        if kind == "code":
            code = html.escape("\n".join(line.spans[0].text for line in group))
            yield f'<pre dir="ltr" style="margin:4px 0;white-space:pre-wrap">{code}</pre>'
        elif kind == "text":
            for markup in map(line_to_html, group):
                yield PARAGRAPH_GAP if markup == "<br>" else f'<div dir="auto">{markup}</div>'
        else:
            tag = "ul" if kind == "bullet" else "ol"
            yield f'<{tag} dir="auto" style="margin:4px 0;padding:0 28px">'
            for line in group:
                value = f' value="{line.number}"' if line.number else ""
                yield f"<li{value}>{line_to_html(line)}</li>"
            yield f"</{tag}>"


def line_to_html(line: Line) -> str:
    return "".join(map(_span_to_html, line.spans)) or "<br>"


def _span_to_html(span: Span) -> str:
    markup = directed_html(span.text).replace("\n", "<br>")
    if url := html.escape(span.url):
        markup = f'<a href="{url}" title="{url}">{markup}</a>'
    for tag, is_set in (("code", span.code), ("em", span.italic), ("strong", span.bold)):
        if is_set:
            markup = f"<{tag}>{markup}</{tag}>"
    return markup
