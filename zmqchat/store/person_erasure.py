"""Deletes or anonymizes each kind of personal data; `personal_data` lists the kinds."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, NamedTuple

from peewee import fn

from zmqchat.store import (
    accounts,
    customer_profile,
    event_queue,
    files,
    pictures,
)
from zmqchat.store.dialects.base import Database
from zmqchat.store.models import (
    AuditTable,
    CaseEntryTable,
    ConversationTable,
    EndedWaitTable,
    MessageTable,
    PictureTable,
    ReadLogTable,
    ShopSettingTable,
    UserTable,
    WebhookDeliveryTable,
    fetch_rows,
)


class Person(NamedTuple):
    """A person who is being erased."""

    name: str
    pseudonym: str  # replaces the name in rows that must remain


def erase_pictures(database: Database, person: Person) -> int:
    """Delete the person's uploads, except for logos in use."""
    row_count = pictures.delete_except_logos(database, pictures.uploaded_by(database, person.name))
    logos = PictureTable.update(uploader=person.pseudonym)
    return row_count + int(logos.where(PictureTable.uploader == person.name).execute(database))


def erase_settings(database: Database, person: Person) -> int:
    anonymized = ShopSettingTable.update(changed_by="")
    return int(anonymized.where(ShopSettingTable.changed_by == person.name).execute(database))


def erase_read_log(database: Database, person: Person) -> int:
    """Anonymize the person's access log entries, and clear searches that identify the person."""
    table, row_count = ReadLogTable, 0
    for column in (table.agent, table.conversation):
        anonymized = table.update({column: person.pseudonym, table.detail: None})
        row_count += anonymized.where(column == person.name).execute(database)
    account = accounts.find(database, person.name)
    details = customer_profile.find(database, person.name)
    unverified, verified = details.said, details.proven
    terms = [person.name, details.email, unverified.email, verified.email]
    terms += [account.display_name, account.email] if account else []
    for term in filter(None, terms):
        # Not a substring match: a customer named "e" would clear most of the log.
        prefixes = [term[:end] for end in range(4, len(term))]  # partly typed searches
        matches = fn.LOWER(table.detail).in_([fn.LOWER(text) for text in (*prefixes, term)])
        row_count += table.update(detail=None).where(matches).execute(database)
    return row_count


def erase_events(database: Database, person: Person) -> int:
    """Delete the person's events, and clear all webhook responses, which may quote the events."""
    WebhookDeliveryTable.update(response="").execute(database)
    return event_queue.delete_for_person(database, person.name)


def _find_conversation_ids(database: Database, person: Person) -> list[int]:
    """Return the row id of the person's own conversation as a list, empty if there is none."""
    query = ConversationTable.select(ConversationTable.id).where(
        ConversationTable.customer == person.name
    )
    return [row_id for (row_id,) in fetch_rows(database, query)]


def erase_case_entries(database: Database, person: Person) -> int:
    in_own_case = CaseEntryTable.conversation.in_(_find_conversation_ids(database, person))
    row_count: int = CaseEntryTable.delete().where(in_own_case).execute(database)
    anonymized = {CaseEntryTable.author: person.pseudonym, CaseEntryTable.agent: person.pseudonym}
    row_count += (
        CaseEntryTable.update(anonymized)
        .where(CaseEntryTable.author == person.name)
        .execute(database)
    )
    assigned = CaseEntryTable.update(assignee=person.pseudonym).where(
        CaseEntryTable.assignee == person.name
    )
    row_count += assigned.execute(database)
    ConversationTable.update(assignee=None).where(
        ConversationTable.assignee == person.name
    ).execute(database)
    return row_count


def erase_waits(database: Database, person: Person) -> int:
    in_own_case = EndedWaitTable.conversation.in_(_find_conversation_ids(database, person))
    row_count: int = EndedWaitTable.delete().where(in_own_case).execute(database)
    anonymized = EndedWaitTable.update(agent=person.pseudonym).where(
        EndedWaitTable.agent == person.name
    )
    return row_count + int(anonymized.execute(database))


def erase_messages(database: Database, person: Person) -> int:
    ids = _find_conversation_ids(database, person)
    return int(MessageTable.delete().where(MessageTable.conversation.in_(ids)).execute(database))


def erase_files(database: Database, person: Person) -> int:
    return files.delete_for_person(database, person.name, person.pseudonym)


def erase_audit(database: Database, person: Person) -> int:
    """Anonymize the audit entries: replace the name, and remove the IP address and details."""
    row_count = 0
    for column in (AuditTable.actor, AuditTable.subject):
        values = {
            column: person.pseudonym,
            AuditTable.address: None,
            AuditTable.detail: None,
        }
        row_count += AuditTable.update(values).where(column == person.name).execute(database)
    return row_count


def eraser_by_name(column: Any) -> Callable[[Database, Person], int]:
    """Return a function that deletes the rows in which ``column`` holds the person's name."""

    def erase(database: Database, person: Person) -> int:
        return int(column.model.delete().where(column == person.name).execute(database))

    return erase


def eraser_by_owner(model: Any) -> Callable[[Database, Person], int]:
    """Return a function that deletes the rows whose owner is the person's account."""

    def erase(database: Database, person: Person) -> int:
        account = UserTable.select(UserTable.id).where(UserTable.name == person.name)
        return int(model.delete().where(model.owner.in_(account)).execute(database))

    return erase
