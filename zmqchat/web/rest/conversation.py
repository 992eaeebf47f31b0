"""The base class of the REST handlers that an agent calls for each conversation."""

import contextlib
from typing import NamedTuple, override

from zmqchat.errors import Refused
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AccountRecord
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages import conversations
from zmqchat.web.rest.handler import ApiHandler, check_user_name


class _Access(NamedTuple):
    """A conversation, and a viewer who may see it."""

    conversation: str
    viewer: Viewer


class ConversationHandler[Data](ApiHandler):
    """Reads an agent's token, her access and the data of a GET in one visit to a thread.

    A visit costs more than most of these queries. The path's first argument is the conversation.
    What was read early is used only after all checks, and only if her rights are still the same.
    """

    _access: _Access | None = None
    _data: tuple[Data] | None = None

    def read_data(self, database: Database, name: str, viewer: Viewer, /) -> Data:
        """Read what a GET returns. Blocking; it may run before the caller is identified."""
        raise NotImplementedError

    @override
    def read_with_token(self, database: Database, agent: AccountRecord) -> None:
        viewer = self.services.teams.viewer_for(agent.name, agent.role)
        with contextlib.suppress(Refused):  # the handler finds it again, in its own order
            name = check_user_name(self.path_args[0])
            if not viewer.restricted or conversations.is_visible(database, name, viewer):
                self._access = _Access(name, viewer)
                if self.request.method == "GET":
                    self._data = (self.read_data(database, name, viewer),)

    @override
    async def checked_conversation(self, user: str) -> str:
        if self._access == (user, self.viewer):
            return user
        return await super().checked_conversation(user)

    async def read_conversation(self, user: str) -> Data:
        """Return the result of `read_data` if the caller may access it, or raise `Refused`."""
        name, viewer = await self.checked_conversation(user), self.viewer
        if self._data is not None and self._access == (name, viewer):
            return self._data[0]
        return await self.services.store.read(self.read_data, name, viewer)
