"""Removes stored texts from responses to tokens that cannot read."""

import msgspec
from msgspec.structs import asdict, replace

from zmqchat.protocol.cases import Case, Entry
from zmqchat.protocol.client_events import Message


def without_texts(data: object) -> object:
    """The team's texts go too: they may quote a customer, and a repeat can return an old one."""
    match data:
        case Case():
            return replace(data, reminder=None)
        case Entry():
            return replace(data, msg="")
        case Message():
            return replace(data, msg="", file=None, buttons=())
        case msgspec.Struct():
            return replace(data, **{key: without_texts(one) for key, one in asdict(data).items()})
        case list():
            return [without_texts(one) for one in data]
    return data
