"""REST API for the setup status and the confirmation of a restore.

After a backup is restored, the *restore hold* suspends all sending and deletion until an admin
confirms the restore.
"""

from __future__ import annotations

import msgspec

from zmqchat.protocol.scopes import Scope
from zmqchat.store.jobs import restore_hold
from zmqchat.store.settings import setup
from zmqchat.store.settings.setup import SetupStatus
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation


async def _read_status(handler: ApiHandler) -> SetupStatus:
    services = handler.services
    can_send_mail = services.outbound.can_send_mail
    status = await services.store.read(setup.read, services.config, handler.viewer, can_send_mail)
    return msgspec.structs.replace(status, connected=services.settings.merged.connected)


class SetupHandler(ApiHandler):
    """Setup status."""

    @operation(
        "/api/setup",
        Right.AGENT,
        "Get the setup status",
        response=SetupStatus,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def get(self) -> None:
        """`isNew` is true until a site, opening hours or a conversation exists.

        `oldNodes`, `nodesWithoutMasking` and `nodesWithoutChannels` are always empty.
        `restoreHold` is true while a restore is waiting for confirmation. `connected` has the
        optional features that are set up, by settings section, each with a few facts for agents.
        """
        self.respond(await _read_status(self))


class FinishSetupHandler(ApiHandler):
    """Completes the initial setup."""

    @operation(
        "/api/setup/finish",
        Right.ADMIN,
        "Finish or skip the initial setup",
        response=SetupStatus,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self) -> None:
        await self.services.store.write(setup.mark_finished)
        self.respond(await _read_status(self))


class ConfirmRestoreHandler(ApiHandler):
    """Lifts the restore hold."""

    @operation(
        "/api/restore/confirm",
        Right.ADMIN,
        "Resume e-mail, messengers, webhooks and automatic deletion after a restore",
        response=SetupStatus,
        accounts_only=True,
    )
    async def post(self) -> None:
        await self.services.store.write(restore_hold.confirm, self.caller.user)
        self.respond(await _read_status(self))
