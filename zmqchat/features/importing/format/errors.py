"""The errors of an import."""

from zmqchat.errors import ZmqchatError
from zmqchat.protocol.names import one_line

MAX_PART_CHARS = 400


class BadImport(ZmqchatError):  # noqa: N818 - names the invalid input
    """Ends an import.

    >>> print(BadImport("createTime is missing", file="messages.jsonl", record="line 3"))
    messages.jsonl, line 3: createTime is missing
    """

    def __init__(self, cause: str, *, file: str = "", record: str = "") -> None:
        parts = (one_line(part[:MAX_PART_CHARS]) for part in (cause, file, record))
        self.cause, self.file, self.record = parts
        place = ", ".join(filter(None, (self.file, self.record)))
        super().__init__(f"{place}: {self.cause}" if place else self.cause)


class FileUnavailable(ZmqchatError):  # noqa: N818 - names a state
    """An attachment is permanently gone. Its message gets a placeholder."""
