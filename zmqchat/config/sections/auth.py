"""The ``auth`` and ``sessions`` sections of nodes.yaml; see `schema`."""

from typing import Annotated, Literal

import msgspec

from zmqchat.config.formats import (
    DOMAIN,
)
from zmqchat.config.key_specs import EDITABLE
from zmqchat.config.sections.sites import Site


class Auth(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Authentication of agents and customers."""

    mode: Annotated[
        Literal["accounts", "open"],
        "'accounts' authenticates agents by password, and customers by an identity that a node has"
        " signed. 'open' trusts the user name in the URL, for development and for legacy clients;"
        " nodes then listen on loopback only, unless started with --insecure.",
    ] = "accounts"
    identity: Annotated[
        Literal["off", "optional", "required"],
        EDITABLE,
        "Which customers are accepted. 'off': only anonymous visitors. 'optional': visitors, and"
        " users that a site has identified. 'required': only identified users.",
    ] = "optional"
    sites: Annotated[
        list[Site], "Sites that embed the chat, and whose identity tokens are accepted."
    ] = []
    require_second_factor: Annotated[
        list[Literal["admin", "agent", "auditor"]],
        EDITABLE,
        "Roles that must use a second factor to sign in; see docs/agents/second-factor.md.",
    ] = []
    passkey_domain: Annotated[
        str | None,
        DOMAIN,
        "A parent domain of the nodes' host names, so that a passkey works on all of them. By"
        " default, a passkey works only on the host where it was added.",
    ] = None


class SessionRules(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Concurrent sessions per user, by role."""

    customer: Annotated[
        Literal["many", "one"],
        "Sessions per customer. With 'one', a new login closes the previous session on any node.",
    ] = "many"
    agent: Annotated[
        Literal["auto", "many", "one"],
        "Sessions per agent. 'auto' means 'many' for people with an account. It means 'one' for"
        " bots, and in open mode, where all agents count as one user.",
    ] = "auto"
