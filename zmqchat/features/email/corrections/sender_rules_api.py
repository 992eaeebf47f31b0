"""REST API for sender rules, and for marking a conversation as spam."""

import datetime
from typing import Annotated, override

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.accounts.accounts import MailAccounts
from zmqchat.features.email.answers.own_addresses import get_own_addresses
from zmqchat.features.email.corrections import spam
from zmqchat.features.email.intake import sender_rules
from zmqchat.features.email.intake.sender_rules import SenderAction, SenderRule
from zmqchat.protocol.cases import Case, ClosingReason, Entry, Status
from zmqchat.protocol.client_events import Number
from zmqchat.protocol.customer_profile import MAX_EMAIL_CHARS
from zmqchat.protocol.scopes import Scope
from zmqchat.store.cases.case_events import Close, Reopen
from zmqchat.store.cases.case_state import Author
from zmqchat.store.cases.repeats import AlreadyApplied
from zmqchat.store.messages import conversations
from zmqchat.web.api.desk import RepeatableRequest
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation


class SenderRules(msgspec.Struct):
    """A mailbox's rules, oldest first, and how many it can have."""

    rules: list[SenderRule]
    limit: int


class SenderRuleChange(msgspec.Struct):
    """The rule for an address or a domain. An `action` of null removes it."""

    sender: Annotated[str, msgspec.Meta(max_length=MAX_EMAIL_CHARS)]
    action: SenderAction | None


class SpamRequest(RepeatableRequest, rename="camel"):
    """The newest message and edit that the agent has seen, as for the action `done`."""

    seq: Number | None = None
    seen_time: Annotated[datetime.datetime, msgspec.Meta(tz=True)] | None = None


class SpamResult(msgspec.Struct):
    """The case, the entry for its change, and the rule that was added."""

    case: Case
    entry: Entry | None
    rule: SenderRule | None = None


class SenderRulesHandler(ApiHandler):
    """The sender rules of a mailbox."""

    @override
    @operation(
        "/api/mailboxes/{mailbox}/sender-rules",
        Right.ADMIN,
        "List a mailbox's sender rules",
        response=SenderRules,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def get(self, mailbox_id: str) -> None:
        self._check_exists(mailbox_id)
        rules = await self.services.store.read(sender_rules.list_all, mailbox_id)
        await self.respond_large(SenderRules(rules, sender_rules.MAX_RULES))

    @override
    @operation(
        "/api/mailboxes/{mailbox}/sender-rules",
        Right.ADMIN,
        "Add, change or remove a sender rule",
        request=SenderRuleChange,
        response=SenderRules,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self, mailbox_id: str) -> None:
        """A rule applies to the `From` address of later mail. The most specific one wins."""
        self._check_exists(mailbox_id)
        body = self.parse_body(SenderRuleChange)
        await self.services.store.write(sender_rules.save, mailbox_id, body.sender, body.action)
        await self.get(mailbox_id)

    def _check_exists(self, mailbox_id: str) -> None:
        if self.services.component(MailAccounts).find(mailbox_id) is None:
            raise Refused(ErrorCode.NOT_FOUND, "no such mailbox")


class SpamHandler(ApiHandler):
    """Marks a conversation as spam."""

    @override
    @operation(
        "/api/conversations/{user}/spam",
        Right.AGENT,
        "Close a conversation as spam",
        request=SpamRequest,
        response=SpamResult,
        accounts_only=True,
    )
    async def post(self, user: str) -> None:
        """`seq` and `seenTime` work as for `done`, so it can fail with `unread`.

        A rule sets the sender's further e-mail aside. None is added for a form, for mail that came
        via another sender, for your own domains, or in place of a rule that a person chose.
        `clientId` and `version` work as for `done`.
        """
        name, body = await self.checked_conversation(user), self.parse_body(SpamRequest)
        services = self.services
        by = Author(self.caller.user, self.caller.display_name)
        seen_ms = round(body.seen_time.timestamp() * 1000) if body.seen_time else None
        close = Close(by, seq=body.seq or 0, seen_at=seen_ms, reason=ClosingReason.SPAM)
        close = body.make_repeatable(close)
        try:
            case, entry = await services.chat.cases.act(self.caller, name, close)
        except AlreadyApplied as repeat:
            self.respond(SpamResult(repeat.case, repeat.entry))
            return
        own = get_own_addresses(services, services.config.mail.sender or "")
        self.respond(SpamResult(case, entry, await services.store.write(spam.add_rule, name, own)))


class NotSpamHandler(ApiHandler):
    """Undoes `SpamHandler`."""

    @override
    @operation(
        "/api/conversations/{user}/not-spam",
        Right.AGENT,
        "Reopen a conversation, and remove its sender's spam rule",
        query={"clientId": str, "version": Number},
        response=SpamResult,
        accounts_only=True,
    )
    async def post(self, user: str) -> None:
        """`entry` is null if it was open already. The parameters work as for `reopen`."""
        name = await self.checked_conversation(user)
        chat, store = self.services.chat, self.services.store
        if not (states := await store.read(conversations.get_states, [name])):
            raise Refused(ErrorCode.NOT_FOUND, f"there is no conversation with {name!r}")
        case, entry = states[0].case, None
        if case.status is Status.DONE:
            request = RepeatableRequest(
                client_id=self.get_query_argument("clientId", None),
                version=self.int_argument("version"),
            )
            by = Author(self.caller.user, self.caller.display_name)
            reopen = request.make_repeatable(Reopen(by))
            try:
                case, entry = await chat.cases.act(self.caller, name, reopen)
            except AlreadyApplied as repeat:
                self.respond(SpamResult(repeat.case, repeat.entry))
                return
        await store.write(spam.delete_rule, name)
        self.respond(SpamResult(await chat.queue.with_deadline(name, case), entry))
