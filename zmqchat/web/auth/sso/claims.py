"""Reads a user's details and groups from the provider's claims."""

from zmqchat.protocol.customer_profile import is_email
from zmqchat.store.accounts.sso_accounts import ProviderUser
from zmqchat.web.auth.sso.tokens import Claims

_PROFILE_CLAIMS = ("preferred_username", "name", "email")


def read_user(issuer: str, subject: str, claims: Claims, groups_claim: str) -> ProviderUser:
    """Return the user. A missing groups claim means "no groups", as at Keycloak and Entra ID."""
    username, name, email = (str(claims.get(key) or "") for key in _PROFILE_CLAIMS)
    if not is_email(email) or str(claims.get("email_verified")).lower() in ("false", "0"):
        email = ""
    groups, problem = find_groups(claims, groups_claim), ""
    if groups is None and _has_overage(claims, groups_claim):
        problem = f"the provider omits the claim {groups_claim!r}: the user has too many groups"
    return ProviderUser(issuer, subject, username, name, email, groups or frozenset(), problem)


def describes_user(id_token: Claims) -> bool:
    """Whether an ID token has more than the required claims, so that it would list groups too."""
    return any(id_token.get(key) for key in _PROFILE_CLAIMS)


def _has_overage(claims: Claims, path: str) -> bool:
    """Whether the groups must be fetched elsewhere. Entra ID can also emit groups as ``roles``."""
    distributed = claims.get("_claim_names")
    names = {"groups", path, path.partition(".")[0]}
    is_distributed = isinstance(distributed, dict) and not names.isdisjoint(distributed)
    return is_distributed or str(claims.get("hasgroups")).lower() == "true"


def find_groups(claims: Claims, path: str) -> frozenset[str] | None:
    """Return the values of a claim, which may be nested, or None if it is missing.

    >>> find_groups({"realm": {"roles": ["a"]}}, "realm.roles"), find_groups({"x.y": "b"}, "x.y")
    (frozenset({'a'}), frozenset({'b'}))
    """
    if (value := claims.get(path)) is not None:
        return frozenset(map(str, value if isinstance(value, list) else [value]))
    parent, _, rest = path.partition(".")
    return find_groups(claims[parent], rest) if isinstance(claims.get(parent), dict) else None
