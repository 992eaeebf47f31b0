"""A Telegram bot as a messenger."""

from collections.abc import Awaitable, Callable, Mapping

import msgspec

from zmqchat.features.messengers.interface.context import MessengerContext
from zmqchat.features.messengers.interface.errors import OutageError, RejectedError
from zmqchat.features.messengers.interface.kinds import CheckOutcome, MessengerKind, SetupField
from zmqchat.features.messengers.interface.messenger import Messenger
from zmqchat.features.messengers.interface.parts import AnswerPart, Pace
from zmqchat.features.messengers.interface.updates import OutsideFile, Polled
from zmqchat.features.telegram.bot_api import BotApi, BotCall
from zmqchat.features.telegram.outgoing import edit_call, send_call
from zmqchat.features.telegram.polling import BotPoller
from zmqchat.protocol.buttons import MAX_BUTTONS
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.delivery import FailureReason

_CAPABILITIES = Capabilities(
    edits=True,
    formatting=True,
    max_file_bytes=50_000_000,
    withdraw_s=48 * 3600,
    max_text=4096,
    max_caption=1024,
    max_buttons=MAX_BUTTONS,
)
_NOTHING_TO_CHANGE = ("is not modified", "message to delete not found")


class _BotProfile(msgspec.Struct):
    username: str


class _BotWebhook(msgspec.Struct):
    url: str


class _BotMessage(msgspec.Struct):
    message_id: int


class TelegramMessenger(Messenger):
    """One bot. An address is a user's id, and an outside id a message's."""

    kind = MessengerKind(
        name="telegram",
        title="Telegram",
        icon="M21 4 3 11l6 2.5 2 6 3-4 4.5 3.5zM9 13.5 21 4",
        fields=(SetupField("token", pattern=r"[0-9]{1,20}:[A-Za-z0-9_-]{30,80}", is_secret=True),),
        api_url="https://api.telegram.org",
        is_polled=True,
        keeps_messages_s=24 * 3600,
        is_untried=True,
    )
    pace = Pace(account_interval_s=1 / 30, customer_interval_s=1, customer_burst=3)

    def __init__(self, context: MessengerContext) -> None:
        super().__init__(context)
        self._api = BotApi(context)
        self._poller = BotPoller(context)

    @classmethod
    def identify(cls, values: Mapping[str, str], /) -> str:
        return values["token"].partition(":")[0]

    @property
    def capabilities(self) -> Capabilities:
        return _CAPABILITIES

    async def check(self) -> CheckOutcome:
        bot = await self._api.call(BotCall("getMe"), _BotProfile)
        if (await self._api.call(BotCall("getWebhookInfo"), _BotWebhook)).url:
            raise OutageError("the bot sends its messages to another service's webhook", "webhook")
        return CheckOutcome(f"@{bot.username}", f"https://t.me/{bot.username}")

    async def probe(self) -> None:
        await self._api.call(BotCall("getMe"), _BotProfile)  # a webhook does not stop answers

    async def poll(self, position: str | None) -> Polled:
        return await self._poller.poll(position)

    async def download(self, file: OutsideFile, max_bytes: int, /) -> OutsideFile:
        content = await self._api.download(file.reference, max_bytes)
        return msgspec.structs.replace(file, content=content, size=len(content))

    async def send(self, part: AnswerPart) -> str:
        return await _with_fallback(self._send, send_call(part), send_call(part, is_plain=True))

    async def edit(self, outside_id: str, part: AnswerPart, /) -> None:
        plain = edit_call(outside_id, part, is_plain=True)
        await _with_fallback(self._change, edit_call(outside_id, part), plain)

    async def withdraw(self, outside_id: str, address: str, /) -> None:
        fields = {"chat_id": int(address), "message_id": int(outside_id)}
        await self._change(BotCall("deleteMessage", fields))

    async def _send(self, call: BotCall) -> str:
        return str((await self._api.call_once(call, _BotMessage)).message_id)

    async def _change(self, call: BotCall) -> None:
        try:
            await self._api.call(call, object)
        except RejectedError as error:
            if not any(phrase in str(error) for phrase in _NOTHING_TO_CHANGE):
                raise


async def _with_fallback[T](
    make: Callable[[BotCall], Awaitable[T]], call: BotCall, plain: BotCall
) -> T:
    """Telegram refuses very tall photos, some links, and voice messages to some customers."""
    try:
        return await make(call)
    except RejectedError as error:
        if error.reason is not FailureReason.REFUSED or call == plain:
            raise
    return await make(plain)
