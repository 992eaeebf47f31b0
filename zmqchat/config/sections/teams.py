"""The ``teams``, ``routing`` and ``read_log`` sections of nodes.yaml; see `schema`."""

from typing import Annotated, Literal

import msgspec
from msgspec import Meta

from zmqchat.config.formats import (
    EMAIL,
    FIELD_RULE,
    IDENTIFIER,
    LANGUAGE,
    PAGE_PREFIX,
    SENDER,
    SLUG,
    TEXT,
    TITLE,
    WORD,
)
from zmqchat.config.key_specs import EDITABLE
from zmqchat.config.sections.desk import TeamTargets


class TeamConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A team of agents. A conversation must match a field, word or sender, or all other rules."""

    id: Annotated[str, SLUG, "Permanent identifier of the team.", Meta(examples=["sales"])]
    name: Annotated[str, TITLE, EDITABLE, "Name shown to agents.", Meta(examples=["Sales"])]
    label: Annotated[dict[str, str], EDITABLE, "Name shown to customers; defaults to name."] = {}
    email: Annotated[
        str | None, EMAIL, EDITABLE, "Address for alerts; overrides alerts.team.email."
    ] = None
    offered: Annotated[
        bool, EDITABLE, "Let customers choose this team if routing.ask_customer is enabled."
    ] = True
    sites: Annotated[
        list[Annotated[str, IDENTIFIER]], EDITABLE, "Rule: the customer is on one of these sites."
    ] = []
    pages: Annotated[
        list[Annotated[str, PAGE_PREFIX]],
        EDITABLE,
        "Rule: the customer's page starts with one of these URLs or paths. They can have a query or"
        " a fragment; see docs/owners/teams.md.",
    ] = []
    languages: Annotated[
        list[Annotated[str, LANGUAGE]], EDITABLE, "Rule: the customer uses one of these languages."
    ] = []
    sso_groups: Annotated[
        list[Annotated[str, TEXT]],
        EDITABLE,
        "Groups at the identity provider whose members belong to this team; "
        "see docs/owners/sso.md.",
    ] = []
    words: Annotated[
        list[Annotated[str, WORD]],
        EDITABLE,
        "Rule: the first message or its subject has a word that starts with one of these."
        " In a new chat, the next two messages count too.",
    ] = []
    senders: Annotated[
        list[Annotated[str, SENDER]],
        EDITABLE,
        "Rule: the first e-mail comes from one of these, and has not failed the sender check.",
    ] = []
    fields: Annotated[
        list[Annotated[str, FIELD_RULE]],
        EDITABLE,
        "Rule: the customer has one of these fields, signed by the site or set by its back end.",
    ] = []
    targets: Annotated[TeamTargets, EDITABLE] = TeamTargets()


class Routing(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Assignment and visibility of conversations; see docs/owners/teams.md."""

    default_team: Annotated[
        str | None, SLUG, EDITABLE, "Team for new conversations that match no team's rules."
    ] = None
    ask_customer: Annotated[
        bool, EDITABLE, "Ask customers to choose a team before their first message."
    ] = False
    visibility: Annotated[
        Literal["all", "teams"],
        EDITABLE,
        "With 'teams', agents see only conversations that belong to their teams, are assigned to"
        " them, or have no team. Admins, auditors and bots always see all conversations.",
    ] = "all"
    auto_assign: Annotated[
        bool,
        EDITABLE,
        "Assign waiting conversations to the least busy available agent.",
    ] = False
    max_chats: Annotated[
        int,
        Meta(ge=1, le=1000),
        EDITABLE,
        "Limit of automatic assignment per agent, for open chats whose customer is in the chat.",
    ] = 5
    max_others: Annotated[
        int,
        Meta(ge=1, le=1000),
        EDITABLE,
        "Limit of automatic assignment per agent, for all other waiting conversations.",
    ] = 5
    max_open: Annotated[
        Annotated[int, Meta(ge=1, le=1000)] | None,
        EDITABLE,
        "Automatic assignment skips agents who have this many open conversations of any kind."
        " If you set it, it replaces max_chats and max_others.",
    ] = None
    reaction_s: Annotated[
        int,
        Meta(ge=1, le=86_400),
        EDITABLE,
        "Seconds that an agent has to respond before a waiting conversation is reassigned.",
    ] = 120
    prefer_known_agent: Annotated[
        bool, EDITABLE, "Assign returning customers to their previous agent, if available."
    ] = True
    show_queue_position: Annotated[
        bool, EDITABLE, "Show waiting customers how many people are ahead of them."
    ] = False


class ReadLog(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A log of who opened, searched and exported conversations."""

    enabled: Annotated[bool, EDITABLE, "Record read access by agents, admins and auditors."] = False
    days: Annotated[int, Meta(ge=1, le=3650), EDITABLE, "Days until an entry is deleted."] = 90
