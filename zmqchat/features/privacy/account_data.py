"""Export, erasure and expiry of accounts, and of what belongs to an account."""

import base64
from collections.abc import Iterator
from typing import Any

import msgspec
from peewee import fn

from zmqchat.protocol.client_events import Role, iso_time
from zmqchat.protocol.tokens import VISITOR_TTL_S
from zmqchat.store.accounts import accounts, devices, factors, pictures, scoped_tokens, sso_sessions
from zmqchat.store.cases import abandoned, open_questions
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import ExpiredRows, PersonalData, PurgeRule, Record
from zmqchat.store.messages import customer_profile, scheduled_answers
from zmqchat.store.models import (
    AlertPreferenceTable,
    CaseEntryTable,
    ConversationTable,
    CustomerDetailsTable,
    DeviceTable,
    FactorTable,
    LoginTable,
    LookingTable,
    MessageTable,
    PictureTable,
    ScheduledMessageTable,
    ShopSettingTable,
    SsoSessionTable,
    TeamMemberTable,
    UserTable,
    UserWordTable,
    fetch_rows,
)
from zmqchat.store.models.accounts import ScopedTokenTable
from zmqchat.store.models.customer_records import CustomerRecordTable
from zmqchat.store.notifications import alert_preferences, looking
from zmqchat.store.person import Person, eraser_by_name, eraser_by_owner
from zmqchat.store.writer import logins

# -- accounts ---------------------------------------------------------------------------------


def _export_account(database: Database, name: str) -> Iterator[Record]:
    account = accounts.find(database, name)
    if account is not None:
        record = account.to_record() | {"changedAt": iso_time(account.changed_at_ms)}
        profile = {
            "email": account.email,
            "picture": account.picture,
            "isPublic": account.is_public,
        }
        yield record | {key: value for key, value in profile.items() if value}


def _disable_staff(transactions: Transactions, person: Person) -> int:
    """Stop a team member from writing, and return their open cases to the queue."""
    if person.identifiers.is_staff:
        accounts.disable_user(transactions, person.name)
        scheduled_answers.fail_all(transactions, person.name)
        while abandoned.release_abandoned(transactions):
            pass
    return 0


def _is_active(customer: Any, cutoff_ms: int) -> Any:
    """Match a customer with a visit, a message, or a person's case entry since the cutoff.

    A scheduled answer counts too, since it may need the customer's address.
    """
    case, message, entry = ConversationTable, MessageTable, CaseEntryTable
    details = CustomerDetailsTable.alias()
    newest = (message.conversation == case.id) & (message.seq == case.last_seq)
    messages = message.select(message.id).where(newest, message.create_time >= cutoff_ms)
    entries = entry.select(entry.id).where(
        entry.conversation == case.id, entry.create_time >= cutoff_ms, entry.author != ""
    )
    is_written_to: Any = fn.EXISTS(
        case.select(case.id).where(
            case.customer == customer, fn.EXISTS(messages) | fn.EXISTS(entries)
        )
    )
    later = ScheduledMessageTable.alias()
    is_written_to |= fn.EXISTS(
        later.select(later.id).where(later.receiver == customer, later.due_at >= cutoff_ms)
    )
    if customer.model is CustomerDetailsTable:
        return is_written_to | (CustomerDetailsTable.changed_at >= cutoff_ms)
    visits = details.select(details.id).where(
        details.customer == customer, details.changed_at >= cutoff_ms
    )
    return is_written_to | fn.EXISTS(visits)


def _is_idle(cutoff_ms: int) -> Any:
    is_old = (UserTable.role == Role.CUSTOMER) & (UserTable.changed_at < cutoff_ms)
    return is_old & ~_is_active(UserTable.name, cutoff_ms)


def _denies_access(cutoff_ms: int) -> Any:
    """Match a disabled account, or one whose ended identities may not have expired yet."""
    ended_at = fn.COALESCE(UserTable.link_access_ended_at, 0)
    expired_before_ms = max(0, cutoff_ms - VISITOR_TTL_S * 1000)
    return UserTable.disabled_at.is_null(False) | (ended_at > expired_before_ms)


def _is_idle_customer(cutoff_ms: int) -> Any:
    """Match accounts that a returning customer's token creates again, or that were never used.

    Accounts that deny access are kept, so that they continue to do so.
    """
    conversation = ConversationTable.select(ConversationTable.id).where(
        ConversationTable.customer == UserTable.name
    )
    is_disposable = (UserTable.password_version == 0) | ~fn.EXISTS(conversation)
    return _is_idle(cutoff_ms) & ~_denies_access(cutoff_ms) & is_disposable


def _is_idle_blocked_customer(cutoff_ms: int) -> Any:
    has_name = UserTable.display_name != UserTable.name
    return _is_idle(cutoff_ms) & _denies_access(cutoff_ms) & has_name


