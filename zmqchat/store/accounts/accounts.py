"""Agent, admin and customer accounts, and their one-time sign-in links.

Every account change advances ``changed_at``, which all nodes poll. Changes by an operator or admin
are stored in the same transaction as their audit entry; the ``by`` parameter names the admin, or is
None for a CLI command. Passwords are passed in as plain text; only their hashes are stored.
"""

import base64
import contextlib
import hashlib
import secrets
from collections.abc import Collection, Iterator
from typing import Any

from peewee import fn

from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.names import FIRST_ANSWERS_BOT, check_name, name_key, parse_name
from zmqchat.store.accounts import devices, first_sign_in, missed_mail, scoped_tokens
from zmqchat.store.accounts.passwords import hash_password, validate_new_password
from zmqchat.store.accounts.roles import enabled_columns, role_columns, role_name
from zmqchat.store.db import audit_log
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.records import AccountRecord, AuditEntry
from zmqchat.store.db.rows import ACCOUNT_ROW, account_from_row
from zmqchat.store.db.transactions import OPERATOR, Transactions
from zmqchat.store.models import DeviceTable, FactorTable, UserTable, fetch_rows
from zmqchat.store.models.accounts import ScopedTokenTable

LINK_BYTES = 24
LINK_MINUTES = 15
INVITATION_MINUTES = 24 * 60  # invitations are often not read right away
# Column values that clear the one-time link and the single sign-on identity.
NO_LINK = {"link_hash": None, "link_expires_at": None}
NO_SSO = {"sso_issuer": None, "sso_subject": None}
_NOT_CONFIRMED = {"confirmed_email": None, "confirmation_sent_to": None}


def add_user(
    transactions: Transactions,
    name: str,
    *,
    role: Role,
    display_name: str | None = None,
    password: str | None,
    email: str = "",
    auditor: bool = False,
    by: str | None = None,
) -> AccountRecord:
    """Create an account; raise `Refused` if it exists, or if the name was erased."""
    hashed = None if password is None else hash_password(validate_new_password(password, name))
    display_name = parse_name(display_name or name, "display name")
    detail = f"role {role_name(role, auditor=auditor)}"
    with audited(transactions, "user_added", name, detail, by=by) as now_ms:
        database = transactions.database
        check_name_available(database, name)
        check_email_available(database, name, email)
        account = get_or_create(transactions, now_ms, name, role, display_name)
        version = 0 if hashed is None else 1
        values = role_columns(account, role, auditor=auditor)
        values.update(password_hash=hashed, password_version=version, email=email or None)
        UserTable.update(values).where(UserTable.name == name).execute(database)
        return get(database, name)


def set_password(transactions: Transactions, name: str, password: str) -> AccountRecord:
    """Change an account's password, and end every other way into it; see `_revoke_access`."""
    hashed = hash_password(validate_new_password(password, name))
    with audited(transactions, "password_set", name) as now_ms:
        account = _get_human_account(transactions.database, name)
        if account.password_version or has_credentials(transactions.database, account):
            _revoke_access(transactions, now_ms, account)
        return change(
            transactions.database,
            now_ms,
            name,
            password_hash=hashed,
            password_version=account.password_version + 1,
            **NO_LINK,
        )


def has_credentials(database: Database, account: AccountRecord) -> bool:
    """Whether the account has a password, single sign-on, a device, a factor or a token."""
    if account.password_hash is not None or account.sso_issuer:
        return True
    return any(
        table.select().where(table.owner == select_id(account.name)).exists(database)
        for table in (DeviceTable, FactorTable, ScopedTokenTable)
    )


