"""The case of a conversation: its status, waiting time and assignee.

    what happens               status   waiting since                  assignee
    the customer writes        open     unchanged; now, if none        unchanged
    an agent writes            same     none                           the writer, if there was none
    a bot writes               same     none                           unchanged
    take, give back            open     unchanged                      the agent, none
    give                       open     unchanged, if not answered     the other agent
    done                       done     none                           unchanged
    reopen                     open     unchanged, if not answered     unchanged
    wait (mark as unanswered)  open     since the last question        unchanged
    block the customer         done     none                           unchanged
    unblock                    same     unchanged                      unchanged
    mark as urgent             open     since the last question        unchanged
    mark as not urgent         same     unchanged                      unchanged

A customer who is already waiting keeps the earlier time. Agent actions, internal notes and the
customer's rating are recorded as case entries. Customers are only notified that they can rate a
case once it is done.
"""

from __future__ import annotations

import enum

import msgspec


class Status(enum.StrEnum):
    """The status of a case."""

    OPEN = "open"
    DONE = "done"


class Act(enum.StrEnum):
    """An agent's action on a case. Also used as `Entry.kind`."""

    TAKE = "take"
    GIVE = "give"
    GIVE_BACK = "give_back"
    DONE = "done"
    REOPEN = "reopen"
    WAIT = "wait"
    BLOCK = "block"  # the customer's account is disabled
    UNBLOCK = "unblock"
    URGENT = "urgent"  # cleared when the case is marked as done
    NOT_URGENT = "not_urgent"


class Rating(enum.StrEnum):
    """A customer's rating of a finished case. Also used as `Entry.kind`."""

    GOOD = "good"
    BAD = "bad"


NOTE = "note"  # `Entry.kind` for an agent's internal note


class Case(msgspec.Struct, frozen=True, rename="camel", gc=False):
    """The state of a case; a higher version is newer."""

    status: Status
    waiting_since: str | None  # time of the first unanswered customer message (ISO 8601)
    assignee: str | None  # the agent's account
    version: int
    entries: int  # number of entries
    urgent: bool = False  # urgent cases are listed first


class Entry(msgspec.Struct, frozen=True, rename="camel"):
    """A case history entry: an agent's action, an internal note or a customer's rating."""

    id: int
    kind: str  # an `Act`, a `Rating`, or `NOTE`
    author: str  # the author's account name
    agent: str  # the author's display name at that time
    to: str | None  # the agent who got the case; for a rating, the assignee
    msg: str
    create_time: str
