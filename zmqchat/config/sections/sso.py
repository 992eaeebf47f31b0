"""The ``sso`` section of nodes.yaml; see `schema`."""

from collections.abc import Iterator
from typing import Annotated

import msgspec

from zmqchat.config.formats import FILE, ISSUER, TEXT, TITLE
from zmqchat.config.key_specs import EDITABLE


class SsoConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Single sign-on for the team with OpenID Connect; see docs/owners/sso.md."""

    enabled: Annotated[bool, EDITABLE, "Offer single sign-on on the sign-in page."] = False
    name: Annotated[str | None, TITLE, EDITABLE, "Provider name on the sign-in button."] = None
    issuer: Annotated[
        str | None, ISSUER, EDITABLE, "Issuer URL, exactly as in the provider's tokens."
    ] = None
    client_id: Annotated[str | None, TEXT, EDITABLE, "Client ID from the provider."] = None
    secret_file: Annotated[
        str | None, FILE, "File containing the client secret. The path is relative to nodes.yaml."
    ] = None
    scopes: Annotated[str, TEXT, EDITABLE, "Scopes to request, separated by spaces."] = (
        "openid profile email offline_access"
    )
    create_accounts: Annotated[
        bool, EDITABLE, "Create accounts at the first sign-in, for members of a listed group."
    ] = False
    groups_claim: Annotated[
        str, TEXT, EDITABLE, "Claim that lists a user's groups. Use dots for a nested claim."
    ] = "groups"
    admin_groups: Annotated[
        list[Annotated[str, TEXT]],
        EDITABLE,
        "Groups whose members are admins. If empty, the role is assigned in zmqchat.",
    ] = []
    auditor_groups: Annotated[
        list[Annotated[str, TEXT]],
        EDITABLE,
        "Groups whose members are auditors. If empty, the role is assigned in zmqchat.",
    ] = []
    agent_groups: Annotated[
        list[Annotated[str, TEXT]],
        EDITABLE,
        "Other groups whose members may sign in. If empty, linked accounts need no group.",
    ] = []
    passwords: Annotated[
        bool, EDITABLE, "Let team members without a linked account use passwords and passkeys."
    ] = True
    internal: Annotated[
        bool, "Allow http://, and a provider on this machine or in a private network."
    ] = False

    @property
    def active_issuer(self) -> str | None:
        return self.issuer if self.enabled and self.client_id else None

    @property
    def allows_passwords(self) -> bool:
        return self.passwords or self.active_issuer is None

    @property
    def uses_groups(self) -> bool:
        return bool(self.admin_groups or self.auditor_groups or self.agent_groups)

    def role_for(
        self, groups: frozenset[str], current_role: str, joined: frozenset[str] = frozenset()
    ) -> str | None:
        """Return ``admin``, ``auditor`` or ``agent``, or None if the groups grant no access.

        Users outside the admin and auditor groups keep their current role. If groups are configured
        for that role, however, an admin becomes an agent. An auditor, who cannot write, becomes
        one only by having just ``joined`` an agent group: leaving a group never adds rights.
        """
        groups_by_role = {"admin": self.admin_groups, "auditor": self.auditor_groups}
        for role, role_groups in groups_by_role.items():
            if groups.intersection(role_groups):
                return role
        if self.agent_groups and groups.isdisjoint(self.agent_groups):
            return None
        if not groups_by_role.get(current_role):
            return current_role
        if current_role == "auditor" and joined.isdisjoint(self.agent_groups):
            return None
        return "agent"

    def warnings(self) -> Iterator[str]:
        """Yield a message for each valid setting that is probably a mistake."""
        if self.active_issuer and not self.agent_groups:
            yield (
                "sso.agent_groups is empty: every user that the provider accepts keeps a linked"
                " account. Most providers accept the whole company; list the agents' groups"
            )

    def violations(self) -> Iterator[tuple[str, str, str]]:
        """Yield the key, reason code and message for each invalid combination of values."""
        if self.enabled and not (self.issuer and self.client_id):
            yield "enabled", "sso_incomplete", "requires issuer and client_id"
        if self.issuer and self.issuer.startswith("http:") and not self.internal:
            yield "issuer", "https_required", "must use https:// unless internal is true"
