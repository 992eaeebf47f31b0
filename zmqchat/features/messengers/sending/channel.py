"""A messenger account as a `Channel`. Each attempt sends one part, under its own claim."""

import functools
from collections.abc import Callable, Sequence

from msgspec.structs import replace

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.messengers.interface.messenger import Messenger
from zmqchat.features.messengers.interface.parts import AnswerPart, PartFile
from zmqchat.features.messengers.sending import corrections, departure, pieces
from zmqchat.features.messengers.sending.calls import CONTINUE, MessengerCalls, retry_unknown
from zmqchat.features.messengers.sending.corrections import Correction
from zmqchat.features.messengers.sending.departure import Departure
from zmqchat.features.messengers.sending.pieces import BotLayout, Piece
from zmqchat.i18n.translator import Translator
from zmqchat.outbound.bot_marks import make_marks
from zmqchat.outbound.channels.channel import Handover, HandoverResult
from zmqchat.outbound.reporting import is_failing
from zmqchat.outbound.sender import SenderContext
from zmqchat.protocol.channels import ChannelStatus
from zmqchat.protocol.client_events import Message
from zmqchat.protocol.delivery import DeliveryState, FailureReason
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.health import ServiceId, ServiceKind, recover_outcome
from zmqchat.store.outbound.channel_answers import QueuedAnswer

GATHER_MS = 2000