def _revoke_access(
    transactions: Transactions, now_ms: int, account: AccountRecord, by: str | None = None
) -> None:
    """End all that a thief could have kept or added.

    A passkey signs in without the password, and the e-mail address gets links that reset it. The
    new version ends sign-ins, devices and tokens.
    """
    database, name = transactions.database, account.name
    if FactorTable.delete().where(FactorTable.owner == select_id(name)).execute(database):
        entry = AuditEntry("factors_reset", by or OPERATOR, subject=name)
        audit_log.add(transactions, now_ms, entry)
    if account.email:
        _audit_removed_email(transactions, now_ms, name, by)
    values = dict.fromkeys(("password_hash", "email")) | NO_SSO
    change(database, now_ms, name, password_version=account.password_version + 1, **values)


def _audit_removed_email(
    transactions: Transactions, now_ms: int, name: str, by: str | None
) -> None:
    entry = AuditEntry("profile_changed", by or OPERATOR, subject=name, detail="email")
    audit_log.add(transactions, now_ms, entry)


def select_id(name: str) -> Any:
    return UserTable.select(UserTable.id).where(UserTable.name == name)


def check_not_revoked(database: Database, name: str, password_version: int | None) -> None:
    """Raise `Refused` if the sign-ins of a request's account were revoked while it ran."""
    if password_version is not None and password_version != get(database, name).password_version:
        raise Refused(ErrorCode.UNAUTHENTICATED, "the account has changed; sign in again")


def set_first_password(
    transactions: Transactions, name: str, hashed: str, display_name: str, email: str = ""
) -> AccountRecord:
    """Store the hash of an account's first password, its display name, and any new e-mail address.

    Raise `Refused` if the account already has a password.
    """
    with transactions.serialized() as now_ms:
        account = get(transactions.database, name)
        if account.password_hash is not None:
            raise Refused(ErrorCode.FORBIDDEN, f"{name!r} already has a password")
        check_email_available(transactions.database, name, email)
        return change(
            transactions.database,
            now_ms,
            name,
            password_hash=hashed,
            password_version=account.password_version + 1,
            display_name=display_name,
            email=email or account.email or None,
            **NO_LINK,
            **NO_SSO,
        )


def disable_user(transactions: Transactions, name: str, *, by: str | None = None) -> AccountRecord:
    """Disable an account and revoke its sign-ins; no more of its messages are stored afterwards."""
    with audited(transactions, "user_disabled", name, by=by, exclusive=True) as now_ms:
        database = transactions.database
        _check_no_lockout(database, name, by)
        revoke_sign_ins(database, now_ms, get(database, name))
        # The link's expiry stays, for `is_invited`.
        return change(database, now_ms, name, disabled_at=now_ms, link_hash=None)


def enable_user(transactions: Transactions, name: str, *, by: str | None = None) -> AccountRecord:
    """Enable an account. It loses its e-mail address if a colleague has that now."""
    with audited(transactions, "user_enabled", name, by=by) as now_ms:
        database = transactions.database
        account = get(database, name)
        values = enabled_columns(auditor=account.auditor)
        if account.disabled and not is_email_available(database, name, account.email):
            values["email"] = None
            _audit_removed_email(transactions, now_ms, name, by)
        return change(database, now_ms, name, **values)


def revoke_sign_ins(database: Database, now_ms: int, account: AccountRecord) -> None:
    """Invalidate all cookies and tokens, even those without a device. The password stays valid."""
    if _may_have_sign_ins(database, account):
        change(database, now_ms, account.name, password_version=account.password_version + 1)


def _may_have_sign_ins(database: Database, account: AccountRecord) -> bool:
    """The token of a bot or a visitor is no sign-in: its owner could not get another one."""
    if account.role is Role.BOT:
        return False
    if account.role is Role.CUSTOMER:
        return account.password_hash is not None
    if account.password_version:
        return True
    # A link signs in without a password. Invited and imported accounts must keep version 0.
    return not account.disabled and not is_invited(database, account)


def rename_user(
    transactions: Transactions, name: str, display_name: str, *, by: str | None = None
) -> AccountRecord:
    display_name = parse_name(display_name, "display name")
    with audited(transactions, "user_renamed", name, by=by) as now_ms:
        return change(transactions.database, now_ms, name, display_name=display_name)


