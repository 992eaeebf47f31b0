"""One WhatsApp number: its webhook, and its calls to Meta's Graph API."""

import functools
import hmac
from collections.abc import Mapping
from contextlib import suppress
from http import HTTPStatus
from urllib.parse import quote, urlencode

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.messengers.interface.context import TIMEOUT_S
from zmqchat.features.messengers.interface.errors import (
    MessengerError,
    OutageError,
    RejectedError,
    TooFastError,
    UnconfirmedError,
)
from zmqchat.features.messengers.interface.kinds import CheckOutcome, MessengerKind, SetupField
from zmqchat.features.messengers.interface.loose_json import LooseJson
from zmqchat.features.messengers.interface.messenger import HookRequest, Messenger
from zmqchat.features.messengers.interface.parts import AnswerPart, Pace, PartFile
from zmqchat.features.messengers.interface.updates import HookResult, OutsideFile
from zmqchat.features.whatsapp.failures import UnknownObjectError, UnlistedRecipientError, to_error
from zmqchat.features.whatsapp.incoming import group_by_number, read_updates
from zmqchat.features.whatsapp.outgoing import (
    CAPABILITIES,
    MAX_PICTURE_BYTES,
    fits_buttons,
    to_request,
    to_template_request,
)
from zmqchat.outbound.http import Payload, Upload
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.delivery import FailureReason

_FILE_TIMEOUT_S = 60
_template_field = functools.partial(SetupField, default="", is_advanced=True, group="template")


