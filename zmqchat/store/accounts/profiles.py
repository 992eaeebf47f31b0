"""Team members' profiles: display name, e-mail address, picture, and password changes."""

from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.protocol.names import DESK, name_problem
from zmqchat.store.accounts import accounts, pictures
from zmqchat.store.db import audit_log
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AccountRecord, AuditEntry
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import AuditTable

RESET_MINUTES = 60  # lifetime of a reset link
# The maximum number of reset requests per account within `RESET_MINUTES`. Links that were already
# sent stay valid when the limit is reached.
MAX_RESETS = 3


def update(
    transactions: Transactions,
    name: str,
    *,
    by: str,
    display_name: str | None = None,
    email: str | None = None,
    picture_url: str | None = None,
    is_public: bool | None = None,
    password_version: int | None = None,
) -> AccountRecord:
    """Change the fields that are not None; "" removes the e-mail address or the picture."""
    database = transactions.database
    with transactions.serialized() as now_ms:
        accounts.check_not_revoked(database, name, password_version)
        account = accounts.get(database, name)
        values: dict[str, str | bool | None] = {}
        if display_name not in (None, account.display_name):
            values["display_name"] = display_name
        if email is not None and email != account.email:
            accounts.check_email_available(database, name, email)
            values["email"] = email or None
        if is_public not in (None, account.is_public):
            values["is_public"] = is_public
        if picture_url not in (None, account.picture_url or ""):
            values["picture"] = key = pictures.key_from_url(picture_url)
            if picture_url and key not in pictures.uploaded_by(database, name):
                raise InvalidField("picture", "expected one of your own uploads")
            if account.picture is not None:
                pictures.delete_except_logos(database, [account.picture])
        if not values:
            return account
        entry = AuditEntry("profile_changed", by, subject=name, detail=", ".join(values))
        audit_log.add(transactions, now_ms, entry)
        return accounts.change(database, now_ms, name, **values)


def replace_password(
    transactions: Transactions, account: AccountRecord, hashed: str
) -> AccountRecord:
    """Store a password hash, and revoke all sign-ins and one-time links.

    Raise `Refused` if the account changed since it was read, so only one concurrent request wins.
    """
    database = transactions.database
    with transactions.serialized() as now_ms:
        if accounts.find(database, account.name) != account:
            raise Refused(ErrorCode.SIGN_IN_FAILED, "the account has changed in the meantime")
        return accounts.change(
            database,
            now_ms,
            account.name,
            password_hash=hashed,
            password_version=account.password_version + 1,
            **accounts.NO_LINK,
        )


def sign_in_name(account: AccountRecord, desk: str) -> str:
    """Return the name to show for signing in; the owner never chose that of the desk's account."""
    return account.email if account.name == desk and account.email else account.name


def find_by_name_or_email(database: Database, text: str, desk: str = DESK) -> AccountRecord | None:
    """Find the account to sign in to. A name takes precedence.

    An address that several accounts share matches only the desk's, whose owner knows no other name.
    """
    by_name = None if name_problem(text) else accounts.find_for_sign_in(database, text)
    # This always runs, to prevent a timing leak.
    matches = [account for account in _find_with_email(database, text) if account.password_hash]
    if by_name is not None and by_name.password_hash is not None:
        return by_name
    matches = [account for account in matches if account.name == desk] or matches
    return matches[0] if len(matches) == 1 else by_name


def find_for_reset(database: Database, text: str) -> list[AccountRecord]:
    """Find the accounts with this name or e-mail address that are eligible for a reset link."""
    return [account for account in _find_with_email(database, text) if account.confirmed_email]


def _find_with_email(database: Database, text: str) -> list[AccountRecord]:
    by_name = None if name_problem(text) else accounts.find_for_sign_in(database, text)
    return [
        account
        for account in accounts.list_people(database)
        if account.email and not account.sso_issuer
        if account == by_name or account.email.casefold() == text.casefold()
    ]


def record_link_request(transactions: Transactions, entry: AuditEntry) -> bool:
    """Audit a request for an e-mailed link; return False if it exceeds the cluster-wide limit."""
    with transactions.serialized() as now_ms:
        recent = AuditTable.select().where(
            AuditTable.subject == entry.subject,
            AuditTable.action == entry.action,
            AuditTable.at > now_ms - RESET_MINUTES * 60_000,
        )
        if recent.bind(transactions.database).count() >= MAX_RESETS:
            return False
        audit_log.add(transactions, now_ms, entry)
        return True