class MessengerChannel:
    """Sends the answers of one account.

    ``public_name`` returns an agent's public name, and ``read_translator`` a customer's language.
    """

    def __init__(
        self,
        context: SenderContext,
        messenger: Messenger,
        public_name: Callable[[str | None], str | None],
        read_translator: Callable[[Database, str], Translator],
    ) -> None:
        self.messenger = messenger
        self._store, self._now_ms = context.store, context.now_ms
        self._config = messenger.context.config
        self._service = ServiceId(ServiceKind.MESSENGER_OUT, self._config.id)
        self._public_name = public_name
        self._read_translator = read_translator
        self._calls = MessengerCalls(messenger, self._store.health)
        self.gate = self._calls.gate
        self.name = messenger.context.name
        automatic = messenger.context.is_automatic
        self.capabilities = can = replace(messenger.capabilities, automatic=automatic)
        # A joined answer could not be edited separately, nor repeated with the same content.
        self._joins = bool(can.quota) and not (can.edits or messenger.is_repeatable)
        self.gather_ms = GATHER_MS if self._joins else 0

    def read_status(self, database: Database) -> ChannelStatus:
        if not self._config.enabled:
            return ChannelStatus.PAUSED
        has_failed = self.messenger.context.problem or is_failing(
            database, self._store, self._service
        )
        return ChannelStatus.FAILING if has_failed else ChannelStatus.READY

    def check_address(self, text: str) -> str:
        raise Refused(ErrorCode.BAD_ARGUMENT, f"a messenger cannot send a copy to {text!r}")

    def count_together(self, answers: Sequence[QueuedAnswer]) -> int:
        messages = [answer.message for answer in answers]
        return pieces.count_joinable(messages, self.capabilities) if self._joins else 1

    async def send(self, handover: Handover) -> HandoverResult:
        customer = handover.answers[0].message.conversation
        size = sum(one.message.file.bytes for one in handover.answers if one.message.file)

        async def send_within_budget() -> HandoverResult:
            async with self._store.file_budget.reserve(size):  # before the plan and the claim
                return await self._send_next(handover)

        return await self._calls.in_turn(customer, send_within_budget, handover.priority)

    async def _send_next(self, handover: Handover) -> HandoverResult:
        plan = await self._store.read(self._plan, handover.answers)
        if isinstance(plan, HandoverResult):
            return plan
        if isinstance(part := await self._prepare(plan), HandoverResult):
            return part
        await handover.begin(plan.begin, is_repeatable=self.messenger.is_repeatable)
        customer = plan.address.customer
        result, outside_id = await self._calls.call(customer, self.messenger.send(part))
        step = functools.partial(self._finish, plan, result, outside_id)
        if result.state is DeliveryState.SENT and not plan.is_last:
            result = CONTINUE
        elif self.messenger.is_repeatable:
            result = retry_unknown(result)
        return result._replace(step=step)

    def _plan(
        self, database: Database, answers: Sequence[QueuedAnswer]
    ) -> Departure | HandoverResult:
        bot = self._read_layout(database, answers[0].message)
        return departure.plan(database, answers, self.capabilities, self._now_ms(), bot)

    def _read_layout(self, database: Database, message: Message) -> BotLayout | None:
        if not message.automatic:
            return None

        def shows_buttons(piece: Piece) -> bool:
            return self.messenger.shows_buttons(self._to_part("", "", piece, message))

        t = self._read_translator(database, message.conversation)
        return BotLayout(make_marks(t), shows_buttons)

    def _finish(
        self, plan: Departure, result: HandoverResult, outside_id: str, database: Database
    ) -> None:
        is_accepted = plan.finish(result, outside_id, database)
        if is_accepted and not self.messenger.reports_deliveries:
            recover_outcome(database, self._service)

    async def _prepare(self, plan: Departure) -> AnswerPart | HandoverResult:
        """Build the part and upload its file, or return why that has failed."""
        first, customer = plan.answers[0], plan.address.customer
        part = self._to_part(plan.part_id, plan.address.address, plan.piece, first.message)
        part = part._replace(
            quoted_id=plan.quoted_id,
            is_automatic=first.is_automatic,
            is_generated=any(answer.message.generated for answer in plan.answers),
            is_template=departure.is_template(first),
            handle=plan.address.handle,
        )
        if part.file is None:
            return part
        if (content := await self._store.open_files().read_whole(customer, part.file.id)) is None:
            return HandoverResult(DeliveryState.FAILED, FailureReason.UNAVAILABLE)
        file = part.file._replace(content=content)
        upload = self.messenger.upload(file)
        result, upload_id = await self._calls.call(customer, upload, is_upload=True)
        if result.state is not DeliveryState.SENT:
            return retry_unknown(result)
        return part._replace(file=file, upload_id=upload_id)

    def _to_part(self, part_id: str, address: str, piece: Piece, message: Message) -> AnswerPart:
        text, is_formatted, file, buttons = piece
        attached = PartFile(file.id, file.name, file.type, b"") if file else None
        author = self._public_name(message.agent) or ""
        return AnswerPart(
            part_id,
            address,
            text,
            is_formatted,
            attached,
            buttons,
            author=author,
            is_automatic=message.automatic,
            is_generated=message.generated,
        )

    def check_edit(self, database: Database, old: Message, new: Message, age_ms: int) -> str:
        bot = self._read_layout(database, old)
        return pieces.check_edit(old, new, age_ms, self.capabilities, bot)

    def _find_correction(self, database: Database, message: Message) -> Correction | None:
        bot = self._read_layout(database, message)
        return corrections.find_next(database, message, self.capabilities, bot)

    async def send_edit(self, message: Message, check: Callable[[], None]) -> HandoverResult:
        found = await self._store.read(self._find_correction, message)
        if found is None:
            return HandoverResult(DeliveryState.SENT)
        correct = functools.partial(self._correct, message, found, check)
        return await self._calls.in_turn(message.conversation, correct)

    async def _correct(
        self, message: Message, correction: Correction, check: Callable[[], None]
    ) -> HandoverResult:
        messenger, (address, part, piece, _) = self.messenger, correction
        outside_id = part.outside_id or (part.part_id if messenger.is_repeatable else "")
        if not (outside_id and self.capabilities.edits):
            return HandoverResult(DeliveryState.FAILED)
        check()
        if piece is None:
            request = messenger.withdraw(outside_id, address)
        else:
            edited = self._to_part(part.part_id, address, piece, message)
            request = messenger.edit(outside_id, edited._replace(version=message.version))
        result, _ = await self._calls.call(message.conversation, request)
        if result.state is not DeliveryState.SENT:
            return retry_unknown(result)
        await self._store.write(corrections.store, message, correction)
        return CONTINUE
