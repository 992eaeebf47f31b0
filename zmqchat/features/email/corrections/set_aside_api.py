"""REST API for the mails that were set aside."""

from typing import Any, override

import msgspec

from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.features.email.accounts.accounts import MailAccounts
from zmqchat.features.email.answers.own_addresses import get_own_addresses
from zmqchat.features.email.intake import api, sender_rules, set_aside, set_aside_counter
from zmqchat.features.email.intake.intake import Intake
from zmqchat.features.email.intake.screening import AsideReason
from zmqchat.features.email.intake.sender_rules import SenderAction, SenderRule
from zmqchat.features.email.intake.set_aside import SetAsideMail, SetAsideText
from zmqchat.features.email.intake.set_aside_counter import SetAsideCounter, SetAsideCounts
from zmqchat.protocol.client_events import MAX_NUMBER, Number
from zmqchat.store.accounts.read_log import ReadKind
from zmqchat.store.models.incoming_mail import KEPT_DAYS
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.operations import ROW_ID, bounded_int, operation


class SetAsidePage(msgspec.Struct, rename="camel"):
    """Mails that opened no conversation, newest first. They are deleted after `days`."""

    mails: list[SetAsideMail]
    has_more: bool
    days: int
    next: int | None  # the `before` of the next page
    mark: int  # marks these mails and all older ones as seen


class SetAsideQuery(msgspec.Struct):
    """The parameters of `GET /api/set-aside`."""

    q: str = ""
    mailbox: str = ""
    before: Number | None = None


class SetAsideSeen(msgspec.Struct):
    """The `mark` of the page that the caller has seen."""

    mark: Number


class TakeMailRequest(msgspec.Struct):
    """With `always`, a rule lets the sender's further mail in."""

    always: bool = False


class TakenMail(msgspec.Struct):
    """The conversation that a mail is now in, and the rule that was added."""

    conversation: str
    rule: SenderRule | None


class _SetAsideHandler(api.StoredMailHandler):
    @property
    def visible(self) -> Any:
        return set_aside.visible_to(self.viewer, self.services.component(MailAccounts).list_all())

    async def read_entry(self, mail_id: str) -> SetAsideText:
        store = self.services.store
        return await store.read(set_aside.get, self.visible, self.caller.user, int(mail_id))

    async def read_counts(self) -> SetAsideCounts:
        store = self.services.store
        return await store.read(set_aside_counter.read_counts, self.visible, self.caller.user)


class SetAsideHandler(_SetAsideHandler):
    """The list of mails that opened no conversation."""

    auditors_may_post = True

    @override
    @operation(
        "/api/set-aside",
        Right.AGENT,
        "List or search the e-mails that were set aside",
        query={"mailbox": str, "before": bounded_int(MAX_NUMBER), "q": str},
        response=SetAsidePage,
        accounts_only=True,
    )
    async def get(self) -> None:
        """Returns at most 50, before the id `before`, from the mailboxes of your teams.

        `q` has at most 200 characters. All its words must be in the sender, subject or text. One
        request searches 2,000 mails, so a page can be short although `next` is set.
        """
        query = SetAsideQuery(
            q=self.get_query_argument("q", ""),
            mailbox=self.get_query_argument("mailbox", ""),
            before=self.int_argument("before"),
        )
        await self._list(query)

    @override
    @operation(
        "/api/set-aside",
        Right.AGENT,
        "Search the e-mails that were set aside, without the words in the URL",
        request=SetAsideQuery,
        response=SetAsidePage,
        accounts_only=True,
    )
    async def post(self) -> None:
        """The same as `GET`, whose URL a proxy may write to its log."""
        await self._list(self.parse_body(SetAsideQuery))

    async def _list(self, query: SetAsideQuery) -> None:
        words = query.q
        if len(words) > set_aside.MAX_QUERY_CHARS:
            raise InvalidField(
                "q", f"expected at most {set_aside.MAX_QUERY_CHARS} characters", reason="too_long"
            )
        mails, next_id, mark = await self.services.store.read(
            set_aside.list_page,
            self.visible,
            self.caller.user,
            mailbox=query.mailbox,
            before=query.before,
            words=words.split(),
        )
        if words:
            await self.log_read(ReadKind.SEARCHED, detail=words)
        retained = self.services.config.retention.conversations_days or KEPT_DAYS
        days = min(retained, KEPT_DAYS)
        self.respond(SetAsidePage(mails, next_id is not None, days, next_id, mark))


class SetAsideCountsHandler(_SetAsideHandler):
    """The length of the list."""

    @override
    @operation(
        "/api/set-aside/counts",
        Right.AGENT,
        "Count the e-mails that were set aside",
        response=SetAsideCounts,
        accounts_only=True,
    )
    async def get(self) -> None:
        """Mail with the reason `spam`, `rule` or `blocked` is not `new` when it arrives.

        It becomes `new` when its sender is unblocked or marked as not spam. `missed` counts this
        part of `new`.
        """
        self.respond(await self.read_counts())


