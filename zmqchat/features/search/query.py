"""The query of the desk's list: words, an address or a domain, dates and filters."""

import re
from typing import Annotated, Any

import msgspec
from msgspec import Meta

from zmqchat.errors import InvalidField
from zmqchat.protocol.names import MAX_NAME_CHARS
from zmqchat.store.cases.topics import had_label
from zmqchat.store.db.rows import IS_SNOOZED
from zmqchat.store.messages.list_filters import MAX_FILTERS, parse_filters

MAX_TEXT_CHARS = 400  # an address, and the words
MAX_MATCHES = 500
MAX_ROWS = 50

_Time = Annotated[int, Meta(ge=-(2**53), le=2**53)]
QUOTES = '"“”„«»'
ADDRESS = re.compile(rf"<?([^@<>{QUOTES}]*@[\w-]+(?:\.[\w-]+)+)>?[,;.]?")
_LABEL = re.compile("label:([0-9]{1,18})")
CONTROL = re.compile(r"[\x00-\x1f]")


class ConversationQuery(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A search for conversations. `since` and `until` are milliseconds since 1970."""

    q: Annotated[str, Meta(max_length=MAX_TEXT_CHARS)] = ""
    since: _Time | None = None
    until: _Time | None = None
    filters: Annotated[list[str], Meta(max_length=MAX_FILTERS)] = []
    conversation: Annotated[str, Meta(max_length=MAX_NAME_CHARS)] | None = None
    before: str | None = None
    limit: Annotated[int, Meta(ge=1, le=MAX_MATCHES)] = MAX_MATCHES
    rows: Annotated[int, Meta(ge=0, le=MAX_ROWS)] = MAX_ROWS

    def check_dates(self) -> None:
        if self.since is not None and self.until is not None and self.until <= self.since:
            raise InvalidField("until", "expected a time after since")

    def list_conditions(self) -> list[Any]:
        """Parse the filters, including the two that other lists take as parameters."""
        conditions, others = [], []
        for text in dict.fromkeys(self.filters):
            if label := _LABEL.fullmatch(text):
                conditions.append(had_label(int(label[1])))
            elif text == "status:snoozed":
                conditions.append(IS_SNOOZED)
            else:
                others.append(text)
        return [*parse_filters(others), *conditions]
