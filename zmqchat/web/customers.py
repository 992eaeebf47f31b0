"""REST API for customer details."""

from __future__ import annotations

from typing import Any

import msgspec

from zmqchat.chat.permissions import check_is_agent, check_may_read
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.customer_profile import (
    Details,
    ToldFacts,
    Visit,
    check_email,
    check_facts,
    check_visit,
)
from zmqchat.store import accounts, customer_profile
from zmqchat.web.auth.rights import Right
from zmqchat.web.handler import ApiHandler, checked_user
from zmqchat.web.operations import Only, operation


class Told(msgspec.Struct):
    """New details of a customer; None changes nothing."""

    email: str | None = None  # entered by the customer, "" to remove it
    visit: Visit | None = None
    said: ToldFacts | None = None
    token: str | None = None  # of the site, with facts that it proves


class Known(Details, frozen=True, omit_defaults=True, kw_only=True):
    """The details that agents see."""

    blocked: bool


class Reach(msgspec.Struct, omit_defaults=True):
    """The address to write to, and the facts that were left out."""

    email: str  # "" if there is none
    ignored: list[str] = []  # the reason for each one, of `said` and `token`


class CustomerHandler(ApiHandler):
    """Customer details: the customer's page sends them, and agents read them."""

    @operation(
        "/api/customers/{user}",
        Right.SIGNED_IN,
        "Get a customer's details",
        only=Only.AGENT,
        response=Known,
    )
    async def get(self, user: str) -> None:
        """Unknown details are omitted."""
        check_is_agent(self.known)
        name, store = checked_user(user), self.services.store
        account = await store.read(accounts.find, name)
        told = msgspec.structs.asdict(await store.read(customer_profile.find, name))
        self.answer(Known(blocked=account is not None and account.disabled, **told))

    @operation(
        "/api/customers/{user}",
        Right.SIGNED_IN,
        "Update a customer's details",
        only=Only.OWNER_OR_AGENT,
        request=Told,
        response=Reach,
    )
    async def post(self, user: str) -> None:
        """Send any of the fields; the response has the customer's current e-mail address.

        `email` is the address that the customer leaves; `""` removes it. `visit` has the `title`
        and `address` (without the query) of the page, `site`, `language`, `browser`, `system` and
        `timeZone`; it is refused if `support.visits` is false. `said` is `{email, fields}` from a
        page, and a site's `token` [proves the same](embed.md).

        Only invalid values are dropped. `ignored` lists the reason for each, such as `"fields:
        Plan: expected at most 200 characters, got '201'"`.
        """
        name = checked_user(user)
        check_may_read(name, self.known)
        parts, ignored = self._parts(name, self.body(Told))
        services = self.services
        services.limiter.requests.check_renewal(name)
        known, is_new = await services.store.write(customer_profile.keep, name, parts)
        if is_new:
            account = await services.store.read(accounts.find, name)
            services.chat.typing.tell_agents(name, account.display_name if account else name)
        self.answer(Reach(known.any_email, ignored))

    def _parts(self, name: str, told: Told) -> tuple[dict[str, Any], list[str]]:
        """Return the valid details, and why facts are left out; raise `Refused`."""
        parts: dict[str, Any] = {}
        ignored: list[str] = []
        if told.email is not None:
            parts["email"] = check_email(told.email)
        if told.visit is not None:
            if not self.services.config.support.visits:
                raise Refused(
                    ErrorCode.FORBIDDEN, "visits are not accepted, since support.visits is false"
                )
            parts["visit"] = check_visit(told.visit)
        if told.said is not None:
            parts["said"], ignored = check_facts(told.said)
        sign_ins = self.services.access.sign_ins
        if told.token is not None and sign_ins is not None:
            vouched = sign_ins.facts_of(told.token, name)
            if vouched is not None:
                parts["proven"], problems = check_facts(vouched)
                ignored += [f"token: {problem}" for problem in problems]
        return parts, ignored
