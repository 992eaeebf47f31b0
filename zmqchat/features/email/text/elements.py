"""Decides how HTML elements nest, and which state each passes on to its content."""

from dataclasses import dataclass, field

from zmqchat.features.email.text.looks import SEE_THROUGH, Look, read_hue, read_look
from zmqchat.features.email.text.outline import Box
from zmqchat.features.email.text.spacing import LINE_DISPLAYS, stands_apart
from zmqchat.features.email.text.styles import ZERO, StyleSheet, hides_content
from zmqchat.features.email.text.typesetting import add_typesetting

_MAX_INDENT = 8  # levels of quotes or lists; more would make the output quadratic
_RELATIVE_SIZE = ("em", "%", "inherit")

VOID = {"area", "base", "br", "col", "embed", "hr", "img", "input", "link", "meta", "wbr"}
HEADINGS = {"h1", "h2", "h3", "h4", "h5", "h6"}
_PARAGRAPHS = {"p", "pre", *HEADINGS}
_BLOCKS = _PARAGRAPHS | {
    *("address", "article", "aside", "blockquote", "caption", "center", "dd", "div", "dl", "dt"),
    *("fieldset", "figure", "footer", "form", "header", "hr", "li", "main", "nav", "ol"),
    *("section", "table", "tr", "ul"),
}
_STRIKING = {"del", "s", "strike"}
CELLS = {"td", "th"}
ROW_GROUPS = {"caption", "colgroup", "tbody", "tfoot", "thead"}
TABLE_PARTS = {"tr", *CELLS, *ROW_GROUPS}
TABLE_FRAME = {"table", *TABLE_PARTS} - {"caption", *CELLS}  # its text is moved out of the table
_OWN_FONT = {"button", "select", "table", "textarea"}  # they may not inherit the font size
# The open elements that a start tag closes, since their end tags are optional.
CLOSES = {tag: {"p"} for tag in _BLOCKS} | {
    **{tag: {"p", *HEADINGS} for tag in HEADINGS},
    **{tag: {"p", "dd", "dt"} for tag in ("dd", "dt")},
    **{tag: {"p", "caption", "colgroup", *CELLS} for tag in CELLS},
    **{tag: {"p", *TABLE_PARTS} for tag in ROW_GROUPS},
    **{tag: {tag} for tag in ("a", "button", "option")},
    "li": {"p", "li"},
    "tr": {"p", "caption", "colgroup", "tr", *CELLS},
}
_CLOSABLE = set[str]().union(*CLOSES.values())
# The open elements that no start tag inside of an element closes.
_SHIELDS = {tag: {"a"} for tag in _BLOCKS} | {
    **{tag: {"a", "li", "dd", "dt"} for tag in ("blockquote", "dl", "ol", "ul")},
    "table": _CLOSABLE,
}


@dataclass(slots=True)
class OpenElement:
    """An open element, with the state that it passes on to its content."""

    tag: str = ""
    is_hidden: bool = False
    is_tiny: bool = False  # layouts set a font size of 0, and reset it further inside
    is_invisible: bool = False  # by ``visibility``, which the content can reset too
    closable: frozenset[str] = frozenset()  # the open elements that a start tag can close
    outside: OpenElement | None = None  # for the frame of a table: the table's parent
    keeps_spaces: bool = False
    is_struck: bool = False
    is_apart: bool = False  # from its neighbours in the line
    has_border: bool = False
    quotes: int = 0
    lists: int = 0
    breaks: int = 0  # before and after it: 1 starts a line, and 2 a paragraph
    number: int | None = None  # of the next item, in a numbered list
    numbering: str = ""
    style: dict[str, str] = field(default_factory=dict)
    look: Look = field(default_factory=dict)
    hue: str = ""  # of the background of a row or a cell
    box: Box | None = None


def make_element(
    sheet: StyleSheet, parent: OpenElement, tag: str, attributes: dict[str, str]
) -> OpenElement:
    closable = parent.closable.difference(_SHIELDS.get(tag, ())) | _CLOSABLE & {tag}
    outside = parent.outside or parent
    parent = parent if tag in TABLE_PARTS else outside
    style = sheet.apply(tag, attributes)
    display = "block" if tag in _BLOCKS - TABLE_FRAME else "inline"
    has_size = tag in _OWN_FONT or (tag == "font" and "size" in attributes)
    size = style.get("font-size", "medium" if has_size else "inherit")
    visibility = style.get("visibility", "hidden" if parent.is_invisible else "visible")
    is_relative = size.endswith(_RELATIVE_SIZE) and not size.endswith("rem")
    # Gmail indents new text with a blockquote that has no border.
    is_indent = style.get("border") == "none" and "border-left" not in style
    is_quote = tag == "blockquote" and (attributes.get("type") == "cite" or not is_indent)
    # Outlook writes each line as a paragraph without margins.
    is_line = attributes.get("class", "").startswith("Mso") or ZERO.fullmatch(
        style.get("margin", style.get("margin-bottom", ""))
    )
    decoration = style.get("text-decoration", "line-through" if tag in _STRIKING else "")
    is_block = tag in _BLOCKS or (style.get("display") == "block" and tag not in VOID)
    is_inline = not (is_block or tag in TABLE_PARTS or tag in {"html", "body"})
    is_block |= is_inline and tag not in VOID and style.get("display") in LINE_DISPLAYS
    hue = ""
    if tag in TABLE_PARTS:
        background = style.get("background", attributes.get("bgcolor", ""))
        hue = parent.hue if background in SEE_THROUGH else read_hue(background)
    look = read_look(parent.look, tag, attributes, style, is_inline=is_inline)
    add_typesetting(look, tag, attributes, style)
    return OpenElement(
        tag,
        is_hidden=parent.is_hidden
        or tag == "template"
        or hides_content(style, "none" if "hidden" in attributes else display),
        is_tiny=bool(ZERO.fullmatch(size)) or (parent.is_tiny and is_relative),
        is_invisible=visibility == "hidden",
        closable=closable,
        outside=outside if tag in TABLE_FRAME else None,
        keeps_spaces=parent.keeps_spaces
        or tag == "pre"
        or style.get("white-space", "").startswith("pre"),
        is_struck=parent.is_struck or "line-through" in decoration,
        is_apart=not is_block and stands_apart(tag, style, parent.style),
        has_border="solid" in style.get("border", ""),
        quotes=min(parent.quotes + is_quote, _MAX_INDENT),
        lists=min(parent.lists + (tag in {"ol", "ul"}), _MAX_INDENT),
        breaks=2 if tag in _PARAGRAPHS and not is_line else int(is_block),
        style=style,
        look=look,
        hue=hue,
    )
