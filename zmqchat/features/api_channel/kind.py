"""The settings of an API channel, with which it declares its capabilities."""

from collections.abc import Mapping

from zmqchat.features.messengers.interface.kinds import MessengerKind, SetupField
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES
from zmqchat.protocol.webhooks import SECRET_PREFIX

_MEDIA_TYPE = r"[a-z]+/(\*|[a-z0-9.+\-]+)"
_MEDIA_TYPES = f"{_MEDIA_TYPE}(, ?{_MEDIA_TYPE})*"
_TEXT_LIMIT = "0|[1-9][0-9]{2,4}"
_BASE64 = r"([A-Za-z0-9+\/]{4}){8,22}([A-Za-z0-9+\/]{2}[A-Za-z0-9+\/=]=)?"

KIND = MessengerKind(
    name="api",
    title="API",
    icon="M8 7l-5 5 5 5M16 7l5 5-5 5M13.5 5l-3 14",
    fields=(
        SetupField("url", "url"),
        SetupField("token", pattern="[!-~]{32,200}", is_secret=True, random_chars=43),
        SetupField(
            "secret",
            pattern=SECRET_PREFIX + _BASE64,
            is_secret=True,
            random_chars=44,
            prefix=SECRET_PREFIX,
        ),
        SetupField("edits", "switch", default="false", is_advanced=True),
        SetupField("formatting", "switch", default="false", is_advanced=True),
        SetupField("max_text", "number", pattern=_TEXT_LIMIT, default="0", is_advanced=True),
        SetupField("max_buttons", "number", default="0", maximum=99, is_advanced=True),
        SetupField("max_file_mb", "number", default="10", maximum=25, is_advanced=True),
        SetupField("file_types", pattern=_MEDIA_TYPES, default="", is_advanced=True),
        SetupField("window_hours", "number", default="0", maximum=8760, is_advanced=True),
        SetupField("quota", "number", default="0", maximum=1000, is_advanced=True),
    ),
)


def read_capabilities(values: Mapping[str, str]) -> Capabilities:
    return Capabilities(
        edits=values["edits"] == "true",
        formatting=values["formatting"] == "true",
        max_text=int(values["max_text"]),
        max_caption=int(values["max_text"]) or MAX_MESSAGE_BYTES,
        max_buttons=int(values["max_buttons"]),
        max_file_bytes=int(values["max_file_mb"]) * 1024 * 1024,
        file_types=tuple(values["file_types"].replace(",", " ").split()),
        window_s=int(values["window_hours"]) * 3600,
        quota=int(values["quota"]),
    )
