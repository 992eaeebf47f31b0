"""The ``messengers`` section of nodes.yaml; see `schema`.

Each kind of messenger defines its own options and secrets, which `features.messengers` validates.
"""

from collections.abc import Mapping
from typing import Annotated

import msgspec
from msgspec import Meta

from zmqchat.config.formats import FILE, IDENTIFIER, KEY_NAME, SLUG, TITLE, ValueFormat
from zmqchat.config.key_specs import EDITABLE, MapOf

MAX_MESSENGERS = 50
MAX_ID_CHARS = 22  # `MessengerConfig.channel` must fit the receiver column of the event queue
MAX_VALUE_CHARS = 1000
CHANNEL_PREFIX = "messenger-"

MESSENGER_ID = ValueFormat(
    f"1 to {MAX_ID_CHARS} lower-case letters, digits or dashes, starting with a letter or digit",
    lambda text: len(text) <= MAX_ID_CHARS and SLUG.is_valid(text),
)
VALUE = ValueFormat(
    f"at most {MAX_VALUE_CHARS:,} characters, without control characters",
    lambda text: len(text) <= MAX_VALUE_CHARS and text.isprintable(),
    secret=True,
)


class MessengerConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An account at a messenger, or an API channel; see docs/owners/messengers.md."""

    id: Annotated[
        str,
        MESSENGER_ID,
        "Permanent identifier of the account. Its conversations refer to it.",
        Meta(examples=["shop"]),
    ]
    kind: Annotated[
        str, KEY_NAME, EDITABLE, "The messenger, as its guide names it.", Meta(examples=["api"])
    ]
    name: Annotated[str | None, TITLE, EDITABLE, "Name of the account, for the team."] = None
    site: Annotated[str | None, IDENTIFIER, EDITABLE, "Site of its conversations."] = None
    team: Annotated[str | None, SLUG, EDITABLE, "Team that gets its new conversations."] = None
    enabled: Annotated[bool, EDITABLE, "Receive and send messages through this account."] = True
    automatic: Annotated[
        bool | None,
        EDITABLE,
        "Send reminders and other automatic messages. The default depends on the kind.",
    ] = None
    away_reply: Annotated[
        bool,
        EDITABLE,
        "Outside the opening hours, reply once with the next opening, even if automatic is off.",
    ] = False
    options: Annotated[
        dict[str, str],
        MapOf(KEY_NAME, "a map of name to value"),
        VALUE,
        EDITABLE,
        "The options that the kind's guide lists.",
    ] = {}
    secrets_file: Annotated[
        str | None,
        FILE,
        "File with a line 'name: value' for each secret that the kind's guide lists. The path is"
        " relative to nodes.yaml.",
    ] = None

    @property
    def channel(self) -> str:
        """The id of its channel, which is also its receiver in the event queue."""
        return CHANNEL_PREFIX + self.id


def parse_secrets(content: bytes) -> dict[str, str]:
    """Parse an account's secrets. A `ValueError` names the line, but never quotes it."""
    secrets = {}
    for number, line in enumerate(content.decode(errors="replace").splitlines(), 1):
        name, colon, value = (part.strip() for part in line.partition(":"))
        if not line.strip() or name.startswith("#"):
            continue
        if not (colon and KEY_NAME.is_valid(name)) or name in secrets:
            raise ValueError(f"line {number}: expected 'name: value', and each name only once")
        is_quoted = len(value) > 1 and value[0] == value[-1] and value[0] in "\"'"
        secrets[name] = value[1:-1] if is_quoted else value
    return secrets


def format_secrets(secrets: Mapping[str, str]) -> str:
    return "".join(f'{name}: "{value}"\n' for name, value in sorted(secrets.items()))
