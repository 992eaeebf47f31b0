"""The ``orders`` section of nodes.yaml."""

from typing import Annotated

import msgspec
from msgspec import Meta

from zmqchat.config.formats import FILE, HTTP_URL
from zmqchat.config.key_specs import EDITABLE


class OrdersConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Shows a customer's orders in the inbox; see docs/developers/orders.md."""

    url: Annotated[
        str | None,
        HTTP_URL,
        EDITABLE,
        "URL at which the shop returns a customer's orders.",
        Meta(examples=["https://shop.example.com/chat-orders"]),
    ] = None
    secret_file: Annotated[
        str | None,
        FILE,
        "File containing the secret that signs the requests, at least 32 bytes long. The path is"
        " relative to nodes.yaml.",
        Meta(examples=["orders.secret"]),
    ] = None
    internal: Annotated[
        bool, "Allow http://, and hosts on this machine or in a private network."
    ] = False
