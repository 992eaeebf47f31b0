"""What a messenger sends."""

from typing import NamedTuple


class PartFile(NamedTuple):
    """An attachment, within the messenger's capabilities."""

    id: str
    name: str
    content_type: str
    content: bytes


class AnswerPart(NamedTuple):
    """One message at the messenger: an answer, a piece of a long one, or several short ones."""

    id: str  # 32 hex digits; the same in each retry
    address: str
    text: str  # with a file, its caption
    is_formatted: bool = False
    file: PartFile | None = None
    buttons: tuple[str, ...] = ()
    quoted_id: str = ""  # an outside id
    author: str = ""  # the public name of the agent or bot
    is_automatic: bool = False
    upload_id: str = ""  # the result of `Messenger.upload`
    version: int = 0  # in an edit: grows with each change of the answer
    is_template: bool = False  # send the approved template; ``text`` is only our copy of it
    handle: str = ""  # the customer's last known phone number or user name
    is_generated: bool = False


class Pace(NamedTuple):
    """How fast a service takes messages. An interval of 0 means no limit."""

    account_interval_s: float = 0
    customer_interval_s: float = 0
    customer_burst: int = 1  # so many messages need no interval, after a pause