def set_role(
    transactions: Transactions,
    name: str,
    role: Role,
    *,
    auditor: bool = False,
    by: str | None = None,
) -> AccountRecord:
    detail = f"role {role_name(role, auditor=auditor)}"
    with audited(transactions, "role_set", name, detail, by=by) as now_ms:
        account = _get_human_account(transactions.database, name)
        if role is not Role.ADMIN:
            _check_no_lockout(transactions.database, name, by)
        values = role_columns(account, role, auditor=auditor)
        return change(transactions.database, now_ms, name, **values)


def create_link(transactions: Transactions, name: str) -> str:
    """Create a token for a one-time sign-in link, valid for `LINK_MINUTES`."""
    with audited(transactions, "link_made", name) as now_ms:
        return _store_link(transactions.database, now_ms, name, new_link_token(), LINK_MINUTES)


def invite(transactions: Transactions, name: str, *, by: str, mailed_link: str = "") -> str:
    """Create a token for a one-time link that lets the user sign in and set a password.

    The token is valid for `INVITATION_MINUTES`. Every other way into the account ends immediately;
    see `_revoke_access`.

    ``mailed_link`` is a `new_link_token` for the e-mail to the account's address. It works instead
    of the returned token while the account has that address, and also confirms the address.
    """
    with audited(transactions, "link_made", name, by=by) as now_ms:
        database = transactions.database
        account = _get_human_account(database, name)
        if has_credentials(database, account):
            _check_no_lockout(database, name, by)
            _revoke_access(transactions, now_ms, account, by)
        link = _to_shown_link(mailed_link, account.email) if mailed_link else new_link_token()
        return _store_link(database, now_ms, name, link, INVITATION_MINUTES)


def is_invited(database: Database, account: AccountRecord) -> bool:
    """Whether the account has an unused link, and no sign that its owner has ever signed in."""
    if account.password_version:  # a password or single sign-on has been set up
        return False
    query = UserTable.select().where(
        UserTable.name == account.name,
        UserTable.link_expires_at.is_null(False),
        *(
            ~fn.EXISTS(table.select().where(table.owner == UserTable.id))
            for table in (DeviceTable, FactorTable)
        ),
    )
    return bool(query.exists(database))


def new_link_token() -> str:
    return secrets.token_urlsafe(LINK_BYTES)


def _to_shown_link(mailed_link: str, email: str) -> str:
    """Derive the token that the inviting admin sees. It does not reveal the e-mailed one."""
    digest = hashlib.sha256(f"invitation {email} {mailed_link}".encode(errors="replace")).digest()
    return base64.urlsafe_b64encode(digest[:LINK_BYTES]).decode()


def _store_link(database: Database, now_ms: int, name: str, link: str, minutes: int) -> str:
    if _get_human_account(database, name).disabled:
        raise Refused(ErrorCode.DISABLED, repr(name))
    values = {"link_hash": link_hash(link), "link_expires_at": now_ms + minutes * 60_000}
    UserTable.update(values).where(UserTable.name == name).execute(database)
    return link


def _get_human_account(database: Database, name: str) -> AccountRecord:
    """Return a person's account. Raises `Refused` if the name is unknown or belongs to a bot."""
    account = get(database, name)
    if account.role is Role.BOT:
        raise Refused(ErrorCode.FORBIDDEN, f"{name!r} is a bot and can only use a token")
    return account


def _check_no_lockout(database: Database, name: str, by: str | None) -> None:
    """Raise `Refused` if an admin would lock out themselves or the last admin who can sign in.

    CLI commands are exempt, because an operator can undo a lockout with another command.
    """
    if by is None:
        return
    if is_last_admin(database, name):
        raise Refused(ErrorCode.LAST_ADMIN)
    if name == by:
        raise Refused(ErrorCode.FORBIDDEN, "only another admin can do this")


def is_last_admin(database: Database, name: str) -> bool:
    admins = read(database, (UserTable.role == Role.ADMIN) & UserTable.disabled_at.is_null())
    return [user.name for user in admins if user.password_hash or user.sso_issuer] == [name]