class SetAsideSeenHandler(_SetAsideHandler):
    """The caller's mark in the list."""

    auditors_may_post = True

    @override
    @operation(
        "/api/set-aside/seen",
        Right.AGENT,
        "Mark set-aside e-mails as seen by the caller",
        request=SetAsideSeen,
        response=SetAsideCounts,
        accounts_only=True,
    )
    async def post(self) -> None:
        mark = self.parse_body(SetAsideSeen).mark
        await self.services.store.write(set_aside_counter.mark_seen, self.caller.user, mark)
        self.services.component(SetAsideCounter).announce()
        self.respond(await self.read_counts())


class SetAsideTextHandler(_SetAsideHandler):
    """One mail of the list."""

    @override
    @operation(
        "/api/set-aside/{mail}",
        Right.AGENT,
        "Get an e-mail that was set aside, with its complete text",
        response=SetAsideText,
        accounts_only=True,
        params={"mail": ROW_ID},
    )
    async def get(self, mail_id: str) -> None:
        entry = await self.read_entry(mail_id)
        await self.log_read(ReadKind.OPENED, entry.conversation, f"mail-{entry.id}")
        await self.respond_large(entry)


class SetAsideOriginalHandler(_SetAsideHandler):
    """The original of a mail that was set aside."""

    @override
    @operation(
        "/api/set-aside/{mail}/original",
        Right.AGENT,
        "Download an e-mail that was set aside",
        response=bytes,
        accounts_only=True,
        params={"mail": ROW_ID},
    )
    async def get(self, mail_id: str) -> None:
        await self.send_original(await self.read_mail(mail_id, self.visible), None)


class TakeMailHandler(_SetAsideHandler):
    """Moves a mail from the list into a conversation."""

    @override
    @operation(
        "/api/set-aside/{mail}/take",
        Right.AGENT,
        "Open an e-mail that was set aside as a conversation",
        request=TakeMailRequest,
        response=TakenMail,
        accounts_only=True,
        params={"mail": ROW_ID},
    )
    async def post(self, mail_id: str) -> None:
        """It is `forbidden` while its sender is blocked. The body is optional.

        `always` adds a rule only if the entry has `canAlways`, and the mailbox has room for it.
        """
        is_always = b"always" in self.request.body and self.parse_body(TakeMailRequest).always
        services, entry = self.services, await self.read_entry(mail_id)
        mail = await self.read_mail(mail_id, self.visible)
        mailbox = services.component(MailAccounts).find(mail.mailbox)
        if mailbox is None:
            raise Refused(ErrorCode.NOT_FOUND, "its mailbox was removed")
        try:
            conversation = await services.component(Intake).take(mailbox, mail)
        except OSError as error:
            raise Refused(ErrorCode.BUSY, str(error)) from None
        services.component(SetAsideCounter).announce()
        rule = None
        if is_always and entry.can_always and entry.sender and await self._may_add_rule(entry):
            chosen = self._choose_rule(entry, entry.sender.address)
            rule = await services.store.write(sender_rules.let_in, mailbox.id, *chosen)
        self.respond(TakenMail(conversation, rule))

    async def _may_add_rule(self, entry: SetAsideMail) -> bool:
        """Only an admin overrides an admin's rule."""
        if self.caller.is_admin:
            return True
        is_set_aside = sender_rules.is_set_aside_by_admin
        for one in filter(None, (entry.sender, entry.via)):
            if await self.services.store.read(is_set_aside, entry.mailbox, one.address):
                return False
        return True

    def _choose_rule(self, entry: SetAsideMail, writer: str) -> tuple[str, SenderAction]:
        """A relay gets the rule only if its own headers were the reason, or if it is our form."""
        if entry.via is not None:
            relay, own = entry.via.address, get_own_addresses(self.services)
            if entry.reason is AsideReason.SPAM and (relay in own or own.has_domain(relay)):
                return relay, SenderAction.FORM
            if entry.reason in (AsideReason.LIST, AsideReason.NOTICE):
                return relay, SenderAction.LET_IN
        return writer, SenderAction.LET_IN


class AbsenceNotesHandler(_SetAsideHandler):
    """The automatic replies to a conversation's mails."""

    @override
    @operation(
        "/api/conversations/{user}/set-aside",
        Right.AGENT,
        "List the absence notes that reply to a conversation's e-mails",
        response=list[SetAsideMail],
        accounts_only=True,
    )
    async def get(self, user: str) -> None:
        """Returns the newest 50, oldest first."""
        name = await self.checked_conversation(user)
        where = self.visible & set_aside.is_absence_note(name)
        mails, _, _ = await self.services.store.read(set_aside.list_page, where, self.caller.user)
        await self.log_read(ReadKind.OPENED, name)
        self.respond(mails[::-1])