def _delete_display_names(expired: ExpiredRows) -> int:
    """The accounts remain, so the words of their names are not deleted with them."""
    database, query = expired.transactions.database, UserTable.select(UserTable.id)
    ids = [row_id for (row_id,) in fetch_rows(database, query.where(expired.change.where))]
    UserWordTable.delete().where(UserWordTable.owner.in_(ids)).execute(database)
    return expired.delete()


ACCOUNT = PersonalData(
    "account", _export_account, eraser_by_name(UserTable.name), prepare=_disable_staff
)
OLD_ACCOUNTS = PurgeRule(
    "accounts",
    UserTable,
    _is_idle_customer,
    spared=lambda ms: open_questions.has_spared(UserTable.name, ms),
)
OLD_BLOCKED_NAMES = PurgeRule(
    "blocked customer names",
    UserTable,
    _is_idle_blocked_customer,
    values={"display_name": UserTable.name},
    delete=_delete_display_names,
)

# -- customer details -------------------------------------------------------------------------


def _export_details(database: Database, name: str) -> Iterator[Record]:
    details, edits = map(msgspec.to_builtins, customer_profile.find_with_edits(database, name))
    if details or edits:
        yield details | ({"edits": edits} if edits else {})


def _is_old_customer_details(cutoff_ms: int) -> Any:
    """Details stay with a recent record: erasure by address finds its account through them."""
    customer, record = CustomerDetailsTable.customer, CustomerRecordTable
    recent = record.select(record.id).where(
        record.customer == customer, record.changed_at >= cutoff_ms
    )
    return ~_is_active(customer, cutoff_ms) & ~fn.EXISTS(recent)


DETAILS = PersonalData("details", _export_details, eraser_by_name(CustomerDetailsTable.customer))
OLD_DETAILS = PurgeRule(
    "customer details",
    CustomerDetailsTable,
    _is_old_customer_details,
    spared=lambda ms: open_questions.has_spared(CustomerDetailsTable.customer, ms),
)

# -- pictures, settings and teams -------------------------------------------------------------


def _export_pictures(database: Database, name: str) -> Iterator[Record]:
    for key in pictures.uploaded_by(database, name):
        if (picture := pictures.find(database, key)) is not None:
            yield {
                "id": key,
                "type": picture.type,
                "base64": base64.b64encode(picture.data).decode(),
            }


def _erase_pictures(database: Database, person: Person) -> int:
    """Delete the person's uploads, except for logos in use."""
    row_count = pictures.delete_except_logos(database, pictures.uploaded_by(database, person.name))
    logos = PictureTable.update(uploader=person.pseudonym)
    return row_count + int(logos.where(PictureTable.uploader == person.name).execute(database))


def _export_settings(database: Database, name: str) -> Iterator[Record]:
    """Yield the settings sections whose latest change was made by the person."""
    query = ShopSettingTable.select().where(ShopSettingTable.changed_by == name)
    for row in query.order_by(ShopSettingTable.id).bind(database):
        yield {"section": row.section, "item": row.item, "changedAt": iso_time(row.changed_at)}


def _erase_settings(database: Database, person: Person) -> int:
    anonymized = ShopSettingTable.update(changed_by="")
    return int(anonymized.where(ShopSettingTable.changed_by == person.name).execute(database))


def _export_memberships(database: Database, name: str) -> Iterator[Record]:
    query = TeamMemberTable.select().where(TeamMemberTable.agent == name)
    for row in query.order_by(TeamMemberTable.id).bind(database):
        yield {"team": row.team, "lead": row.is_lead}


PICTURE = PersonalData("picture", _export_pictures, _erase_pictures)
SETTING = PersonalData("setting", _export_settings, _erase_settings)
MEMBERSHIP = PersonalData(
    "team membership", _export_memberships, eraser_by_name(TeamMemberTable.agent)
)

# -- sign-ins and devices ---------------------------------------------------------------------


def _export_login(database: Database, name: str) -> Iterator[Record]:
    for login in logins.read_latest(database, [name]):
        yield {
            "user": name,
            "loginEpoch": login.epoch,
            "session": login.session,
            "node": login.node,
        }


LOGIN = PersonalData("login", _export_login, eraser_by_name(LoginTable.user))
DEVICE = PersonalData("device", devices.export_for_person, eraser_by_owner(DeviceTable))
TOKEN = PersonalData("token", scoped_tokens.export_for_person, eraser_by_owner(ScopedTokenTable))
ALERT_PREFERENCE = PersonalData(
    "alert preference", alert_preferences.export_for_person, eraser_by_owner(AlertPreferenceTable)
)
FACTOR = PersonalData("second factor", factors.export_for_person, eraser_by_owner(FactorTable))
SSO_SESSION = PersonalData(
    "single sign-on", sso_sessions.export_for_person, eraser_by_owner(SsoSessionTable)
)
OPEN_DESK = PersonalData("open desk", looking.export_for_person, eraser_by_name(LookingTable.agent))