def list_users(transactions: Transactions, *, customers: bool = False) -> list[AccountRecord]:
    """List staff accounts, sorted by name; ``customers`` includes customer accounts too."""
    where = None if customers else UserTable.role != Role.CUSTOMER
    return sorted(read(transactions.database, where), key=lambda user: user.name)


def list_agents(database: Database, *, disabled: bool = False) -> list[AccountRecord]:
    """List agents and admins by display name; ``disabled`` adds disabled accounts and auditors."""
    rows = _select_staff(database) if disabled else _select_enabled_staff(database)
    return sorted(map(account_from_row, rows), key=lambda user: user.display_name.casefold())


@PreparedQuery
def _select_staff() -> Any:
    return UserTable.select(*ACCOUNT_ROW).where(is_staff())


@PreparedQuery
def _select_enabled_staff() -> Any:
    return UserTable.select(*ACCOUNT_ROW).where(is_staff(), UserTable.disabled_at.is_null())


def has_several_people(database: Database) -> bool:
    """Whether `list_agents` has more than one account that is not a bot."""
    return len(_select_two_people(database)) > 1


@PreparedQuery
def _select_two_people() -> Any:
    user = UserTable
    is_person = user.role.in_([Role.AGENT, Role.ADMIN]) & ~user.is_bot
    return user.select(user.id).where(is_person, user.disabled_at.is_null()).limit(2)


def has_agent_with_confirmed_email(database: Database) -> bool:
    query = UserTable.select().where(is_staff(), UserTable.disabled_at.is_null())
    return bool(query.where(UserTable.email == UserTable.confirmed_email).exists(database))


def set_blocked(
    transactions: Transactions, now_ms: int, name: str, agent: str, *, blocked: bool
) -> None:
    """Block or unblock a customer on an agent's behalf, in an `exclusive` transaction."""
    account = get_or_create(transactions, now_ms, name, Role.CUSTOMER, name)
    if account.role is not Role.CUSTOMER:
        raise Refused(ErrorCode.FORBIDDEN, f"{name!r} is not a customer")
    change(transactions.database, now_ms, name, disabled_at=now_ms if blocked else None)
    if not blocked:
        missed_mail.renew(transactions.database, now_ms, name)
    action = "user_disabled" if blocked else "user_enabled"
    audit_log.add(transactions, now_ms, AuditEntry(action, agent, subject=name))


@contextlib.contextmanager
def audited(
    transactions: Transactions,
    action: str,
    name: str,
    detail: str | None = None,
    *,
    by: str | None = None,
    exclusive: bool = False,
) -> Iterator[int]:
    """Run a serialized transaction that ends with an audit log entry, and yield its time.

    ``exclusive`` also blocks messages; it is for changes after which a user must not write.
    """
    with transactions.exclusive() if exclusive else transactions.serialized() as now_ms:
        yield now_ms
        entry = AuditEntry(action, by or OPERATOR, subject=name, detail=detail)
        audit_log.add(transactions, now_ms, entry)


def find(database: Database, name: str) -> AccountRecord | None:
    return next(map(account_from_row, _select_account(database, name)), None)


@PreparedQuery
def _select_account(name: str) -> Any:
    return UserTable.select(*ACCOUNT_ROW).where(UserTable.name == name)


def find_for_sign_in(database: Database, name: str) -> AccountRecord | None:
    """Find an account by a typed name. For agents, case and character width are ignored.

    If several names differ only in case or width, the exact name is required. The lookup time does
    not reveal which accounts exist.
    """
    names = _list_similar_staff(database, name)
    exact = find(database, name)
    similar = find(database, names[0] if len(names) == 1 else name)
    return exact or similar


def check_not_reserved(name: str) -> None:
    if name_key(name) == FIRST_ANSWERS_BOT:
        raise Refused(ErrorCode.NAME_IN_USE, f"{name!r} is reserved for first answers")


