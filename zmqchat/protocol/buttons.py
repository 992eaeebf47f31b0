"""The buttons of a message. Pressing one sends its label as the customer's message.

The labels are stored only as the last lines of the text, together with their number. E-mails and
simple clients therefore show a list; masking, search and erasure need no code for buttons.
"""

from collections.abc import Sequence

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.names import is_blank, one_line

MAX_BUTTONS = 10
MAX_LABEL_CHARS = 80

_ITEM = "\n• "


def check_labels(labels: Sequence[str], client_id: str | None = None) -> tuple[str, ...]:
    """Return the labels, each on one line, or raise `Refused`."""
    if len(labels) > MAX_BUTTONS:
        expected = f"at most {MAX_BUTTONS}, got {len(labels)}"
    elif any(len(label) > MAX_LABEL_CHARS or is_blank(label) for label in labels):
        expected = f"labels of 1 to {MAX_LABEL_CHARS} characters"
    elif len(set(cleaned := tuple(map(one_line, labels)))) < len(labels):
        expected = "different labels"
    else:
        return cleaned
    raise Refused(ErrorCode.BAD_EVENT, f"buttons: expected {expected}", client_id, field="buttons")


def with_labels(text: str, labels: Sequence[str]) -> str:
    r"""Append the list of labels, unless the text already ends with it.

    >>> with_labels("Which size?", ["S", "M"])
    'Which size?\n\n• S\n• M'
    """
    return without_labels(text, labels) + _format_list(labels)


def without_labels(text: str, labels: Sequence[str]) -> str:
    """Return the text to show above real buttons."""
    return text.removesuffix(_format_list(labels))


def read_labels(text: str, count: int) -> tuple[str, ...]:
    """Return the labels of a stored text with ``count`` buttons."""
    return tuple(text.rsplit(_ITEM, count)[1:])


def _format_list(labels: Sequence[str]) -> str:
    return _ITEM.join(["\n", *labels]) if labels else ""
