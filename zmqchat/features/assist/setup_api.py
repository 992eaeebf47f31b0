"""REST handlers for the settings card of the language model."""

from typing import override

import msgspec

from zmqchat.features.assist import queries
from zmqchat.features.assist.completions import EndpointProfile
from zmqchat.features.assist.endpoint import LanguageModel
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.cancelling import CancellingHandler
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation


class AssistStatus(msgspec.Struct, rename="camel"):
    """``profile`` is null until the current address and model have passed the test."""

    profile: EndpointProfile | None
    used_today: int


class AssistTestHandler(CancellingHandler):
    """Tests the language model."""

    @override
    @operation("/api/assist/test", Right.ADMIN, "Test the language model", response=EndpointProfile)
    async def post(self) -> None:
        """Sends up to 16,000 tokens of filler. The first use of an untested model does so too.

        A failure is `service_failed`, with `reason` and `detail` in `data`.
        """
        await self.services.settings.reload()  # another node may just have saved it
        self.respond(await self.while_connected(self.services.component(LanguageModel).test()))


class AssistStatusHandler(ApiHandler):
    """The stored test result and the usage."""

    @override
    @operation(
        "/api/assist/status",
        Right.ADMIN,
        "Get the language model's test result and usage",
        response=AssistStatus,
    )
    async def get(self) -> None:
        services = self.services
        profile = await services.store.read(queries.read_profile, services.config.assist)
        used = await services.store.read(queries.read_usage, services.clock.now_ms())
        self.respond(AssistStatus(profile, used))
