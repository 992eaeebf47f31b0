"""Long polling. An offset deletes the earlier updates, so it always comes from the database."""

import asyncio
from collections import deque
from contextlib import suppress

from zmqchat.features.messengers.interface.context import MessengerContext
from zmqchat.features.messengers.interface.errors import MessengerError, OutageError, TooFastError
from zmqchat.features.messengers.interface.loose_json import LooseJson
from zmqchat.features.messengers.interface.updates import NewMessage, Polled, Update
from zmqchat.features.telegram.bot_api import BotApi, BotCall
from zmqchat.features.telegram.incoming import READERS, read_update
from zmqchat.timeouts import scaled

POLL_S = 25
POLL_TIMEOUT_S = POLL_S + 15.0
MAX_UPDATES = 50
PRESS_TIMEOUT_S = scaled(3.0)
# A conflict is normal when another node takes over. So many in this time mean another program.
MAX_CONFLICTS = 3
CONFLICT_WINDOW_MS = 300_000
CONFLICT_WAIT_S = 1.0


class BotPoller:
    """Fetches the updates of one bot."""

    def __init__(self, context: MessengerContext) -> None:
        self._context = context
        self._api = BotApi(context)
        self._is_connected = False  # otherwise a poll does not wait, so health recovers at once
        self._conflicts: deque[int] = deque(maxlen=MAX_CONFLICTS)
        self._presses: list[BotCall] = []

    @property
    def _has_rival(self) -> bool:
        """Whether another program polls with the same token."""
        since_ms = self._context.now_ms() - CONFLICT_WINDOW_MS
        return len(self._conflicts) == MAX_CONFLICTS and self._conflicts[0] > since_ms

    async def poll(self, position: str | None) -> Polled:
        presses, self._presses = self._presses, []
        await asyncio.gather(*map(self._confirm_press, presses))
        try:
            raw = await self._fetch(int(position or 0))
        except OutageError as error:
            self._is_connected = error.problem == "conflict"
            if error.problem == "conflict":
                self._conflicts.append(self._context.now_ms())
                if not self._has_rival:
                    raise TooFastError(str(error), CONFLICT_WAIT_S) from None
            raise
        self._is_connected = True
        # Ids restart at random after a quiet week, so an offset is dropped once it has been used.
        offset = (raw[-1]["update_id"].number or 0) + 1 if raw else 0
        return Polled(list(filter(None, map(self._read, raw))), str(offset))

    async def _fetch(self, offset: int) -> list[LooseJson]:
        fields = {
            "offset": offset,
            "limit": MAX_UPDATES,
            "timeout": POLL_S if self._is_connected else 0,
            "allowed_updates": list(READERS),
        }
        raw = await self._api.call(BotCall("getUpdates", fields), list[object], POLL_TIMEOUT_S)
        return list(LooseJson(raw))

    def _read(self, raw: LooseJson) -> Update | None:
        update = read_update(raw)
        if isinstance(update, NewMessage) and (query := raw["callback_query"]):
            fields = {"callback_query_id": query["id"].text, "text": f"✓ {update.text}"}
            self._presses.append(BotCall("answerCallbackQuery", fields))
        return update

    async def _confirm_press(self, call: BotCall) -> None:
        """Stop the progress indicator of a button. This fails if the press is too old."""
        with suppress(MessengerError):
            await self._api.call(call, bool, PRESS_TIMEOUT_S)
