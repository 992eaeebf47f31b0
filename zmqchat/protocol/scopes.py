"""Scopes, which limit a token to some REST operations. No scope includes another."""

import enum


class Scope(enum.StrEnum):
    """A group of operations. The values are public and stored."""

    REPORTS = "reports"
    READ = "read"
    DRAFT = "draft"
    ORGANISE = "organise"
    SEND = "send"
    ERASE = "erase"
    ADMIN = "admin"


ANY_SCOPE = tuple(Scope)
# A bot has an admin's rights in the operations of these scopes. A person's role still applies.
ADMIN_SCOPES = frozenset({Scope.REPORTS, Scope.ERASE, Scope.ADMIN})

PERSONAL_TOKEN_DAYS = 90  # the default lifetime; a bot's token has none
MAX_TOKEN_DAYS = 3650
