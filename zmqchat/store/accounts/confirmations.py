"""Confirms team members' e-mail addresses by a link, and records which links were sent.

Invitations confirm an address in `accounts.redeem_link`, and single sign-on in `sso_accounts`.
"""

from zmqchat.errors import ErrorCode, Refused
from zmqchat.store.accounts import accounts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AccountRecord
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import UserTable, fetch_rows


def list_due(database: Database) -> list[AccountRecord]:
    """List the team members who need a link. One who cannot sign in yet could not use it."""
    found = [account for account in accounts.list_people(database) if account.unconfirmed_email]
    if not found:
        return []
    query = UserTable.select(UserTable.name, UserTable.confirmation_sent_to)
    sent_to = dict(fetch_rows(database, query.where(accounts.is_staff())))
    return [
        account
        for account in found
        if sent_to.get(account.name) != account.email
        if accounts.has_credentials(database, account)
    ]


def mark_sent(transactions: Transactions, account: AccountRecord) -> bool:
    """Call this before sending. Return False if the link is no longer due, or another node won."""
    user, sent_to = UserTable, UserTable.confirmation_sent_to
    query = user.update(confirmation_sent_to=account.email).where(
        user.name == account.name,
        user.email == account.email,
        sent_to.is_null() | (sent_to != account.email),
    )
    with transactions.write():
        return bool(query.execute(transactions.database))


def mark_unsent(transactions: Transactions, account: AccountRecord) -> None:
    query = UserTable.update(confirmation_sent_to=None).where(
        UserTable.name == account.name, UserTable.confirmation_sent_to == account.email
    )
    with transactions.write():
        query.execute(transactions.database)


def confirm(transactions: Transactions, name: str, address_hash: str) -> AccountRecord:
    """Confirm an account's address; raise `Refused` unless it has this `accounts.link_hash`."""
    with transactions.serialized() as now_ms:
        account = accounts.get(transactions.database, name)
        if not account.email or accounts.link_hash(account.email) != address_hash:
            raise Refused(ErrorCode.FORBIDDEN, "the address has changed since the link was sent")
        return accounts.confirm_email(transactions, now_ms, account)
