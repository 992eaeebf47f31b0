"""The ``log`` section of nodes.yaml; see `schema`."""

from typing import Annotated, Literal

import msgspec


class Log(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Logs of nodes, forwarders and zmqchat up. They never contain message texts or secrets."""

    level: Annotated[
        Literal["info", "warning", "error"],
        "Minimum severity of logged messages. The variable ZMQCHAT_LOG_LEVEL overrides it.",
    ] = "info"
    format: Annotated[
        Literal["text", "json"],
        "'text' is human-readable. 'json' writes one object per line, with time, level, logger,"
        " node and message. The variable ZMQCHAT_LOG_FORMAT overrides it.",
    ] = "text"