def check_name_available(database: Database, name: str) -> None:
    """Raise `Refused` if the name is taken, or an agent's name differs only in case or width."""
    check_not_reserved(name)
    exact = find(database, name)
    if names := [exact.name] if exact else _list_similar_staff(database, name):
        raise Refused(ErrorCode.NAME_IN_USE, f"account {names[0]!r} already exists")


def is_email_available(database: Database, name: str, email: str) -> bool:
    """Whether the account ``name`` may have an address, by which only one person can sign in.

    Accounts that already share an address keep it.
    """
    holders = [
        account.name
        for account in list_people(database)
        if account.email.casefold() == email.casefold()
    ]
    return not email or not holders or name in holders


def check_email_available(database: Database, name: str, email: str) -> None:
    if not is_email_available(database, name, email):
        problem = "another team member has this address; expected one of this person's own"
        raise InvalidField("email", problem, reason="email_in_use")


def list_people(database: Database) -> list[AccountRecord]:
    """List the enabled agents, auditors and admins."""
    staff = list_agents(database, disabled=True)
    return [account for account in staff if not account.disabled and account.role is not Role.BOT]


def _list_similar_staff(database: Database, name: str) -> list[str]:
    key = name_key(name)
    rows = fetch_rows(database, UserTable.select(UserTable.name).where(is_staff()))
    return [other for (other,) in rows if name_key(other) == key]


def is_staff() -> Any:
    return UserTable.role.in_([role for role in Role if role.is_agent])  # IN can use the index


def get(database: Database, name: str) -> AccountRecord:
    account = find(database, name)
    if account is None:
        raise Refused(ErrorCode.NOT_FOUND, f"there is no account {name!r}")
    return account


def read(database: Database, where: Any = None) -> list[AccountRecord]:
    query = UserTable.select(*ACCOUNT_ROW).tuples()
    if where is not None:
        query = query.where(where)
    rows: Any = query.bind(database)
    return [account_from_row(row) for row in rows]


def get_or_create(
    transactions: Transactions, now_ms: int, name: str, role: Role, display_name: str
) -> AccountRecord:
    """Create an account inside a transaction, unless it already exists.

    Raises `Refused` if the name is invalid or was erased.
    """
    database, erased_names = transactions.database, transactions.erased_names
    check_name(name)
    check_name(display_name, "display name")
    if erased_names.is_erased(database, name):
        raise Refused(ErrorCode.ERASED, repr(name))
    _insert_if_new(database, now_ms, name, str(role), display_name)
    return get(database, name)


@PreparedQuery
def _insert_if_new(now_ms: int, name: str, role: str, display_name: str) -> Any:
    times = {"changed_at": now_ms, "created_at": now_ms}
    query = UserTable.insert(name=name, role=role, display_name=display_name, **times)
    return query.on_conflict_ignore()


def change(database: Database, now_ms: int, name: str, **values: Any) -> AccountRecord:
    """Update an account's columns inside a transaction, and return the updated account."""
    account = get(database, name)
    if (values.get("email", account.email) or "") != account.email:
        values = _NOT_CONFIRMED | values
    changed_at = max(now_ms, account.changed_at_ms + 1)
    UserTable.update(values | {"changed_at": changed_at}).where(UserTable.name == name).execute(
        database
    )
    if values.keys() & {"disabled_at", "password_version", "role"}:
        devices.remove_invalid(database, now_ms, name)
        scoped_tokens.remove_invalid(database, name)
    return get(database, name)


def confirm_email(transactions: Transactions, now_ms: int, account: AccountRecord) -> AccountRecord:
    """Record, inside a transaction, that the account's owner receives mail at its address."""
    if not account.unconfirmed_email:
        return account
    audit_log.add(transactions, now_ms, AuditEntry("email_confirmed", account.name, account.name))
    return change(transactions.database, now_ms, account.name, confirmed_email=account.email)


