"""The route that a messenger's webhook calls."""

import logging
from typing import override

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.messengers.accounts.registry import Messengers
from zmqchat.features.messengers.interface.errors import MessengerError
from zmqchat.features.messengers.interface.messenger import HookRequest, Messenger
from zmqchat.features.messengers.interface.updates import HookResult
from zmqchat.features.messengers.receiving.intake import MessengerIntake
from zmqchat.features.messengers.receiving.pollers import MessengerPollers
from zmqchat.log import RateLimitedLog
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.operations import Only, operation
from zmqchat.web.rest.streamed import BodyLimit, HeldBytes, StreamedHandler
from zmqchat.web.server.http import STREAMED

_throttled_log = RateLimitedLog(logging.getLogger(__name__))

PATH = "/api/messengers/{messenger}/hook"
MAX_HOOK_BYTES = 3 * 1024 * 1024
MAX_SENDERS = 1000


class HookBytes(HeldBytes):
    """The size of all webhook bodies that a node is holding."""


class HookSenders(set[str]):
    """The IP addresses whose last webhook request had a valid signature."""

    def remember(self, address: str) -> None:
        if address not in self and len(self) >= MAX_SENDERS:
            self.pop()
        self.add(address)


class MessengerHookHandler(StreamedHandler):
    """Lets the account verify a request, and responds after its updates are stored."""

    @property
    def _sender(self) -> str:
        return self.services.access.proxies.client_address(self.request)

    def skips_rate_limit(self) -> bool:
        """All customers of a messenger share its few addresses."""
        return self._sender in self.services.component(HookSenders)

    async def admit(self) -> BodyLimit:
        self._require(self.path_args[0])
        max_bytes = MAX_HOOK_BYTES if self.request.method == "POST" else 0
        return BodyLimit(max_bytes, self.services.component(HookBytes))

    @override
    @operation(
        PATH,
        Right.ANYBODY,
        "Confirm a messenger's webhook address",
        only=Only.MESSENGER,
        response=bytes,
        accounts_only=True,
    )
    async def get(self, account_id: str) -> None:
        """The messenger defines the query and the response."""
        await self._handle(account_id)

    @override
    @operation(
        PATH,
        Right.ANYBODY,
        "Hand over a messenger's updates",
        only=Only.MESSENGER,
        request=bytes,
        response=bytes,
        accounts_only=True,
        max_body=STREAMED,
    )
    async def post(self, account_id: str) -> None:
        """The messenger defines the body and its signature. Repeating a request is safe."""
        await self._handle(account_id)

    def _require(self, account_id: str) -> Messenger:
        messenger = self.services.component(Messengers).require(account_id)
        if not messenger.kind.has_hook:
            raise Refused(ErrorCode.NOT_FOUND, "this messenger has no webhook")
        return messenger

    async def _handle(self, account_id: str) -> None:
        messenger, request = self._require(account_id), self.request
        query = self.read_foreign_query()
        hook = HookRequest(str(request.method), query, request.headers, self.take_body())
        result = await self._read(messenger, hook)
        await self._apply(messenger, result)
        if result.other_identities:
            await self._forward(messenger, hook, set(result.other_identities))
        self.set_header("Content-Type", "text/plain; charset=utf-8")
        self.finish(result.response)

    async def _forward(self, first: Messenger, hook: HookRequest, identities: set[str]) -> None:
        """Serve the accounts that share this address. Each verifies the request itself."""
        messengers, must_repeat = self.services.component(Messengers), False
        for account_id, other in messengers.configured.items():
            identity = other.identify(other.context.values)
            if other.kind != first.kind or identity not in identities:
                continue
            if account_id not in messengers.accounts:
                must_repeat = True
                continue
            try:
                result = await other.read_hook(hook)
            except Refused:
                continue
            await self._apply(other, result)
            identities.remove(identity)
        if must_repeat:
            raise Refused(ErrorCode.UNAVAILABLE, "a channel is paused or not fully set up")
        if identities:
            text = "ignored updates for accounts that are not connected with the same secret"
            listed = f"{', '.join(sorted(identities))!r:.200}"
            _throttled_log.warn(text, first.context.config.channel, listed)

    async def _apply(self, messenger: Messenger, result: HookResult) -> None:
        services, account_id = self.services, messenger.context.config.id
        if result.updates or result.should_poll or result.other_identities:
            services.component(HookSenders).remember(self._sender)
        if result.updates:
            await services.component(MessengerIntake).receive(messenger, result.updates)
            if not messenger.kind.is_polled:  # it must not hide a failure of the poller
                services.component(Messengers).note_receiving(account_id, None)
        if result.should_poll:
            await services.component(MessengerPollers).request_poll(messenger)

    async def _read(self, messenger: Messenger, hook: HookRequest) -> HookResult:
        account = messenger.context.config
        try:
            return await messenger.read_hook(hook)
        except Refused as refused:  # anyone can cause this, so the account's health is unchanged
            self.services.component(HookSenders).discard(self._sender)
            self.services.limiter.requests.charge_response(self.request, len(hook.body))
            cause = messenger.context.redact(refused.text)
            _throttled_log.warn("rejected a webhook request", account.channel, cause)
            raise
        except MessengerError as error:
            self.services.component(Messengers).note_receiving(account.id, error)
            raise Refused(ErrorCode.BUSY, "the request cannot be processed now") from None
