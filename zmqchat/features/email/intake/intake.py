"""Receives a mail: parses it, uploads its files, stores it once, and notifies the cluster."""

import asyncio
import contextlib
import logging
import secrets
from collections.abc import AsyncIterator, Sequence

from msgspec.structs import replace

from zmqchat.config.sections.mailboxes import MailboxConfig
from zmqchat.errors import ErrorCode, Refused, StoreUnavailable, UnreadableFile
from zmqchat.features.email.answers import imported
from zmqchat.features.email.answers.own_addresses import OwnAddresses, get_own_addresses
from zmqchat.features.email.intake import (
    lookup,
    originals,
    queries,
    quota,
    repacking,
    rules,
    shared_links,
    staff_mail,
    storing,
)
from zmqchat.features.email.intake.arrival import Arrival, make_arrival
from zmqchat.features.email.intake.content import Content, add_files, make_content
from zmqchat.features.email.intake.context import read_context
from zmqchat.features.email.intake.placement import Aside, Placement
from zmqchat.features.email.intake.screening import AsideReason
from zmqchat.features.email.intake.set_aside_counter import SetAsideCounter
from zmqchat.features.email.intake.storing import Committed, IntakeResult, Prepared
from zmqchat.features.email.layout.records import Presentation
from zmqchat.features.email.reading.mail import Mail, MailAddress, MailProblem
from zmqchat.features.email.reading.worker import MailParser, RawMail, read_raw
from zmqchat.log import RateLimitedLog
from zmqchat.protocol.client_events import File
from zmqchat.store.channels import receipts
from zmqchat.store.messages.spooled_bytes import SpooledBytes, get_temporary_folder
from zmqchat.web.rest.services import Services
from zmqchat.web.uploads.received_file import DiskFullError, get_sender_quota, require_room

__all__ = ["Intake", "IntakeResult"]

log = logging.getLogger(__name__)
_throttled_log = RateLimitedLog(log)