def save_customer(transactions: Transactions, name: str, display_name: str) -> AccountRecord:
    """Create a customer's account, or update its display name.

    Raise `Refused` if the account is erased, disabled, or not a customer's.
    """
    display_name = transactions.mask(display_name)
    existing = find(transactions.reader, name)
    expected = (Role.CUSTOMER, display_name, False)
    if existing and (existing.role, existing.display_name, existing.disabled) == expected:
        return existing  # the usual case, without a write transaction
    with transactions.write() as now_ms:
        account = get_or_create(transactions, now_ms, name, Role.CUSTOMER, display_name)
        if account.disabled:
            raise Refused(ErrorCode.DISABLED, repr(name))
        if account.role is not Role.CUSTOMER:
            raise Refused(ErrorCode.FORBIDDEN, f"{name!r} is not a customer")
        if account.display_name == display_name:
            return account
        return change(transactions.database, now_ms, name, display_name=display_name)


def ensure_desk_account(transactions: Transactions, name: str, display_name: str) -> AccountRecord:
    """Return the shared account that agents send messages as; create it if it does not exist."""
    with transactions.write() as now_ms:
        account = get_or_create(transactions, now_ms, name, Role.ADMIN, display_name)
        if account.role is Role.ADMIN:
            return account
        values = role_columns(account, Role.ADMIN)
        return change(transactions.database, now_ms, name, **values)


def redeem_link(transactions: Transactions, link: str) -> AccountRecord | None:
    """Redeem a one-time link and return its account. An e-mailed one confirms the address.

    Returns None if the link is already used, expired or unknown.
    """
    database = transactions.database
    with transactions.write() as now_ms:
        mailed_hash = _find_mailed_link(database, link)
        hashed = mailed_hash or link_hash(link)
        accounts = read(
            database, (UserTable.link_hash == hashed) & (UserTable.link_expires_at > now_ms)
        )
        if not accounts:
            return None
        # Two requests may have read the link, but only the one that clears it succeeds.
        consume = UserTable.update(link_hash=None, link_expires_at=None).where(
            UserTable.link_hash == hashed
        )
        if not consume.execute(database):
            return None
        if accounts[0].role is Role.ADMIN:  # unlike a password, a link leaves no lasting trace
            first_sign_in.record(database)
        return confirm_email(transactions, now_ms, accounts[0]) if mailed_hash else accounts[0]


def _find_mailed_link(database: Database, link: str) -> str | None:
    """Return the stored hash of the invitation whose e-mail contains this token."""
    query = UserTable.select(UserTable.link_hash, UserTable.email)
    rows = fetch_rows(database, query.where(is_staff(), UserTable.link_hash.is_null(False)))
    for hashed, email in rows:
        if email and hashed == link_hash(_to_shown_link(link, email)):
            return str(hashed)
    return None


def link_hash(link: str) -> str:
    """Hash a link's token for the database. The token is random, so a fast hash is safe."""
    return hashlib.sha256(link.encode(errors="replace")).hexdigest()


def display_names(database: Database, names: Collection[str]) -> dict[str, str]:
    """Return the display names of these accounts, where they differ from the account name."""
    result: dict[str, str] = {}
    for batch in batched(names):
        rows = _select_display_names(database, list(batch))
        result.update((name, display) for name, display in rows if name != display)
    return result


@PreparedQuery
def _select_display_names(names: list[str]) -> Any:
    return UserTable.select(UserTable.name, UserTable.display_name).where(UserTable.name.in_(names))


def changed_since(database: Database, since_ms: int) -> list[AccountRecord]:
    """List accounts that were changed at ``since_ms`` or later, excluding new ones.

    Times are those of `Store.time_ms`. A change becomes visible some time after its timestamp, so
    callers that poll must look back by `LOOK_BACK_MS`.
    """
    return [account_from_row(row) for row in _select_changed(database, since_ms)]


@PreparedQuery
def _select_changed(since_ms: int) -> Any:
    query = UserTable.select(*ACCOUNT_ROW).where(UserTable.changed_at >= since_ms)
    return query.where(UserTable.changed_at > UserTable.created_at)
