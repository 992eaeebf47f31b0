"""Tables for accounts, tokens, logins, erasures and the audit log."""

import peewee

from zmqchat.store.models.base import Table, free_text, no_names

# The ``disabled_at`` of an enabled auditor, as all releases with auditors store it.
AUDITOR_DISABLED_AT = 0


class UserTable(Table):
    """An account: a person or bot that signs in, or a customer with a display name."""

    id = peewee.BigAutoField()
    name = peewee.CharField(64, unique=True)
    # A `client_events.Role`; bots are stored as agents.
    role = no_names(peewee.CharField(16, index=True))
    display_name = free_text(peewee.CharField(64))
    password_hash = no_names(peewee.CharField(255, null=True))
    password_version = peewee.BigIntegerField(default=0)  # incremented to revoke all sign-ins
    # The hashed one-time link token.
    link_hash = no_names(peewee.CharField(64, null=True, index=True))
    link_expires_at = peewee.BigIntegerField(null=True)
    disabled_at = peewee.BigIntegerField(null=True)
    away_at = peewee.BigIntegerField(null=True, index=True)  # when the agent set the away status
    is_bot = peewee.BooleanField(default=False)
    changed_at = peewee.BigIntegerField(index=True)
    created_at = peewee.BigIntegerField()
    email = free_text(peewee.CharField(254, null=True))
    # These count only while they equal ``email``, which a node can change without knowing them.
    confirmed_email = free_text(peewee.CharField(254, null=True))
    confirmation_sent_to = free_text(peewee.CharField(254, null=True))
    picture = no_names(peewee.CharField(32, null=True))  # the picture's key
    is_auditor = peewee.BooleanField(default=False)  # see `AUDITOR_DISABLED_AT`
    is_public = peewee.BooleanField(default=False)  # show first name and picture to customers
    # Issuer and subject identify an SSO user.
    sso_issuer = no_names(peewee.CharField(255, null=True))
    sso_subject = no_names(peewee.CharField(255, null=True))
    # A customer's `EndedAccess`.
    link_access_ended_at = peewee.BigIntegerField(null=True)
    link_access_kept = no_names(peewee.CharField(32, null=True))
    forgotten_at = peewee.BigIntegerField(null=True)


class ScopedTokenTable(Table):
    """A token with scopes. Its secret is a signature, and is not stored."""

    id = peewee.BigAutoField()
    key = no_names(peewee.CharField(32, unique=True))  # the public id; SQLite reuses row ids
    owner = peewee.ForeignKeyField(UserTable, on_delete="CASCADE")
    password_version = peewee.BigIntegerField()  # the token ends when its owner's differs
    name = no_names(peewee.CharField(64))
    scopes = no_names(peewee.CharField(255))  # separated by spaces
    created_at = peewee.BigIntegerField()
    expires_at = peewee.BigIntegerField(null=True)
    used_at = peewee.BigIntegerField(null=True)


class LoginTable(Table):
    """The newest login of a user who is limited to one session."""

    id = peewee.BigAutoField()
    user = peewee.CharField(64, unique=True)
    login_epoch = peewee.BigIntegerField()
    session = no_names(peewee.CharField(128))
    node = peewee.BigIntegerField()
    incarnation = peewee.BigIntegerField()


class AuditTable(Table):
    """An audit log entry: a completed or attempted action on an account."""

    id = peewee.BigAutoField()
    at = peewee.BigIntegerField(index=True)
    node = no_names(peewee.CharField(64))  # "" for a CLI command
    action = no_names(peewee.CharField(32))
    actor = peewee.CharField(64, index=True)
    subject = peewee.CharField(64, null=True, index=True)
    address = peewee.CharField(64, null=True)  # the client's IP address
    detail = free_text(peewee.CharField(255, null=True), may_be_name=True)
    old_values = free_text(peewee.TextField(null=True))  # changed settings, as JSON keyed by path
    new_values = free_text(peewee.TextField(null=True))
    token = no_names(peewee.CharField(64, null=True))  # the name of the actor's scoped token


class ErasureTable(Table):
    """An erased person. Only a hash of the name is stored, to prevent reuse of the name."""

    id = peewee.BigAutoField()
    name_hash = no_names(peewee.CharField(64, unique=True))
    erased_at = peewee.BigIntegerField(index=True)


class SignOutTable(Table):
    """A browser session that was signed out, but whose tokens may not have expired yet."""

    id = peewee.BigAutoField()
    # The session id, which all its tokens contain.
    sign_in = no_names(peewee.CharField(64, unique=True))
    at = peewee.BigIntegerField(index=True)