class Intake:
    """Stores mails from any source, one at a time, which bounds the node's memory."""

    def __init__(self, services: Services) -> None:
        self.parser = MailParser()
        self._services = services
        self._store = services.store
        self._lock = asyncio.Lock()

    async def receive(
        self,
        mailbox: MailboxConfig,
        raw: RawMail,
        size: int = 0,
        position: str | None = None,
        received_ms: int | None = None,
    ) -> IntakeResult:
        """Store a mail and the read ``position``. Retry after `OSError` or `StoreUnavailable`.

        For a mail that is too large to fetch, pass its headers and its ``size``.
        Raises `SenderFloodError` far beyond the sender's quota.
        """
        async with self._take_turn(len(raw)):
            mail = await self._parse(raw, mailbox.id, size)
            arrival = await self._make_arrival(mail, mailbox, self._services.config.mailboxes)
            arrival = arrival._replace(position=position, received_ms=received_ms)
            if shared_links.may_quote_link(arrival.mail):  # also a duplicate, with other copies
                await self._store.write(shared_links.revoke, arrival.mail, arrival.own)
            if rules.is_for_team(arrival.mail, arrival.own):
                result = IntakeResult.IGNORED
            elif await self._store.read(imported.is_known, arrival.mail.identity):
                result = IntakeResult.DUPLICATE
            else:
                return (await self._store_or_placeholder(arrival)).result
            if position is not None:
                await self._store.write(receipts.store_position, mailbox.channel, position)
            return result

    async def receive_sent(
        self, mailbox: MailboxConfig, raw: RawMail, size: int = 0
    ) -> IntakeResult:
        """Like `receive`, for a mail in the Sent folder. Only an answer to a customer is stored."""
        async with self._take_turn(len(raw)):
            arrival = await self._make_arrival(await self._parse(raw, mailbox.id, size), mailbox)
            if await self._store.read(imported.is_known, arrival.mail.identity):
                return IntakeResult.DUPLICATE
            return (await self._store_or_placeholder(arrival._replace(is_in_sent=True))).result

    async def take(self, mailbox: MailboxConfig, aside: queries.StoredMail) -> str:
        """Store a mail that was set aside as messages, and return their conversation."""
        async with self._take_turn(aside.envelope.original_bytes):
            # Its row prevents a duplicate, since its key is already stored.
            mail = replace(await self._read_again(aside), identity=secrets.token_hex(32))
            # The problem restricts the stored original, even if parsing has succeeded this time.
            mail = replace(mail, problem=aside.envelope.problem or mail.problem)
            arrival = (await self._make_arrival(mail, mailbox))._replace(is_taken=True)
            placement = await self._store.read(lookup.find_place, arrival)
            if isinstance(placement, Placement):
                return await self._store_taken(arrival, placement, aside.row)
        if placement.reason is AsideReason.BLOCKED:
            raise Refused(ErrorCode.FORBIDDEN, "the sender is blocked; unblock them first")
        raise Refused(ErrorCode.FORBIDDEN, f"the e-mail stays set aside as {placement.reason}")

    @contextlib.asynccontextmanager
    async def _take_turn(self, size: int) -> AsyncIterator[None]:
        """A large mail waits for memory first, so that small ones pass it meanwhile."""
        async with self._store.file_budget.reserve(size), self._lock:
            yield

    async def _store_taken(
        self, arrival: Arrival, placement: Placement, row: originals.MailRow
    ) -> str:
        store = self._store
        size = sum(len(file.content) for file in arrival.mail.attachments)
        if size and not await store.read(store.file_limits.has_disk_space, size):
            raise Refused(ErrorCode.DISK_FULL)
        prepared = await self._prepare(arrival, placement)
        committed = await self._commit(prepared._replace(original=row))
        if size:
            # After a failure, the original only stays larger.
            with contextlib.suppress(StoreUnavailable, UnreadableFile):
                chunks = await repacking.pack(store.open_files(), row)
                await store.write(repacking.replace_chunks, row, chunks)
        return committed.customer

    async def _parse(self, raw: RawMail, mailbox_id: str, size: int = 0) -> Mail:
        hosts, language = self._list_hosts(), self.get_language(mailbox_id)
        mask_cards = self._store.transactions.masks_card_numbers
        groups = self._get_own_addresses().to_groups()
        mail = await self.parser.parse(
            raw, mask_cards=mask_cards, hosts=hosts, size=size, language=language, groups=groups
        )
        if mail.problem not in (None, MailProblem.TOO_LARGE):
            original = await read_raw(raw, len(raw))  # it is not cleaned, so only admins get it
            mail = replace(mail, original=original)
        return mail

    def get_language(self, mailbox_id: str) -> str:
        """Return the language of a mailbox's site, which helps to detect a mail's charset."""
        config = self._services.config
        site = next((one.site for one in config.mailboxes if one.id == mailbox_id), None)
        return config.site_languages(site)[0]

    def _get_own_addresses(self) -> OwnAddresses:
        return get_own_addresses(self._services, self._services.config.mail.sender or "")

    def _list_hosts(self) -> Sequence[str]:
        return self._services.config.public_hosts(self._services.outbound.mailer.base_url)

    async def _present(self, arrival: Arrival, content: Content) -> Presentation:
        mail = arrival.mail
        if not (mail.markup and mail.markup.html) or mail.problem:
            return Presentation()
        has_failed = mail.sender_check is not None and mail.sender_check.dmarc == "fail"
        source = content.to_layout_source(mail.markup, mail.body)
        presentation = await self.parser.make_presentation(
            replace(source, allows_layout=arrival.is_in_sent or not has_failed),
            mask_cards=self._store.transactions.masks_card_numbers,
            hosts=self._list_hosts(),
        )
        return presentation or Presentation()

    async def _make_arrival(
        self, mail: Mail, source: MailboxConfig, others: Sequence[MailboxConfig] = ()
    ) -> Arrival:
        own = self._get_own_addresses()
        return await self._store.read(lookup.complete, make_arrival(mail, own, source, others))

    async def _read_again(self, aside: queries.StoredMail) -> Mail:
        """Parse a stored mail. Without its original, only its text and some headers are known."""
        envelope = aside.envelope
        if aside.has_original:
            chunks = originals.read(self._store.open_files(), aside.row, envelope.original_bytes)
            with self._open_spool() as raw:
                async for chunk in chunks:
                    raw.write(chunk)
                mail = replace(await self._parse(raw, aside.mailbox), original=b"")
                return replace(mail, original=await read_raw(raw, len(raw)))
        return Mail(
            identity="",
            kind=envelope.kind,
            sender=envelope.via or envelope.sender,
            reply_to=(envelope.sender,) if envelope.via and envelope.sender else (),
            to=tuple(map(MailAddress, envelope.to)),
            cc=tuple(map(MailAddress, envelope.cc)),
            subject=envelope.subject,
            body=aside.text.text,
            text=aside.text.text,
            is_automated=True,
        )

    async def _store_or_placeholder(self, arrival: Arrival) -> Committed:
        """Store a mail, or its placeholder if a bug prevents that: it must not block the rest."""
        try:
            return await self._store_new(arrival)
        except DiskFullError:
            self._services.limiter.rejection_counts["free_disk_bytes"] += 1
            raise
        except OSError, StoreUnavailable, quota.SenderFloodError:
            raise
        except Exception:
            log.exception("cannot store an e-mail, storing a placeholder instead")
        mail = replace(arrival.mail, problem=MailProblem.UNREADABLE, attachments=(), report=None)
        return await self._store_new(arrival._replace(mail=replace(mail, body="", folded="")))

    async def _store_new(self, arrival: Arrival) -> Committed:
        store = self._store
        if (writer := arrival.writer) is not None and not arrival.is_in_sent:
            await imported.claim_writer(store, arrival.mailbox.channel, writer.address)
        placement = await store.read(lookup.find_place, arrival)
        if isinstance(placement, Placement) and placement.answer:
            key = staff_mail.to_answer_key(arrival.mail)
            arrival = arrival._replace(mail=replace(arrival.mail, identity=key))
        elif arrival.is_in_sent:
            return Committed(IntakeResult.IGNORED)
        address = storing.get_address(arrival, placement)
        charge = quota.make_charge(arrival.mail, placement, with_files=True)
        remaining = await self._check_quota(arrival, charge)
        # Beyond the quota, a mail loses its files. Far beyond it, the mail is not stored.
        if remaining <= -quota.TEXT_ALLOWANCE_BYTES:
            if isinstance(placement, Aside) and placement.reason is AsideReason.BLOCKED:
                return Committed(IntakeResult.IGNORED)
            raise quota.SenderFloodError
        if remaining <= 0:
            charge = quota.make_charge(arrival.mail, placement, with_files=False)
        await require_room(store, charge.quota_bytes)
        try:
            prepared = await self._prepare(arrival, placement, with_files=remaining > 0)
            if prepared.content and (layout := prepared.content.layout):
                charge = charge._replace(quota_bytes=charge.quota_bytes + len(layout.encode()))
            original = await self._prepare_original(prepared, address)
            return await self._commit(prepared._replace(original=original, charge=charge))
        except Refused as refused:  # its sender has just been blocked or erased
            raise OSError(f"cannot store an e-mail yet: {refused.code.text}") from None

    async def _check_quota(self, arrival: Arrival, charge: quota.QuotaCharge) -> int:
        services = self._services
        limit, now_ms = get_sender_quota(services.config), services.clock.now_ms()
        remaining = await self._store.read(quota.read_remaining, charge, limit, now_ms)
        if remaining <= 0:
            services.limiter.rejection_counts["sender_bytes_per_week"] += 1
            text = "a sender has exceeded limits.sender_bytes_per_week"
            _throttled_log.warn(text, arrival.source.channel)
        return remaining

    async def _prepare_original(
        self, prepared: Prepared, address: str
    ) -> originals.MailRow | originals.Chunks:
        content, mail = prepared.content, prepared.arrival.mail
        with self._open_spool() as spool:
            files = []  # the original refers to these instead of repeating them; see `packing`
            if content:
                keys = [one.id for one in content.parts if isinstance(one, File)]
                reader = self._store.open_files()
                files = await originals.read_files(reader, content.uploader, keys, spool)
            return await originals.prepare(self._store, address, mail, files)

    def _open_spool(self) -> contextlib.closing[SpooledBytes]:
        folder = get_temporary_folder(self._services.config.database)
        return contextlib.closing(SpooledBytes(folder))

    async def _prepare(
        self, arrival: Arrival, placement: Aside | Placement, *, with_files: bool = True
    ) -> Prepared:
        """Prepare everything but the original."""
        store = self._store
        mail = arrival.mail
        names = ""
        if isinstance(placement, Aside):
            mail = mail if with_files else quota.without_files(mail)
            return Prepared(arrival._replace(mail=mail), original={}, content=None)
        answered = placement.sent.customer if placement.sent else placement.customer
        body = mail.body
        if body and (context := await read_context(self._services, placement, answered, body)):
            mail = await self.parser.fold_again(mail, context)
            names = f"{context.names} {context.other_names}"
        mail = mail if with_files else quota.without_files(mail)
        content = make_content(
            mail, placement.other_sender, names, has_new_subject=placement.has_new_subject
        )
        content.presentation = await self._present(arrival._replace(mail=mail), content)
        if mail.attachments:
            customer = placement.customer or await store.write(storing.create_customer, placement)
            logos = await store.read(queries.read_logo_seqs, customer)
            await add_files(content, mail, store, self._services.config, customer, logos)
        return Prepared(arrival._replace(mail=mail), original={}, content=content)

    async def _commit(self, prepared: Prepared) -> Committed:
        chat, config = self._services.chat, self._services.config
        committed = await self._store.write(storing.commit, self._store, config, prepared)
        chat.delivery.publish(committed.messages)
        chat.delivery_reporter.publish(committed.customer, committed.recorded)
        chat.cases.publish_all(list(committed.updates))
        if committed.replied_to not in ("", committed.customer):
            chat.hints.publish_reply(committed.replied_to)
        if committed.result is IntakeResult.SET_ASIDE:
            self._services.component(SetAsideCounter).announce()
        return committed
