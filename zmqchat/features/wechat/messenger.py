"""One customer service account. A notice reaches any node, and one node fetches the messages."""

from collections.abc import Mapping
from email.message import Message
from urllib.parse import unquote

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.messengers.interface.errors import MessengerError, OutageError, RejectedError
from zmqchat.features.messengers.interface.kinds import CheckOutcome, MessengerKind, SetupField
from zmqchat.features.messengers.interface.loose_json import LooseJson
from zmqchat.features.messengers.interface.messenger import HookRequest, Messenger
from zmqchat.features.messengers.interface.parts import AnswerPart, PartFile
from zmqchat.features.messengers.interface.updates import HookResult, OutsideFile, Polled
from zmqchat.features.wechat import notices
from zmqchat.features.wechat.calls import WeComCall, WeComReply, is_file, json_call, perform
from zmqchat.features.wechat.failures import REPEATED_MESSAGE_ID, STALE_NOTICE_TOKEN
from zmqchat.features.wechat.incoming import read_update, sender_of
from zmqchat.features.wechat.outgoing import CAPABILITIES, fits_menu, media_kind, to_request
from zmqchat.outbound.http import Payload, Upload
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.delivery import FailureReason
from zmqchat.timeouts import scaled

# A notice can be lost, so messages are also fetched on a timer. Without the token of a recent
# notice, WeCom allows that only rarely.
ACTIVE_POLL_S = 15
IDLE_POLL_S = 300
_NOTICE = "notice"
_NOTICE_LIFETIME_S = 570
_PAGE_SIZE = 100  # the limit for accounts, and for customers' names
_NAMES_TIMEOUT_S = scaled(3)
_FILE_TIMEOUT_S = 60


