"""The text of a reply: formatted text, with headings and pictures on separate lines."""

import html
import itertools
import re
from collections.abc import Iterable, Iterator
from typing import Literal

import msgspec

from zmqchat.protocol import formatted_text
from zmqchat.protocol.signs import fold_signs
from zmqchat.store.db.records import PICTURE_PATH

# The desk fills in placeholders, and the agent blanks. Both patterns read folded text, and have
# their counterparts in `pages/shell/replies/reply-text.js`.
_PLACEHOLDER = re.compile(
    r"(?<!\{)\{+\s*(?:(?:first[ _]*)?name|agent)\s*(?:\|[^{}]*)?\}+", re.IGNORECASE
)
_BLANK = re.compile(r"\{\?[^{}\n]*\}")
_INLINE_CODE = re.compile(r"`[^`]+`(?![A-Za-z0-9])")

_HEADING = re.compile(r"## +(\S.*)")
_PICTURE = re.compile(rf"!\[([^\[\]]*)\]\(({PICTURE_PATH}[0-9a-f]{{32}})\) *")


class Block(msgspec.Struct, frozen=True):
    """Formatted text, a plain heading, or a picture with its description."""

    kind: Literal["text", "heading", "picture"]
    text: str
    url: str = ""


def split_at_placeholders(text: str) -> list[str]:
    """Return the text around the placeholders at even indexes, and the placeholders at odd ones.

    Code has no placeholders.

    >>> split_at_placeholders("｛name｝，您好")
    ['', '｛name｝', '，您好']
    """
    return _split(_PLACEHOLDER, text, hide_code(text))


def split_at_blanks(text: str) -> list[str]:
    """Return the text around the blanks at even indexes, and the blanks at odd ones."""
    return _split(_BLANK, text, text)


def _split(pattern: re.Pattern[str], text: str, searched: str) -> list[str]:
    cuts = [cut for match in pattern.finditer(fold_signs(searched)) for cut in match.span()]
    return [text[start:end] for start, end in itertools.pairwise([0, *cuts, len(text)])]


def hide_code(text: str) -> str:
    """Return a copy of the same length, with a backtick for each character of code."""
    rows = zip(text.split("\n"), _find_code_rows(re.split(r"\r?\n", text)), strict=True)
    return "\n".join(
        "`" * len(row) if is_code else _INLINE_CODE.sub(lambda code: "`" * len(code[0]), row)
        for row, is_code in rows
    )


def _find_code_rows(rows: list[str]) -> list[bool]:
    """Return whether each row belongs to a block of code, with its fences."""
    blocks = formatted_text.find_code_blocks(rows).items()
    indexes = {index for first, last in blocks for index in range(first, last + 1)}
    return [index in indexes for index in range(len(rows))]


def replace_variable_parts(text: str, replacement: str) -> str:
    """Replace the placeholders and blanks."""
    for split in (split_at_placeholders, split_at_blanks):
        text = replacement.join(split(text)[::2])
    return text


def to_blocks(text: str) -> list[Block]:
    blocks: list[Block] = []
    for kind, rows in itertools.groupby(read_rows(text), lambda row: row.kind):
        if kind != "text":
            blocks += rows
        elif (joined := "\n".join(row.text for row in rows).strip("\n")).strip():
            blocks.append(Block("text", joined))
    return blocks


def read_rows(text: str) -> Iterator[Block]:
    rows = re.split(r"\r?\n", text)
    for row, is_code in zip(rows, _find_code_rows(rows), strict=True):
        if is_code:
            yield Block("text", row)
        elif heading := _HEADING.fullmatch(row):
            yield Block("heading", formatted_text.to_text(heading[1].rstrip()))
        elif picture := _PICTURE.fullmatch(row):
            yield Block("picture", picture[1], picture[2])
        else:
            yield Block("text", row)


def to_message(rows: Iterable[Block], origin: str) -> str:
    """Convert rows as the desk's ``toMessage`` does: headings become bold, and pictures links."""

    def convert(row: Block) -> str:
        if row.kind == "picture":
            return f"[{row.text}]({origin}{row.url})" if row.text else origin + row.url
        return f"**{row.text}**" if row.kind == "heading" else row.text

    return "\n".join(map(convert, rows))


def picture_keys(texts: Iterable[str]) -> set[str]:
    blocks = (block for text in texts if PICTURE_PATH in text for block in to_blocks(text))
    return {block.url.removeprefix(PICTURE_PATH) for block in blocks if block.url}


def to_plain(text: str) -> str:
    """Remove the markers and pictures."""
    return "\n".join(
        formatted_text.to_text(block.text) if block.kind == "text" else block.text
        for block in to_blocks(text)
        if block.kind != "picture"
    )


def to_html(text: str) -> str:
    """Render a text for a page, whose policy forbids the inline styles that e-mails need."""
    return "".join(map(_block_to_html, to_blocks(text)))


def _block_to_html(block: Block) -> str:
    if block.kind == "heading":
        return f'<h2 dir="auto">{html.escape(block.text)}</h2>'
    if block.kind == "picture":
        return f'<img src="{block.url}" alt="{html.escape(block.text)}" loading="lazy">'
    groups = itertools.groupby(formatted_text.parse(block.text), _element)
    return "".join(_lines_to_html(element, lines) for element, lines in groups if element)


def _element(line: formatted_text.Line) -> str | None:
    if line.kind == "text":
        return "p" if any(span.text.strip() for span in line.spans) else None
    return {"code": "pre", "bullet": "ul", "number": "ol", "row": "table"}[line.kind]


def _lines_to_html(element: str, lines: Iterable[formatted_text.Line]) -> str:
    if element == "pre":
        code = html.escape("\n".join(line.spans[0].text for line in lines))
        return f'<pre dir="ltr">{code}</pre>'
    if element == "table":
        return f'<div class="text-table" tabindex="0">{formatted_text.table_to_html(lines)}</div>'
    if element == "p":
        return f'<p dir="auto">{"<br>".join(map(formatted_text.line_to_html, lines))}</p>'
    return f'<{element} dir="auto">{"".join(map(_item_to_html, lines))}</{element}>'


def _item_to_html(line: formatted_text.Line) -> str:
    value = f' value="{line.number}"' if line.number else ""
    return f"<li{value}>{formatted_text.line_to_html(line)}</li>"
