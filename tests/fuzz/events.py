"""Client events of every type, with the declared shape, and typical or odd values."""

import functools
from typing import Any, get_args

from hypothesis import strategies as st

from tests.fuzz.bodies import declared_json
from tests.fuzz.hostile import json_values, odd_numbers
from tests.support.client import DESK, Event
from zmqchat.protocol import client_events as events
from zmqchat.protocol.client_events import Key

KINDS = get_args(events.ClientEvent)
KEYS = {
    events.Send: Key.MESSAGE,
    events.MarkRead: Key.READ,
    events.Typing: Key.TYPING,
    events.Resume: Key.RESUME,
    events.ResumeHeads: Key.RESUME,
    events.ResumeDesk: Key.RESUME,
    events.Ping: Key.PING,
    events.Rate: Key.RATE,
    events.Looking: Key.LOOKING,
    events.FollowLists: Key.LISTS,
    events.ListOnline: Key.ONLINE,
}
CHECKPOINT = "<checkpoint>"  # stands for the session's own, which differs between runs

customers = st.sampled_from(["u1", "u1", "u2", "unknown"])
marks = st.integers(-1, 3) | odd_numbers


def _accepted_fields(kind: type, user: str) -> dict[str, st.SearchStrategy[Any]]:
    """Return the fields for which nearly every arbitrary value is refused."""
    if kind is events.Send:
        return {"sender": st.just(user), "receiver": customers if user == DESK else st.just(DESK)}
    if kind is events.ResumeDesk:
        holds = st.dictionaries(customers, st.tuples(marks, marks, marks), max_size=3)
        return {"settings": st.just(CHECKPOINT), "hintTime": marks, "holds": holds}
    return {"conversation": customers} if hasattr(kind, "conversation") else {}


def _few_fields(data: Event, names: list[str]) -> Event:
    return {name: value for name, value in data.items() if name in ("msg", *names)}


@functools.cache
def events_of(kind: type, user: str) -> st.SearchStrategy[Event]:
    """Draw events that mostly pass the decoder and the access check."""
    declared = declared_json(kind)
    names = st.sampled_from([*kind.__struct_encode_fields__, "x"])
    if kind is events.Send:  # most combinations of its options are refused
        declared = st.builds(_few_fields, declared, st.lists(names, max_size=4))
    accepted = st.fixed_dictionaries(_accepted_fields(kind, user))
    proper = st.builds(dict.__or__, declared, accepted)
    damaged = st.builds(dict.__or__, proper, st.dictionaries(names, json_values, max_size=1))
    choices = st.sampled_from([proper, proper, proper, damaged, declared])
    return st.fixed_dictionaries(
        {"key": st.just(KEYS[kind]), "data": choices.flatmap(lambda one: one)}
    )


def any_event(user: str) -> st.SearchStrategy[Event]:
    return st.sampled_from(KINDS).flatmap(lambda kind: events_of(kind, user))


def with_checkpoint(event: Event, checkpoint: Event | None) -> Event:
    if checkpoint is None or event["data"].get("settings") != CHECKPOINT:
        return event
    own = {"since": checkpoint["time"], "settings": checkpoint["settings"]}
    return event | {"data": event["data"] | own}
