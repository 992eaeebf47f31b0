"""Decides what the shop may be asked without an agent's request.

Anyone can type another person's address, and an agent would pass on what the desk shows.
"""

import enum
from collections.abc import Sequence
from typing import NamedTuple


class EmailProof(enum.StrEnum):
    """Why the orders of an address may be shown."""

    VERIFIED = "verified"
    RECIPIENT = "recipient"  # the sender may be forged, but answers go only to this address
    NONE = "none"  # an agent has asked


class MailEvidence(NamedTuple):
    """What an e-mail conversation shows about its contact."""

    # Per received mail: whether it came from the contact; None if no server has checked it.
    checks: Sequence[bool | None] = ()
    has_others: bool = False  # another address is in copy, or is offered as a copy
    is_second_hand: bool = False  # the address is from a form, a forward or an import
    is_complete: bool = True


class CustomerFacts(NamedTuple):
    """What one conversation shows about its customer. Linked conversations prove nothing."""

    user_id: str = ""  # from a site's token
    addresses: Sequence[tuple[str, bool]] = ()  # each with whether it is verified
    mail: MailEvidence | None = None


class OrderLookup(NamedTuple):
    """What is sent to the shop, and the address that needs an agent's request."""

    user_id: str = ""
    email: str = ""
    proof: EmailProof | None = None
    unproved_email: str = ""


def choose_lookup(facts: CustomerFacts, asked_email: str = "") -> OrderLookup:
    proofs = {
        address: _find_proof(facts.mail, is_verified=is_verified)
        for address, is_verified in facts.addresses
    }
    unproved = next((one for one, proof in proofs.items() if proof is EmailProof.NONE), "")
    if unproved and asked_email == unproved:  # without the id, which may be another person's
        return OrderLookup("", unproved, EmailProof.NONE, unproved)
    proved = next((one for one, proof in proofs.items() if proof is not EmailProof.NONE), "")
    return OrderLookup(facts.user_id, proved, proofs.get(proved), unproved)


def _find_proof(mail: MailEvidence | None, *, is_verified: bool) -> EmailProof:
    if mail is None:
        return EmailProof.VERIFIED if is_verified else EmailProof.NONE
    # A contact stays verified when a later mail is forged, so only these mails count.
    if False in mail.checks or mail.is_second_hand or not mail.is_complete:
        return EmailProof.NONE
    if mail.checks and all(mail.checks):
        return EmailProof.VERIFIED
    return EmailProof.NONE if mail.has_others else EmailProof.RECIPIENT