class WeChatMessenger(Messenger):
    """WeChat Kefu."""

    kind = MessengerKind(
        name="wechat",
        title="WeChat",
        icon="M16 9a7 6 0 1 0-11.5 5L4 17l3-1.7 3 .2M20 19a6 5 0 1 0-2 1l2.5 1z",
        fields=(
            SetupField("corp_id", pattern="[A-Za-z0-9_-]{8,40}"),  # too short for a secret
            SetupField("secret", pattern="[A-Za-z0-9_-]{16,128}", is_secret=True),
            # The test lists these ids, which is possible only after the callback is set up.
            SetupField("open_kfid", pattern="[A-Za-z0-9_-]{0,64}", default=""),
            SetupField("token", pattern="[A-Za-z0-9]{3,32}", is_secret=True, random_chars=32),
            SetupField("aes_key", pattern="[A-Za-z0-9]{43}", is_secret=True, random_chars=43),
        ),
        api_url="https://qyapi.weixin.qq.com",
        is_polled=True,
        has_hook=True,
        keeps_messages_s=3 * 24 * 3600,
        sends_automatic=False,  # each would use one of the five answers
        is_untried=True,
    )

    @classmethod
    def identify(cls, values: Mapping[str, str], /) -> str:
        return values["open_kfid"]

    @property
    def capabilities(self) -> Capabilities:
        return CAPABILITIES

    async def check(self) -> CheckOutcome:
        name = await self._read_account_name()
        # Unlike the list, this fails if the app does not manage the account.
        link = await self._post("kf/add_contact_way", {"open_kfid": self._account_id})
        return CheckOutcome(name, link.checked()["url"].text)

    async def probe(self) -> None:
        await self._read_account_name()

    async def read_hook(self, request: HookRequest, /) -> HookResult:
        if request.method == "GET":
            challenge = request.query.get("echostr", "").replace(" ", "+")  # if it was not escaped
            return HookResult(response=self._decrypt(challenge, request))
        if len(request.body) > notices.MAX_NOTICE_BYTES:
            raise Refused(ErrorCode.MESSAGE_TOO_LARGE, f"at most {notices.MAX_NOTICE_BYTES} bytes")
        envelope = request.body.decode(errors="replace")
        notice = self._decrypt(notices.read_element(envelope, "Encrypt"), request)
        event, account_id, token = (
            notices.read_element(notice, name) for name in ("Event", "OpenKfId", "Token")
        )
        if event != "kf_msg_or_event" or account_id not in ("", self._account_id):
            return HookResult()
        await self.context.write_shared(_NOTICE, token, _NOTICE_LIFETIME_S)
        return HookResult(should_poll=True)

    async def poll(self, position: str | None) -> Polled:
        """The position is ``ACCOUNT:CURSOR``, because a cursor is valid for one account."""
        if not self._account_id:  # WeCom could return the messages of all accounts
            await self.probe()
        prefix = f"{self._account_id}:"
        cursor = position.removeprefix(prefix) if position and position.startswith(prefix) else ""
        page, wait_s = await self._read_page(cursor)
        names, now_ms = await self._read_names(page["msg_list"]), self.context.now_ms()
        updates = [one for item in page["msg_list"] if (one := read_update(item, names, now_ms))]
        next_cursor = page["next_cursor"].text or cursor
        if page["has_more"].number:  # even after an empty page
            wait_s = 0 if next_cursor != cursor else 1
        return Polled(updates, prefix + next_cursor, wait_s)

    async def download(self, file: OutsideFile, max_bytes: int, /) -> OutsideFile:
        query = (("media_id", file.reference),)
        call = WeComCall("media/get", query=query, max_bytes=max_bytes, timeout_s=_FILE_TIMEOUT_S)
        reply = await perform(self.context, call)
        response = reply.response
        if not is_file(response):
            reply.checked()
            raise OutageError("the response has no file")
        if response.is_truncated:
            raise RejectedError(f"the file exceeds {max_bytes} bytes", FailureReason.TOO_LARGE)
        name = _read_file_name(response.headers.get("content-disposition", ""))
        if not name or name.startswith(file.reference):
            name = file.name + name.removeprefix(file.reference)
        content_type = response.headers.get("content-type", "")
        return OutsideFile(file.reference, name, content_type, len(response.body), response.body)

    def shows_buttons(self, part: AnswerPart, /) -> bool:
        return fits_menu(part)

    async def upload(self, file: PartFile, /) -> str:
        form = Payload(Upload({}, "media", file.name, file.content_type, file.content), {})
        query = (("type", media_kind(file)),)
        call = WeComCall("media/upload", form, query, timeout_s=_FILE_TIMEOUT_S)
        return (await perform(self.context, call)).checked()["media_id"].text

    async def send(self, part: AnswerPart) -> str:
        reply = await self._post("kf/send_msg", to_request(part, self._account_id))
        if reply.code != REPEATED_MESSAGE_ID:  # otherwise an unconfirmed attempt has succeeded
            reply.checked()
        return part.id

    @property
    def _account_id(self) -> str:
        return self.context.values["open_kfid"]

    def _decrypt(self, ciphertext: str, request: HookRequest) -> str:
        values = self.context.values
        notices.verify(ciphertext, request.query, values["token"])
        return notices.decrypt(ciphertext, values["aes_key"], values["corp_id"])

    async def _post(self, path: str, body: object) -> WeComReply:
        return await perform(self.context, json_call(path, body))

    async def _read_account_name(self) -> str:
        listing = await self._post("kf/account/list", {"offset": 0, "limit": _PAGE_SIZE})
        accounts = {one["open_kfid"].text: one for one in listing.checked()["account_list"]}
        if self._account_id not in accounts:
            choices = ", ".join(f"{key} ({one['name'].text})" for key, one in accounts.items())
            raise OutageError(f"available account IDs: {choices or 'none'}", "account")
        return accounts[self._account_id]["name"].text

    async def _read_page(self, cursor: str) -> tuple[LooseJson, float]:
        """Return the items after the cursor, and the time until the next poll."""
        request = {"open_kfid": self._account_id, "cursor": cursor, "limit": _PAGE_SIZE}
        if token := await self.context.read_shared(_NOTICE):
            reply = await self._post("kf/sync_msg", {**request, "token": token})
            if reply.code != STALE_NOTICE_TOKEN:
                return reply.checked(), ACTIVE_POLL_S
        return (await self._post("kf/sync_msg", request)).checked(), IDLE_POLL_S

    async def _read_names(self, items: LooseJson) -> dict[str, str]:
        """Return the senders' nicknames. A failure must not hold up their messages."""
        if not (addresses := sorted(set(map(sender_of, items)) - {""})):
            return {}
        call = json_call("kf/customer/batchget", {"external_userid_list": addresses})
        try:
            reply = await perform(self.context, call._replace(timeout_s=_NAMES_TIMEOUT_S))
        except MessengerError:
            return {}
        customers = reply.content["customer_list"]
        return {one["external_userid"].text: one["nickname"].text for one in customers}


def _read_file_name(disposition: str) -> str:
    """Accept raw UTF-8, percent escapes and RFC 5987."""
    headers = Message()
    headers["Content-Disposition"] = disposition
    return unquote(headers.get_filename(""))
