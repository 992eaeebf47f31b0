"""REST API for the state and the download of the model."""

from typing import override

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.suggestions.model.manager import ModelManager
from zmqchat.features.suggestions.model.states import ModelStatus
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation

_PATH = "/api/suggestions/model"


class ModelHandler(ApiHandler):
    """The suggestion model."""

    @override
    @operation(_PATH, Right.ADMIN, "Get the state of the suggestion model", response=ModelStatus)
    async def get(self) -> None:
        """See [the states](../operators/model.md#states)."""
        self.respond(await self.services.component(ModelManager).read_status())

    @override
    @operation(_PATH, Right.ADMIN, "Download the suggestion model", response=ModelStatus)
    async def post(self) -> None:
        """Every node without a working model starts a download. Needs `suggestions.enabled`."""
        await self.services.settings.reload()  # another node may have just stored the switch
        if not self.services.config.suggestions.enabled:
            raise Refused(ErrorCode.BAD_ARGUMENT, "set suggestions.enabled first")
        manager = self.services.component(ModelManager)
        await manager.request_download()
        self.respond(await manager.read_status())
