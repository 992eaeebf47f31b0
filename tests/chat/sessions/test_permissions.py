"""Permissions to send, read and type."""

import pytest

from zmqchat.chat.sessions.permissions import (
    Identity,
    check_is_agent,
    check_may_read,
    check_may_type,
    check_may_write,
)
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Role, Send, Typing

CUSTOMER = Identity("u1", Role.CUSTOMER, "super_admin", "Uwe")
AGENT = Identity("anna", Role.AGENT, "super_admin", "Anna")


def test_a_customer_writes_to_the_desk() -> None:
    """The conversation is the customer's."""
    assert check_may_write(Send("hi", "u1", "super_admin", None), CUSTOMER) == "u1"


def test_an_agent_writes_to_a_customer_as_the_desk() -> None:
    """The conversation is the receiver's."""
    assert check_may_write(Send("hi", "super_admin", "u1", None), AGENT) == "u1"


@pytest.mark.parametrize(
    ("identity", "sender", "receiver"),
    [
        (CUSTOMER, "u2", "super_admin"),
        (CUSTOMER, "super_admin", "u1"),
        (CUSTOMER, "u1", "u2"),
        (CUSTOMER, "u1", "u1"),
        (AGENT, "bob", "u1"),
        (AGENT, "anna", "anna"),
        (AGENT, "u1", "super_admin"),
        (AGENT, "super_admin", "super_admin"),
    ],
)
def test_wrong_sender_or_receiver_is_forbidden(
    identity: Identity, sender: str, receiver: str
) -> None:
    with pytest.raises(Refused) as refused:
        check_may_write(Send("hi", sender, receiver, "c1"), identity)
    assert refused.value.code is ErrorCode.FORBIDDEN
    assert refused.value.client_id == "c1"


def test_receiver_must_be_a_valid_name() -> None:
    with pytest.raises(Refused) as refused:
        check_may_write(Send("hi", "super_admin", " u1", None), AGENT)
    assert refused.value.code is ErrorCode.BAD_NAME


def test_only_participants_mark_as_read() -> None:
    check_may_read("u1", CUSTOMER)
    check_may_read("u2", AGENT)
    with pytest.raises(Refused):
        check_may_read("u2", CUSTOMER)


def test_typing_needs_read_access() -> None:
    """Only agents must specify the conversation."""
    unnamed, own, other = (
        Typing(typing=True, viewing=False, conversation=conversation)
        for conversation in (None, "u1", "u2")
    )
    assert check_may_type(unnamed, CUSTOMER) == "u1"
    assert check_may_type(own, CUSTOMER) == "u1"
    assert check_may_type(other, AGENT) == "u2"
    with pytest.raises(Refused) as refused:
        check_may_type(other, CUSTOMER)
    assert refused.value.code is ErrorCode.FORBIDDEN
    with pytest.raises(Refused, match="`conversation`") as refused:
        check_may_type(unnamed, AGENT)
    assert refused.value.code is ErrorCode.BAD_EVENT


def test_only_agents_ask_for_all_conversations() -> None:
    """A customer learns nothing of the others."""
    check_is_agent(AGENT)
    with pytest.raises(Refused, match="is not an agent"):
        check_is_agent(CUSTOMER)