class WhatsAppMessenger(Messenger):
    """The WhatsApp Cloud API."""

    kind = MessengerKind(
        name="whatsapp",
        title="WhatsApp",
        icon="M3 21l1.4-4.3A9 9 0 1 1 7.4 19.7zM9 8c-1 3 4 8 7 7l-1.5-2-1.5 1-3-3 1-1.5z",
        fields=(
            SetupField("phone_number_id", pattern="[0-9]{5,30}"),
            SetupField("access_token", pattern="[!-~]{20,1000}", is_secret=True),
            # Access tokens start with EAA.
            SetupField("app_secret", pattern="(?!EAA)[A-Za-z0-9]{16,128}", is_secret=True),
            SetupField("verify_token", is_secret=True, random_chars=32),
            _template_field("template_name", pattern="[a-z0-9_]{1,512}"),
            _template_field("template_language", pattern="[a-z]{2,3}(_[A-Z]{2,3})?"),
            _template_field("template_text", "prose"),
        ),
        api_url="https://graph.facebook.com/v26.0",
        has_hook=True,
        keeps_messages_s=7 * 24 * 3600,
        sends_automatic=False,  # Meta charges for each message
        is_untried=True,
    )
    pace = Pace(account_interval_s=1 / 80, customer_interval_s=6, customer_burst=45)
    reports_deliveries = True

    @classmethod
    def identify(cls, values: Mapping[str, str], /) -> str:
        return values["phone_number_id"]

    @property
    def capabilities(self) -> Capabilities:
        return msgspec.structs.replace(CAPABILITIES, template=self.context.values["template_text"])

    async def check(self) -> CheckOutcome:
        outcome = await self._read_number()
        if path := await self._find_missing_subscription():
            raise OutageError(f"to subscribe the app: POST {path}", "subscription")
        return outcome

    async def probe(self) -> None:
        with suppress(TooFastError):
            await self._read_number()  # a missing subscription does not stop answers

    async def _find_missing_subscription(self) -> str:
        """Return the path that subscribes the app; "" if it is subscribed, or that is unknown."""
        with suppress(MessengerError):
            number = await self._call(self._number_id, query={"fields": "health_status"})
            entities = number["health_status"]["entities"]
            ids = {one["entity_type"].text: one["id"].number for one in entities}
            if ids.get("WABA") and ids.get("APP"):
                path = f"{ids['WABA']}/subscribed_apps"
                apps = (await self._call(path))["data"]
                if all(
                    one["whatsapp_business_api_data"]["id"].number != ids["APP"] for one in apps
                ):
                    return path
        return ""

    async def _read_number(self) -> CheckOutcome:
        query = {"fields": "display_phone_number,verified_name"}
        try:
            number = await self._call(self._number_id, query=query)
        except RejectedError as error:
            raise OutageError(str(error), "number") from None
        digits = "".join(filter(str.isdigit, number["display_phone_number"].text))
        if not digits:
            raise OutageError(f"{self._number_id} is not the ID of a phone number", "number")
        name = number.join("verified_name", "display_phone_number")
        return CheckOutcome(name, f"https://wa.me/{digits}")

    async def read_hook(self, request: HookRequest, /) -> HookResult:
        if request.method == "GET":
            _verify(request.query, "hub.verify_token", self.context.values["verify_token"])
            return HookResult(response=request.query.get("hub.challenge", ""))
        _verify(request.headers, "X-Hub-Signature-256", f"sha256={self._sign(request.body)}")
        payload = LooseJson.decode(request.body)
        if not payload["object"]:
            raise Refused(ErrorCode.BAD_JSON, "expected a webhook payload of WhatsApp")
        updates = read_updates(payload, self._number_id, self.context.now_ms())
        others = frozenset(group_by_number(payload)) - {self._number_id}
        return HookResult(updates, other_identities=others)

    async def download(self, file: OutsideFile, max_bytes: int, /) -> OutsideFile:
        """Request a new link in each attempt, because it expires after five minutes."""
        media = await self._call(quote(file.reference, safe=""))
        too_large = RejectedError(f"the file exceeds {max_bytes} bytes", FailureReason.TOO_LARGE)
        if (media["file_size"].number or 0) > max_bytes:
            raise too_large
        link = media["url"].text
        response = await self.context.fetch(
            link, headers=self._authorization, max_bytes=max_bytes, timeout_s=_FILE_TIMEOUT_S
        )
        if response.status != HTTPStatus.OK:
            raise OutageError(f"the file's link responded with HTTP status {response.status}")
        if response.is_truncated:
            raise too_large
        return msgspec.structs.replace(file, content=response.body, size=len(response.body))

    def shows_buttons(self, part: AnswerPart, /) -> bool:
        return fits_buttons(part)

    async def upload(self, file: PartFile, /) -> str:
        if file.content_type.startswith("image/") and len(file.content) > MAX_PICTURE_BYTES:
            raise RejectedError("the picture exceeds 5 MB", FailureReason.TOO_LARGE)
        fields = {"messaging_product": "whatsapp", "type": file.content_type}
        form = Payload(Upload(fields, "file", file.name, file.content_type, file.content), {})
        return _read_id(await self._post("media", form, _FILE_TIMEOUT_S))

    async def send(self, part: AnswerPart) -> str:
        """Prefer the user id, because a phone number can pass to another person."""
        try:
            return await self._send(part)
        except UnlistedRecipientError:
            if part.address.isdigit() or not part.handle.startswith("+"):
                raise
        return await self._send(part._replace(address=part.handle[1:]))

    async def _send(self, part: AnswerPart) -> str:
        name, language = (self.context.values[f"template_{key}"] for key in ("name", "language"))
        request = (
            to_template_request(part, name, language) if part.is_template else to_request(part)
        )
        body = msgspec.json.encode(request)
        payload = Payload(body, {"Content-Type": "application/json"})
        return _read_id((await self._post("messages", payload, TIMEOUT_S))["messages"].first)

    @property
    def _number_id(self) -> str:
        return self.context.values["phone_number_id"]

    @property
    def _authorization(self) -> dict[str, str]:
        return {"Authorization": f"Bearer {self.context.values['access_token']}"}

    def _sign(self, content: bytes) -> str:
        return hmac.digest(self.context.values["app_secret"].encode(), content, "sha256").hex()

    async def _post(self, edge: str, payload: Payload, timeout_s: float) -> LooseJson:
        try:
            return await self._call(f"{self._number_id}/{edge}", payload, timeout_s=timeout_s)
        except UnknownObjectError as error:
            raise OutageError(str(error), "number") from None

    async def _call(
        self,
        path: str,
        payload: Payload | None = None,
        *,
        query: Mapping[str, str] | None = None,
        timeout_s: float = TIMEOUT_S,
    ) -> LooseJson:
        # With the proof, Meta reports a wrong app secret. Otherwise only webhooks would fail.
        proof = self._sign(self.context.values["access_token"].encode())
        arguments = urlencode({**(query or {}), "appsecret_proof": proof})
        response = await self.context.fetch(
            f"{self.context.api_url}/{path}?{arguments}",
            body=payload.body if payload else None,
            headers={**self._authorization, **(payload.headers if payload else {})},
            timeout_s=timeout_s,
        )
        result = LooseJson.decode(response.body)
        if response.status != HTTPStatus.OK or not result or result["error"]:
            raise to_error(response.status, result["error"])
        return result


def _verify(values: Mapping[str, str], name: str, expected: str) -> None:
    if not hmac.compare_digest(values.get(name, "").encode(errors="replace"), expected.encode()):
        raise Refused(ErrorCode.FORBIDDEN, f"{name} is missing or wrong")


def _read_id(result: LooseJson) -> str:
    if not result["id"].text:
        raise UnconfirmedError("the response has no id")
    return result["id"].text
