"""REST API for customer details."""

from collections.abc import Awaitable, Callable
from typing import Annotated, Any, Literal, NamedTuple, override

import msgspec

from zmqchat.chat.sessions.permissions import Identity, check_is_agent, check_read_scope
from zmqchat.config import Config
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.customer_profile import (
    CustomerAddress,
    Details,
    Edits,
    RawAttributes,
    Visit,
    check_attributes,
    check_email,
    check_visit,
    email_for_customer,
    list_addresses,
)
from zmqchat.protocol.customer_record import FieldChanges, RecordOverview, check_field_changes
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import (
    VISITOR_PREFIX,
    check_name,
    get_customer_channel,
    get_customer_site,
    name_key,
    parse_name,
)
from zmqchat.protocol.scopes import Scope
from zmqchat.protocol.tokens import SiteClaims
from zmqchat.store.accounts import accounts, nonces
from zmqchat.store.accounts.read_log import ReadKind
from zmqchat.store.cases import cases, closing, visitor_sign_in
from zmqchat.store.channels import addresses as channel_addresses
from zmqchat.store.channels import contacts
from zmqchat.store.db import audit_log
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import reading_once
from zmqchat.store.db.read_order import Urgency
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.jobs import restore_hold
from zmqchat.store.messages import customer_edits, customer_profile
from zmqchat.store.messages.customer_edits import CustomerEdit
from zmqchat.store.outbound import answer_mails
from zmqchat.store.writer import late_fields
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.conversation import ConversationHandler
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.inapplicable import require_for
from zmqchat.web.rest.operations import Only, operation
from zmqchat.web.rest.services import Services


class RecordHooks(NamedTuple):
    """The component through which a feature adds the customer's record to the details."""

    read: Callable[[Database, str, Viewer, Config], tuple[dict[str, str], RecordOverview]]
    set_fields: Callable[[Services, str, Viewer, FieldChanges], Awaitable[dict[str, str]]]


class PersonHook(NamedTuple):
    """The component through which a feature adds the linked conversations to the details."""

    read: Callable[[Database, str, Viewer], object | None]


class ProfileUpdate(msgspec.Struct):
    """Changes to a customer's details; fields that are None are left unchanged."""

    email: str | None = None  # entered by the customer or an agent, "" to remove it
    display_name: str | None = msgspec.field(default=None, name="displayName")  # only in an edit
    edit: bool = False  # `email` and `displayName` are an agent's edit
    if_email: str | None = msgspec.field(default=None, name="ifEmail")
    if_display_name: str | None = msgspec.field(default=None, name="ifDisplayName")
    visit: Visit | None = None
    # Supplied by the page.
    unverified: RawAttributes | None = msgspec.field(default=None, name="said")
    token: str | None = None  # a site token that carries verified details
    prove: bool = False  # asks for `addressProof`
    client_id: str | None = msgspec.field(default=None, name="clientId")  # only with `prove`
    fields: Annotated[Any, msgspec.Meta(extra_json_schema={"type": ["object", "null"]})] = None

    def check_scopes(self, caller: Identity) -> None:
        """These fields decide where e-mails and their links lead, or return a stored value."""
        values = {
            "email": self.email,
            "said": self.unverified,
            "token": self.token,
            "visit": self.visit,
            "ifEmail": self.if_email,
            "ifDisplayName": self.if_display_name,
        }
        check_read_scope(caller, {field: value is not None for field, value in values.items()})


class ProfileResponse(Details, frozen=True, omit_defaults=True, kw_only=True):
    """The details that agents see."""

    blocked: bool
    addresses: tuple[CustomerAddress, ...] = ()  # e-mails go to the first
    site_name: str = msgspec.field(default="", name="siteName")
    subject: str = ""
    contact: str = ""
    via: str = ""
    fields: dict[str, str] = msgspec.field(default_factory=dict)
    record: RecordOverview | None = None


class ProfileUpdateResult(msgspec.Struct, omit_defaults=True):
    """The customer's contact address, and the values that were ignored."""

    email: str  # "" if there is none
    ignored: list[str] = []  # one reason for each detail that was ignored
    unsubscribed: bool = False  # for customers, only if this conversation was e-mailed there
    # For a customer who has entered a new address; see `/api/identity`.
    address_proof: str = msgspec.field(default="", name="addressProof")
    fields: dict[str, str] | None = None  # all stored ones, if the request has set any
    deferred: bool = False  # nothing was stored; repeat the request after her first message


