"""Blocks and unblocks an e-mail contact with all its threads."""

from typing import Any

from msgspec.structs import replace
from peewee import fn

from zmqchat.protocol.cases import Case, CaseAction, Entry
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts, missed_mail
from zmqchat.store.cases import cases, repeats
from zmqchat.store.cases.case_events import Block, Unblock
from zmqchat.store.cases.case_state import WaitEnd
from zmqchat.store.channels import contacts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import IS_LISTED, Viewer
from zmqchat.store.models import CaseEntryTable, ConversationTable, EndedWaitTable, fetch_rows


def act(
    transactions: Transactions, conversation: str, action: Block | Unblock, viewer: Viewer
) -> dict[str, tuple[Case, Entry]]:
    """Return the changed cases, which include those that the viewer may not see."""
    database, is_block = transactions.database, isinstance(action, Block)
    if not (address := _find_address(transactions.reader, conversation, is_block=is_block)):
        return {conversation: cases.act(transactions, conversation, action, viewer)}
    changes = {}
    with transactions.exclusive() as now_ms:
        cases.lock(database, conversation, viewer)
        repeats.check_is_new(database, conversation, action)
        repeats.check_version(database, conversation, action)
        action = replace(action, seen_version=None)  # the other threads have their own versions
        agent = action.by.account
        accounts.set_blocked(transactions, now_ms, conversation, agent, blocked=is_block)
        _set_all(transactions, now_ms, address, is_block=is_block)
        for name in dict.fromkeys((conversation, *_list_affected(database, address, action))):
            update = cases.apply_if_exists(transactions, now_ms, name, action)
            if update and update[1]:
                changes[name] = update[0], update[1]
    return changes


def share(transactions: Transactions, customer: str) -> None:
    """Disable or enable the contact's other accounts like this one. No case changes."""
    with transactions.exclusive() as now_ms:
        is_block = accounts.get(transactions.database, customer).disabled
        if not is_block:
            missed_mail.renew(transactions.database, now_ms, customer)
        if address := _find_address(transactions.database, customer, is_block=is_block):
            _set_all(transactions, now_ms, address, is_block=is_block)


def _find_address(database: Database, customer: str, *, is_block: bool) -> str:
    """Return "" if only this conversation changes. Any thread can end the contact's block."""
    address = contacts.find_address(database, customer)
    if contacts.read_heading(database, customer).can_block_contact:
        return address
    return address if not is_block and contacts.is_blocked(database, address) else ""


def _set_all(transactions: Transactions, now_ms: int, address: str, *, is_block: bool) -> None:
    database = transactions.database
    for name in contacts.list_samples(database, address):  # retention may have deleted these
        accounts.get_or_create(transactions, now_ms, name, Role.CUSTOMER, name)
    contacts.change_accounts(database, now_ms, address, disabled_at=now_ms if is_block else None)


def _list_affected(database: Database, address: str, action: Block | Unblock) -> list[str]:
    """List the open threads, or those that a block has closed."""
    table, entry, wait = ConversationTable, CaseEntryTable, EndedWaitTable
    where: Any = ~table.is_done
    if isinstance(action, Unblock):
        entries = entry.select(entry.id).where(entry.kind == str(CaseAction.BLOCK))
        waits = wait.select(wait.id).where(wait.reason == str(WaitEnd.BLOCKED))
        where = fn.EXISTS(entries.where(entry.conversation == table.id))
        where |= fn.EXISTS(waits.where(wait.conversation == table.id))
    is_own = table.customer.in_(contacts.select_customers(address))
    query = table.select(table.customer).where(is_own, IS_LISTED, where)
    return [name for (name,) in fetch_rows(database, query)]
