"""Parses formatted text, a small subset of Markdown: styles, code, lists, links and tables.

Anything else stays as it was typed, so no text is invalid. Parsing takes linear time.
``pages/chat/formatting/parse.js`` has the same rules, and one table of examples tests both.
"""

import html
import itertools
import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Literal, NamedTuple

from zmqchat.protocol.client_events import Message
from zmqchat.protocol.text_direction import directed_html

# Tables and struck-out text count only with this invisible character, so older texts with bars or
# tildes keep their look. Unlike a flag, it stays with a text that is quoted, inserted or exported.
MARK = "\u2060"
_STRIKE_START, _STRIKE_END = f"{MARK}~~", f"~~{MARK}"
_STRIKE = re.compile(f"{_STRIKE_START}|{_STRIKE_END}")
_RULE = re.compile(rf"\|(?: *:?-+:? *\|)+{MARK} *")
_ROW = re.compile(r"\|([^\n]*)\| *")
_BAR = re.compile(r"(?<!\\)\|")

_FENCE = re.compile(r"(`{3,})[A-Za-z0-9+#-]* *")
_ITEM = re.compile(r"(?:[-*]|([0-9]{1,3})\.) +(?=\S)")
_TOKEN = re.compile(
    r"`(?P<code>[^`]+)`(?![A-Za-z0-9])"
    r"|\[(?P<label>[^\[\]]+)\]\((?P<url>(?:[^\s()]|\([^\s()]*\))+)\)"
    # A URL has no markers.
    r"|https?://(?:[!-)+-^a-}]|~(?!~\u2060)|_+(?=[A-Za-z0-9/(=&%#-])|\*(?=[A-Za-z0-9/]))+"
    rf"|{_STRIKE.pattern}"
    r"|\*+|_+"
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
    struck: bool = False


class Line(NamedTuple):
    """A line, a list item with its indented lines, or a row of a table."""

    kind: Literal["text", "code", "bullet", "number", "row"]
    spans: list[Span]  # of a row: its cells with bars between them, for media without tables
    number: str = ""
    cells: Sequence[list[Span]] = ()
    is_header: bool = False


def write_table(rows: Sequence[Sequence[str]], *, has_header: bool = True) -> str:
    """Return the source of a table with at least one cell."""
    width = max(map(len, rows))
    header, *body = rows if has_header else [[], *rows]
    top = _write_row([*header, *[""] * (width - len(header))])
    return "\n".join([top, _write_row(["---"] * width) + MARK, *map(_write_row, body)])


def _write_row(cells: Sequence[str]) -> str:
    return "| " + " | ".join(" ".join(cell.split()).replace("|", r"\|") for cell in cells) + " |"


def strike(text: str) -> str:
    """Return the source of a struck-out text."""
    return re.sub(r"\S(?:.*\S)?", rf"{_STRIKE_START}\g<0>{_STRIKE_END}", _STRIKE.sub("", text))


def parse(text: str, *, formatted: bool = True) -> list[Line]:
    """Split a text into lines and spans. Unless it is formatted, only what has `MARK` counts."""
    lines: list[Line] = []
    rows = re.split(r"\r?\n", text)
    blocks = find_code_blocks(rows) if formatted else {}
    index = 0
    while index < len(rows):
        if end := blocks.get(index, 0):
            lines += (Line("code", [Span(row)]) for row in rows[index + 1 : end])
            index = end + 1
            continue
        items, end = _read_table(rows, index, formatted=formatted)
        if items:
            lines += items
            index = end
            continue
        items, end = _read_list(rows, index) if formatted else ([], index)
        if len(items) < 2:  # a single item is more often a date or a signature
            end = max(end, index + 1)
            items = [
                Line("text", _parse_spans(row, formatted=formatted)) for row in rows[index:end]
            ]
        lines += items
        index = end
    return lines


def find_code_blocks(rows: list[str]) -> dict[int, int]:
    """Map the index of each opening fence to that of the equally long fence that closes it."""
    last_indexes = {row: index for index, row in enumerate(rows)}
    blocks: dict[int, int] = {}
    end = -1
    for index, row in enumerate(rows):
        if (
            index > end
            and (fence := _FENCE.fullmatch(row))
            and last_indexes.get(fence[1], 0) > index
        ):
            end = blocks[index] = rows.index(fence[1], index + 1)
    return blocks


def _read_table(rows: list[str], start: int, *, formatted: bool) -> tuple[list[Line], int]:
    """Return the table that begins at ``start``, without an empty header, and the next index."""
    lines: list[Line] = []
    end = start
    if start + 1 < len(rows) and _RULE.fullmatch(rows[start + 1]):
        while end < len(rows) and (match := _ROW.fullmatch(rows[end])):
            texts = (cell.strip().replace(r"\|", "|") for cell in _BAR.split(match[1]))
            cells = [_parse_spans(text, formatted=formatted) for text in texts]
            if end > start or any(cells):
                spans = [span for cell in cells for span in (Span(" | "), *cell)][1:]
                lines.append(Line("row", spans, cells=cells, is_header=end == start))
            end += 2 if end == start else 1
    return lines, end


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


def _parse_spans(row: str, *, formatted: bool = True) -> list[Span]:
    tokens: list[Span] = []
    changes: dict[int, int] = {}  # token index of a paired marker -> 1 if it opens, else -1
    opened: dict[str, int] = {}
    end = 0
    for match in (_TOKEN if formatted else _STRIKE).finditer(row):
        tokens.append(Span(row[end : match.start()]))
        start, end = match.span()
        if (marker := match[0]) == _STRIKE_START:
            opened[marker] = len(tokens)
        elif marker == _STRIKE_END and _STRIKE_START in opened:
            changes |= {opened.pop(_STRIKE_START): 1, len(tokens): -1}
        elif marker in _STYLES:
            before, after = row[max(start - 1, 0) : start], row[end : end + 4]
            before = "" if row.endswith(_STRIKE_START, 0, start) else before
            after = "" if after.startswith(_STRIKE_END) else after
            if marker in opened and _can_close(marker, before, after):
                changes |= {opened.pop(marker): 1, len(tokens): -1}
            elif _can_open(marker, before, after):
                opened[marker] = len(tokens)
        tokens.append(_to_span(match) if formatted else Span(marker))
    tokens.append(Span(row[end:]))
    return _apply_styles(tokens, changes)


def _apply_styles(tokens: list[Span], changes: dict[int, int]) -> list[Span]:
    spans: list[Span] = []
    bold = italic = struck = 0
    for index, token in enumerate(tokens):
        if (change := changes.get(index)) and MARK in token.text:
            struck += change
        elif change:
            bold += change * _STYLES[token.text][0]
            italic += change * _STYLES[token.text][1]
        elif token.text:
            spans.append(token._replace(bold=bold > 0, italic=italic > 0, struck=struck > 0))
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
    has_markup = message.formatted or MARK in message.msg
    return to_text(message.msg, formatted=message.formatted) if has_markup else message.msg


def to_text(text: str, *, formatted: bool = True) -> str:
    """Remove the markers, but keep bullets, the tildes of struck-out text, and link targets.

    >>> to_text("**See** [the form](https://shop.example/form)")
    'See the form (https://shop.example/form)'
    """
    return "\n".join(
        {"bullet": "- ", "number": f"{line.number}. "}.get(line.kind, "")
        + "".join(map(_span_to_text, line.spans))
        for line in parse(text, formatted=formatted)
    )


def _span_to_text(span: Span) -> str:
    target = span.url.removeprefix("mailto:")
    text = span.text if target in ("", span.text) else f"{span.text} ({target})"
    return f"~~{text}~~" if span.struck else text


# An empty line in an e-mail. Some mail clients ignore the height of an empty element.
PARAGRAPH_GAP = '<div style="font-size:12px;line-height:12px"><br></div>'
_COLLAPSING_SPACE = re.compile(r"(?:^|(?<=[ \t])|(?<=<br>)|(?<=<code>)) ")
_TABS = re.compile(r"\t+")
_TABLE_STYLE = ' style="margin:4px 0;border-collapse:collapse;font:inherit"'
_CELL_STYLE = ' style="padding:4px 10px;border:1px solid #c4c4cc;text-align:start"'


def to_html(text: str, *, formatted: bool = True) -> str:
    """Render a formatted text as HTML for e-mails, which have no style sheet."""
    return "".join(_blocks_to_html(parse(text, formatted=formatted)))


def _blocks_to_html(lines: list[Line]) -> Iterator[str]:
    for kind, group in itertools.groupby(lines, lambda line: line.kind):
        if kind == "code":
            code = html.escape("\n".join(line.spans[0].text for line in group))
            yield f'<pre dir="ltr" style="margin:4px 0;white-space:pre-wrap">{code}</pre>'
        elif kind == "row":
            yield table_to_html(group, _TABLE_STYLE, _CELL_STYLE)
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


def table_to_html(rows: Iterable[Line], attributes: str = "", cell_attributes: str = "") -> str:
    parts = []
    for row in rows:
        parts.append("<tr>")
        for cell in row.cells:
            tag = "th" if row.is_header and cell else "td"
            parts += (f"<{tag}{cell_attributes}>", *map(_span_to_html, cell), f"</{tag}>")
        parts.append("</tr>")
    return f'<table dir="auto"{attributes}>{"".join(parts)}</table>'


def line_to_html(line: Line) -> str:
    return keep_spaces("".join(map(_span_to_html, line.spans))) or "<br>"


def keep_spaces(markup: str) -> str:
    """Keep the indentation, runs of spaces and tabs in HTML that we have rendered.

    Outlook ignores ``white-space``, so spaces that would collapse become no-break spaces. A tab has
    no such twin, and needs the style.

    >>> keep_spaces("a:<br>  b  c d")
    'a:<br>&nbsp;&nbsp;b &nbsp;c d'
    """
    markup = _COLLAPSING_SPACE.sub("&nbsp;", markup)
    return _TABS.sub(r'<span style="white-space:pre">\g<0></span>', markup)


def _span_to_html(span: Span) -> str:
    markup = directed_html(span.text).replace("\n", "<br>")
    if url := html.escape(span.url):
        markup = f'<a href="{url}" title="{url}">{markup}</a>'
    tags = {"code": span.code, "em": span.italic, "strong": span.bold, "s": span.struck}
    for tag, is_set in tags.items():
        if is_set:
            markup = f"<{tag}>{markup}</{tag}>"
    return markup