class ContactStatus(msgspec.Struct, rename="camel", omit_defaults=True):
    """Whether a customer is owed an answer, and whether it can be e-mailed."""

    needs_answer: bool
    mail_works: bool
    email: str  # "" if there is none
    unsubscribed: bool
    bounced: bool = False
    mailed_seq: int = 0
    done: bool = False
    mail_off: bool = False


class SignedInReport(msgspec.Struct, forbid_unknown_fields=True):
    """An empty object: the visitor's new account is not named."""


async def _is_unsubscribed(
    services: Services, name: str, email: str, edits: Edits, is_agent: bool = False
) -> bool:
    if not email or not await services.outbound.mailer.is_unsubscribed(email):
        return False
    # A visitor could otherwise find out about any address by typing it.
    recipient = answer_mails.hash_recipient(services.store.name_hash, name, email)
    return is_agent or await services.store.read(
        answer_mails.was_sent, name, recipient, edits.links_revoked_at
    )


class ContactStatusHandler(ApiHandler):
    """The facts from which the chat says how an answer will arrive."""

    @override
    @operation(
        "/api/customers/{user}/contact",
        Right.SIGNED_IN,
        "Get how an answer can reach a customer who leaves",
        only=Only.OWNER_OR_AGENT,
        response=ContactStatus,
        for_sites=True,
    )
    async def get(self, user: str) -> None:
        """The response is the customer's view, also for an agent.

        `needsAnswer` is false after an answer, after closing, and for a thank-you. `mailWorks` is
        true if a mail server is set up, sending is not paused, and the last attempt did not fail.
        `email` is where e-mails go; it is `""` for an address that only an agent has entered.

        `bounced` is present if the last e-mail found no such address. `mailedSeq` is the last
        unread answer that was e-mailed from a mailbox; it does not say whether anyone replied.
        `done` is present while the conversation is closed, unless it continues by e-mail.
        `mailOff` is present if e-mail is not set up, but not while it is paused, failing or held.
        """
        name, store = await self.checked_conversation(user), self.services.store
        details, edits = await store.read(customer_profile.find_with_edits, name)
        email = email_for_customer(details, edits)
        if email.lower() != details.preferred_email.lower():
            email = ""
        recipient = answer_mails.hash_recipient(store.name_hash, name, details.preferred_email)
        has_bounced = await store.read(
            answer_mails.has_bounced, name, recipient, edits.links_revoked_at
        )
        sent = await store.read(self.services.outbound.channels.read_sent, name)
        mailed = (seq for one in sent if not one.is_reply for seq in one.seqs)
        self.respond(
            ContactStatus(
                await store.read(cases.needs_answer, name),
                await store.read(self._mail_works),
                email,
                await _is_unsubscribed(self.services, name, email, edits),
                bounced=bool(email) and has_bounced,
                mailed_seq=0 if has_bounced else max(mailed, default=0),
                done=await store.read(closing.is_done_for_customer, name),
                mail_off=not self.services.outbound.is_mail_set_up,
            )
        )

    def _mail_works(self, database: Database) -> bool:
        outbound = self.services.outbound
        return outbound.can_send_mail and not (
            outbound.mailer.paused
            or restore_hold.is_held(database)
            or outbound.mailer.gateway.is_failing(database)
        )


class VisitorSignedInHandler(ApiHandler):
    """The last request that a chat makes as a visitor."""

    @override
    @operation(
        "/api/conversations/{user}/signed-in",
        Right.SIGNED_IN,
        "Report that a visitor has signed in and no longer sees this conversation",
        only=Only.OWNER,
        request=SignedInReport,
        response=None,
        accounts_only=True,
        for_sites=True,
    )
    async def post(self, user: str) -> None:
        """Send `{}` with the visitor's token, before you discard it. Other customers get 403.

        Agents see a `note` with the reason `signed_in`. No accounts are linked, no wait starts or
        ends, and the token stays valid. Nothing is added if there is no conversation, or if the
        visitor has not written since the last report.
        """
        name = await self.checked_conversation(user)
        if self.caller.user != name or not name.startswith(VISITOR_PREFIX):
            raise Refused(ErrorCode.FORBIDDEN, "only this conversation's visitor can do this")
        self.parse_body(SignedInReport)
        self.services.limiter.requests.check_customer_update(name)
        if update := await self.services.store.write(visitor_sign_in.record, name):
            self.services.chat.cases.publish(name, *update)
        self.respond(None)


