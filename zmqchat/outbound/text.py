"""Prepares names and other one-line texts for e-mails, push notifications and group chats.

They are cleaned here as well as on entry, since earlier releases stored them unchecked.
"""

import unicodedata

from zmqchat.protocol.names import one_line
from zmqchat.protocol.text_direction import directed_text

_MARKS = {"ltr": "\N{LEFT-TO-RIGHT MARK}", "rtl": "\N{RIGHT-TO-LEFT MARK}"}
_OPPOSITE_CLASSES = {"ltr": {"R", "AL"}, "rtl": {"L"}}


def inline(text: str, direction: str) -> str:
    r"""Return a name, title or excerpt for use within a sentence that has this ``direction``.

    The result adds no line, and does not reorder the words around it.

    >>> inline("Tents\nAnswer", "ltr"), inline("Tents", "rtl")
    ('Tents Answer', '\u200fTents\u200f')
    """
    line = directed_text(one_line(text))
    if _OPPOSITE_CLASSES[direction].isdisjoint(map(unicodedata.bidirectional, line)):
        return line
    return f"{_MARKS[direction]}{line}{_MARKS[direction]}"


def without_links(text: str) -> str:
    """Replace the colon of URLs, so that a visitor's link cannot pass for one of the chat's."""
    return one_line(text).replace("://", "\N{FULLWIDTH COLON}//")
