"""Checks a customer's name, details and address as if they had been entered here."""

from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from zmqchat.errors import Refused
from zmqchat.features.importing.format.records import Account, ChannelAddress
from zmqchat.features.importing.format.report import Skip
from zmqchat.features.importing.loading.context import Context
from zmqchat.features.importing.loading.staging import StagedHistory
from zmqchat.protocol import customer_profile
from zmqchat.protocol.customer_profile import CustomerAttributes, Details, Edits, RawAttributes
from zmqchat.protocol.names import MAX_NAME_CHARS, VISITOR_PREFIX, clean_name, one_line
from zmqchat.store.messages.masked_details import mask_details
from zmqchat.store.models.channels import ChannelAddressTable

NO_DETAILS = Details()
NO_EDITS = Edits()


class Profile(NamedTuple):
    """What is stored about a customer, unless they have it already."""

    display_name: str
    created_at: int | None
    disabled_at: int | None
    forgotten_at: int | None
    details: Details
    edits: Edits
    address: ChannelAddress | None

    @property
    def addresses(self) -> list[tuple[str, str]]:
        """All addresses, each with its channel or ""."""
        emails = customer_profile.list_addresses(self.details, self.edits)
        own = [(self.address.address, self.address.channel)] if self.address else []
        return [one for one in own if one[0]] + [(email.address, "") for email in emails]


def read_profile(context: Context, staged: StagedHistory) -> Profile:
    account = staged.history.account or Account(name=staged.name)
    try:
        details, edits = _read_details(context, staged)
    except msgspec.ValidationError, Refused, UnicodeError:
        context.report.skip(Skip.INVALID, f"{staged.history.place} (details)")
        details, edits = NO_DETAILS, NO_EDITS
    if account.email and not details.preferred_email:
        details = replace(details, email=valid_email(account.email))
    is_own_visitor = context.source.is_archive and staged.name.startswith(VISITOR_PREFIX)
    return Profile(
        display_name(context, account.display_name),
        staged.to_ms(account.create_time) if account.create_time else None,
        staged.to_ms(account.disabled_at) if account.disabled_at else None,
        staged.to_ms(account.forgotten_at) if is_own_visitor and account.forgotten_at else None,
        details,
        edits,
        _read_address(context, staged),
    )


def for_site_user(profile: Profile) -> Profile:
    """Let the address that her site provides outrank the imported one, which may be outdated."""
    details = profile.details
    said = replace(details.said, email=details.email or details.said.email)
    return profile._replace(details=replace(details, email="", said=said))


def display_name(context: Context, text: str | None) -> str:
    return clean_name(context.transactions.mask(text[: 10 * MAX_NAME_CHARS])) if text else ""


def valid_email(text: str | None) -> str:
    try:
        return customer_profile.clean_email(text) if text else ""
    except ValueError:
        return ""


def _read_details(context: Context, staged: StagedHistory) -> tuple[Details, Edits]:
    if not (staged.history.details or staged.history.edits):
        return NO_DETAILS, NO_EDITS
    given = msgspec.convert(staged.history.details or {}, Details)
    visit = customer_profile.check_visit(given.visit)
    details, edits = Details(valid_email(given.email), visit, _check(given.said)), NO_EDITS
    if context.source.is_archive:  # no other system has proven anything to us
        proven = replace(_check(given.proven), is_email_verified=given.proven.is_email_verified)
        details = replace(details, proven=proven)
        edits = msgspec.convert(staged.history.edits or {}, Edits)
        edits = Edits(
            name=display_name(context, edits.name),
            replaced_name=display_name(context, edits.replaced_name),
            email=valid_email(edits.email),
            links_revoked_at=max(0, min(edits.links_revoked_at, context.now_ms())),
            verified_email=valid_email(edits.verified_email),
        )
    if context.transactions.masks_card_numbers:
        details = mask_details(details, context.transactions.mask)
    # Equal values must be the defaults themselves, or they would be encoded.
    values = msgspec.structs.asdict(details).items()
    return Details(**{key: one for key, one in values if one != getattr(NO_DETAILS, key)}), edits


def _check(attributes: CustomerAttributes) -> CustomerAttributes:
    return customer_profile.check_attributes(RawAttributes(attributes.email, attributes.fields))[0]


def _read_address(context: Context, staged: StagedHistory) -> ChannelAddress | None:
    if (address := staged.history.address) is None:
        return None
    table = ChannelAddressTable
    texts = {key: getattr(address, key) for key in ("channel", "address", "thread", "via")}
    if not (address.channel and (address.address or address.thread)) or any(
        len(text) > getattr(table, key).max_length or one_line(text) != text
        for key, text in texts.items()
    ):
        context.report.skip(Skip.INVALID, f"{staged.history.place} (address)")
        return None
    max_chars = table.subject.max_length
    return replace(
        address,
        handle=clean_name(address.handle),
        verified=address.verified and context.source.is_archive,
        subject=one_line(context.transactions.mask(address.subject[: 10 * max_chars]))[:max_chars],
    )