class CustomerHandler(ConversationHandler[tuple[ProfileResponse, object | None]]):
    """Customer details: the customer's page sends them, and agents read and edit them."""

    returned_type = ProfileResponse

    @override
    @operation(
        "/api/customers/{user}",
        Right.SIGNED_IN,
        "Get a customer's details",
        only=Only.AGENT,
        query={"record": Literal[0, 1], "person": Literal[0, 1]},
        response=ProfileResponse,
        extra={"person": dict[str, Any] | None},
        scope=Scope.READ,
        urgency=Urgency.LIST,
    )
    async def get(self, user: str) -> None:
        """Unknown details are omitted.

        `addresses` lists each e-mail address once; e-mails go to the first. An address is
        `verified` if the site's token has it with `email_verified: true`, or if the customer has
        opened the link of an e-mail in the browser that entered it. `siteName` is
        the name of the customer's site, if there are several sites.

        An e-mail conversation has one address, with the `source` `channel`. It is `verified` once a
        mail from it has passed the sender check. That address is its `contact`. A thread also has a
        `subject`, and `via` if another sender, such as a form, has only named the address.

        `fields` are those of your back end. `record=1` adds the rest of the
        [customer's record](../agents/customers.md#keep-a-note-about-a-customer): the team's `note`,
        and in `others` the records of conversations and accounts that have proved the same address.
        It is `unverified` beside e-mail that has not passed the sender check.

        With `person=1`, `person` is the response of `/api/conversations/{user}/person`. If it is
        null, ask there.
        """
        check_is_agent(self.caller)
        profile, person = await self.read_conversation(user)
        with_record = self._records is not None and bool(self.int_argument("record"))
        await self.log_read(ReadKind.OPENED, user)
        shown = profile if with_record else msgspec.structs.replace(profile, record=None)
        self.respond(shown, person=person)

    @override
    @reading_once()
    def read_data(
        self, database: Database, name: str, viewer: Viewer
    ) -> tuple[ProfileResponse, object | None]:
        profile = self._read_profile(database, name, viewer)
        has_accounts = self.services.access.sign_ins is not None
        hook = self.services.components.get(PersonHook) if has_accounts else None
        is_asked = self.int_argument("person")
        return profile, hook.read(database, name, viewer) if hook and is_asked else None

    def _read_profile(self, database: Database, name: str, viewer: Viewer) -> ProfileResponse:
        config, records = self.services.config, self._records
        account = accounts.find(database, name)
        details, edits = customer_profile.find_with_edits(database, name)
        heading = contacts.read_heading(database, name)
        site = config.find_site(get_customer_site(name) or details.visit.site)
        fields, record = records.read(database, name, viewer, config) if records else ({}, None)
        return ProfileResponse(
            blocked=account is not None and account.disabled,
            addresses=tuple(self._list_addresses(database, name, details, edits)),
            site_name=(site.look.name or site.name) if site and len(config.auth.sites) > 1 else "",
            subject=heading.subject,
            contact=heading.contact,
            via=heading.via,
            fields=fields,
            record=record,
            **msgspec.structs.asdict(details),
        )

    @property
    def _records(self) -> RecordHooks | None:
        """None without accounts, since any client could then claim to be an agent."""
        has_accounts = self.services.access.sign_ins is not None
        return self.services.components.get(RecordHooks) if has_accounts else None

    def _list_addresses(
        self, database: Database, name: str, details: Details, edits: Edits
    ) -> list[CustomerAddress]:
        if get_customer_channel(name) != EMAIL_CHANNEL:
            return list_addresses(details, edits)
        own = channel_addresses.find_by_customer(database, name)
        if own is None or not own.address:
            return []
        return [CustomerAddress(own.address, "channel", own.is_verified)]

    @override
    @operation(
        "/api/customers/{user}",
        Right.SIGNED_IN,
        "Update a customer's details",
        only=Only.OWNER_OR_AGENT,
        request=ProfileUpdate,
        response=ProfileUpdateResult,
        for_sites=True,
        scope=Scope.SEND,
    )
    async def post(self, user: str) -> None:
        """Send any of the fields; the response has the customer's current e-mail address.

        `email` is the address that the customer entered; `""` removes it. `visit` has the `title`
        and `address` (without the query) of the page, `site`, `language`, `chatLanguage`,
        `browser`, `system` and `timeZone`. If `support.visits` is false, `visit` is refused. `said`
        holds unverified `{email, fields}` from a page. A site's `token` carries the same details,
        [verified](../developers/embed.md).

        Invalid values in `said` and `token` are dropped. `ignored` lists the reason for each, such
        as `"fields: Plan: expected at most 200 characters, got '201'"`.

        `fields`, from an agent or a bot, are merged by name into the customer's record, which no
        page can change. `null` or `""` deletes one, and an invalid one fails the request. The
        response then has all stored `fields`.

        With `edit: true`, an agent's `email` and `displayName` are [edits](../agents/customers.md),
        and the response to the customer never has that address. Without it, `email` counts as the
        customer's own, and `displayName` is refused.

        `ifEmail` and `ifDisplayName` hold the values that an edit replaces. If the stored value is
        neither that nor the new one, the error is `setting_conflict`, and `data.current` has it.

        With `prove: true`, a customer who changes `email` gets an `addressProof`. So does a repeat
        with the same `clientId`, which must be random, for at least a day. The address of an
        e-mail conversation cannot be changed.

        Changing or removing the address that e-mails go to ends their links, and all identities
        that came from them except the caller's.

        An erased site user who has not written since gets `deferred: true`, and nothing is stored.
        Repeat the request after her first message.

        A token without the scope `read` can set only `fields` and `displayName`. Its response has
        an empty `email`, and only the `fields` that it has sent.
        """
        name = await self.checked_conversation(user)
        update, services = self.parse_body(ProfileUpdate), self.services
        update.check_scopes(self.caller)
        require_for(
            update.edit,
            "with `edit`",
            displayName=update.display_name,
            ifEmail=update.if_email,
            ifDisplayName=update.if_display_name,
        )
        claims = self._read_token(name, update.token)
        changes, ignored = self._validate(update, claims)
        if "email" in changes and get_customer_channel(name) == EMAIL_CHANNEL:
            await self._check_same_address(name, changes.pop("email"))
        edit = self._parse_edit(update, changes.pop("email", None) if update.edit else None)
        fields = await self._set_fields(name, update.fields)
        if fields is None and update.fields is not None:
            ignored.append("fields: only a signed-in agent or a bot can set them")
        if edit is None and fields is None:  # a customer must not use up the team's requests
            services.limiter.requests.check_customer_update(name)
        if self.caller.is_returning:
            email = email_for_customer(Details(**changes), Edits())
            self.respond(ProfileUpdateResult(email, ignored, deferred=True))
            return
        before = await services.store.read(customer_profile.find, name)
        proof = ""
        if update.prove:  # before saving: a repeat that finds the address must also find its id
            proof = await self._make_proof(name, before, changes.get("email", ""), update.client_id)
        await self._take_name(name, claims)
        details, edits = await self._save(name, before, changes, edit)
        if fields is not None or details.proven.fields != before.proven.fields:
            await self._route_late(name)
        if not self.caller.has_scope(Scope.READ):
            sent = fields and {key: fields[key] for key in fields.keys() & update.fields}
            self.respond(ProfileUpdateResult("", ignored, fields=sent))
            return
        email = details.preferred_email if self._is_agent else email_for_customer(details, edits)
        is_unsubscribed = await _is_unsubscribed(services, name, email, edits, self._is_agent)
        self.respond(ProfileUpdateResult(email, ignored, is_unsubscribed, proof, fields))

    async def _set_fields(self, name: str, raw: object) -> dict[str, str] | None:
        if raw is None or self._records is None or not self._is_agent:
            return None
        changes = check_field_changes(raw)
        return await self._records.set_fields(self.services, name, self.viewer, changes)

    async def _route_late(self, name: str) -> None:
        store = self.services.store
        router = store.rules.router
        if router is None or not router.has_fields:
            return
        if update := await store.write(late_fields.route, router, name):
            self.services.chat.cases.publish(name, *update)

    async def _check_same_address(self, name: str, email: str) -> None:
        own = await self.services.store.read(channel_addresses.find_by_customer, name)
        if own is None or email.lower() != own.address:
            text = "the address of an e-mail conversation cannot be changed"
            raise Refused(ErrorCode.FORBIDDEN, text)

    async def _save(
        self, name: str, before: Details, changes: dict[str, Any], edit: CustomerEdit | None
    ) -> tuple[Details, Edits]:
        """Store the changes, and pass them on to the audit log, the mailer and the desks."""
        store = self.services.store
        is_edited = edit is not None and await store.write(customer_edits.apply, name, edit)
        details, edits, has_changed = await store.write(
            customer_profile.update, name, changes, self.caller.link
        )
        if customer_profile.changes_address(before, details):
            self.services.chat.notify_account_changed()  # closes the sockets from its links
        old_email, new_email = before.preferred_email, details.preferred_email
        if new_email != old_email:
            if self._is_agent and (edit is None or edit.email is None):
                entry = AuditEntry(
                    customer_edits.AUDIT_ACTION, self.caller.user, name, detail="email"
                )
                await store.write(audit_log.record, entry)
            await self.services.outbound.mailer.on_address_changed(name, old_email, new_email)
        changed = [name] if is_edited or has_changed else []
        if edit and edit.display_name and get_customer_channel(name) == EMAIL_CHANNEL:
            changed += await store.write(contacts.share_name, name)
        names = await store.read(accounts.display_names, changed) if changed else {}
        for one in changed:
            self.services.chat.hints.publish_customer(one, names.get(one, one))
        return details, edits

    async def _make_proof(
        self, name: str, before: Details, email: str, client_id: str | None
    ) -> str:
        """Return the proof for a new address that the customer has entered, or ""."""
        sign_ins = self.services.access.sign_ins
        if self._is_agent or sign_ins is None or email == "":
            return ""
        has_entered = email.lower() != before.email.lower()
        if client_id is not None:
            check_name(client_id, "clientId")
            nonce = f"address {name}\n{client_id}\n{email}"
            if has_entered:
                await self.services.store.write(nonces.remember_request, nonce)
            else:
                has_entered = await self.services.store.read(nonces.is_used, nonce)
        return sign_ins.make_address_proof(name, email) if has_entered else ""

    def _parse_edit(self, update: ProfileUpdate, email: str | None) -> CustomerEdit | None:
        if not update.edit:
            return None
        check_is_agent(self.caller)
        display_name = update.display_name
        if display_name is not None:
            display_name = parse_name(display_name, "displayName")
            if name_key(display_name) == name_key(self.caller.desk):
                raise Refused(ErrorCode.NAME_OF_THE_DESK)
        return CustomerEdit(
            self.caller.user,
            self.viewer,
            display_name,
            email,
            seen_name=update.if_display_name,
            seen_email=update.if_email,
        )

    def _read_token(self, name: str, token: str | None) -> SiteClaims | None:
        sign_ins = self.services.access.sign_ins
        return None if token is None or sign_ins is None else sign_ins.verified_details(token, name)

    async def _take_name(self, name: str, claims: SiteClaims | None) -> None:
        if claims is None or not claims.display_name:
            return
        store = self.services.store
        if new_name := await store.write(customer_edits.take_token_name, name, claims.display_name):
            self.services.chat.hints.publish_customer(name, new_name)

    def _validate(
        self, update: ProfileUpdate, claims: SiteClaims | None
    ) -> tuple[dict[str, Any], list[str]]:
        """Return the valid details and the reasons for ignoring the rest. May raise `Refused`.

        Unverified details are stored under the key ``said``, and verified ones under ``proven``.
        """
        changes: dict[str, Any] = {}
        ignored: list[str] = []
        if update.email is not None:
            changes["email"] = check_email(update.email)
        if update.visit is not None:
            if not self.services.config.support.visits:
                raise Refused(
                    ErrorCode.FORBIDDEN, "visits are not accepted, since support.visits is false"
                )
            changes["visit"] = check_visit(update.visit)
        if update.unverified is not None:
            changes["said"], ignored = check_attributes(update.unverified)
        if claims is not None:
            proven, problems = check_attributes(claims)
            is_verified = bool(proven.email) and claims.email_verified is True
            changes["proven"] = msgspec.structs.replace(proven, is_email_verified=is_verified)
            ignored += [f"token: {problem}" for problem in problems]
        return changes, ignored
