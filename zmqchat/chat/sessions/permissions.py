"""Permissions to send, read and type in conversations.

    who        sender must be          receiver must be     conversation
    customer   the customer            the desk             the customer
    agent      the agent or the desk   any customer         the receiver

A conversation is named after its customer. Customers may read, mark as read and type only in their
own conversation; agents may do so in any conversation.
"""

from collections.abc import Mapping
from typing import NamedTuple

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Role, Send, Typing
from zmqchat.protocol.names import MAX_NAME_CHARS, check_name
from zmqchat.protocol.scopes import Scope
from zmqchat.protocol.tokens import LinkAccess
from zmqchat.store.db.records import Returning


class Identity(NamedTuple):
    """The authenticated user who sends an event or a request."""

    user: str  # the account
    role: Role
    desk: str  # the account that customers write to
    display_name: str
    password_version: int = 0  # version of the password used to sign in; 0 if none
    sign_in: str = ""  # id of the browser's sign-in, or "" if the user has not signed in
    has_password: bool = False
    picture: str | None = None  # avatar URL; not set for WebSocket sessions
    # Set for REST requests only. These can change while a WebSocket is open, so sessions look them
    # up in `TeamDirectory`.
    is_auditor: bool = False
    is_team_lead: bool = False
    is_sso_linked: bool = False  # the account is linked to the current identity provider
    scopes: frozenset[Scope] | None = None  # None unless the caller has a scoped token
    token_name: str = ""  # of that token
    is_admin_by_scope: bool = False  # for this request only; see `ADMIN_SCOPES`
    link: LinkAccess | None = None  # set if the identity came from the link in an e-mail
    issued_at_ms: int = 0  # of its token; an erasure ends the earlier ones
    sign_in_end_s: int | None = None  # no renewal extends the sign-in beyond this time
    is_returning: bool = False  # an erased site user who has not written since; see `returns`

    @property
    def returning(self) -> Returning | None:
        return Returning(self.display_name, self.issued_at_ms) if self.is_returning else None

    def has_scope(self, scope: Scope) -> bool:
        return self.scopes is None or scope in self.scopes

    @property
    def cannot_answer(self) -> bool:
        """Whether this is a bot that cannot read questions. Its messages are notices by default."""
        return self.role is Role.BOT and not self.has_scope(Scope.READ)

    @property
    def is_admin(self) -> bool:
        return self.role is Role.ADMIN or self.is_admin_by_scope

    @property
    def is_agent(self) -> bool:
        return self.role.is_agent

    @property
    def sender_name(self) -> str:
        return self.desk if self.role.is_agent else self.user


def check_may_write(send: Send, identity: Identity) -> str:
    """Return the conversation a message belongs to, or raise `Refused` with ``forbidden``."""
    sender, receiver = send.sender, send.receiver
    if sender != identity.sender_name and sender != identity.user:
        raise Refused(
            ErrorCode.FORBIDDEN,
            f"sender must be {identity.sender_name!r}, got {_quote(sender)}",
            send.client_id,
        )
    if not identity.role.is_agent:
        if receiver != identity.desk:
            raise Refused(
                ErrorCode.FORBIDDEN,
                f"customers can only write to {identity.desk!r}, got {_quote(receiver)}",
                send.client_id,
            )
        return identity.user
    if receiver in (identity.desk, identity.user):
        raise Refused(ErrorCode.FORBIDDEN, "the desk cannot write to itself", send.client_id)
    return check_name(receiver, "receiver")


def _quote(name: str) -> str:
    """Quote an unchecked name, which may be of any length."""
    return repr(name[:MAX_NAME_CHARS])


def field_denied_error(field: str, client_id: str | None = None) -> Refused:
    return Refused(ErrorCode.FORBIDDEN, f"only agents and bots can set `{field}`", client_id)


def check_may_read(conversation: str, identity: Identity) -> None:
    if not identity.is_agent and conversation != identity.user:
        raise Refused(ErrorCode.FORBIDDEN, f"{identity.user!r} cannot access {conversation!r}")


def check_may_type(typing: Typing, identity: Identity) -> str:
    """Return the conversation in which a user is typing, or raise `Refused`."""
    conversation = typing.conversation
    if conversation is None:
        if identity.is_agent:
            raise Refused(ErrorCode.BAD_EVENT, "agents must specify the `conversation`")
        return identity.user
    check_may_read(conversation, identity)
    return conversation


def check_is_agent(identity: Identity) -> None:
    if not identity.is_agent:
        raise Refused(ErrorCode.FORBIDDEN, f"{identity.user!r} is not an agent")


def check_scope(identity: Identity, *scopes: Scope, field: str | None = None) -> None:
    """Refuse a scoped token that has none of these scopes; ``field`` is what requires one."""
    if identity.scopes is None or identity.scopes.intersection(scopes):
        return
    text = f"requires the scope {' or '.join(scopes)}" if scopes else "no scope allows this"
    detail = f"{field}: {text}" if field else text
    refused = Refused(ErrorCode.FORBIDDEN, detail, field=field, reason="missing_scope")
    refused.data = {"scopes": scopes}
    raise refused


def check_read_scope(identity: Identity, used_fields: Mapping[str, bool]) -> None:
    """Require the scope ``read`` for fields that can pass a customer's text on to others."""
    for field, is_used in used_fields.items():
        if is_used:
            check_scope(identity, Scope.READ, field=field)
