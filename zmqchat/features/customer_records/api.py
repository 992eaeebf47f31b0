"""REST API for the note, and this feature's part of the core's routes for customer details."""

from typing import override

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.customer_records import overview, queries
from zmqchat.protocol.customer_record import FieldChanges, check_note
from zmqchat.store.accounts import accounts
from zmqchat.store.db.visibility import Viewer
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation
from zmqchat.web.rest.services import Services


class CustomerNoteChange(msgspec.Struct, rename="camel", forbid_unknown_fields=True):
    """The new note, and the one that it replaces."""

    text: str
    if_text: str | None = None


class CustomerNoteHandler(ApiHandler):
    """The team's lasting note about a customer."""

    @override
    @operation(
        "/api/customers/{user}/note",
        Right.AGENT,
        "Set the team's note about a customer",
        request=CustomerNoteChange,
        response=None,
        accounts_only=True,
    )
    async def post(self, user: str) -> None:
        """`""` deletes the note. Read it with `GET /api/customers/{user}?record=1`.

        If the stored note is neither `ifText` nor the new one, the error is `setting_conflict`, and
        `data.current` has it. A thread that came `via` another sender gets 403.
        """
        name, change = await self.checked_conversation(user), self.parse_body(CustomerNoteChange)
        text, store = check_note(change.text), self.services.store
        if await store.write(queries.set_note, name, self.viewer, text, change.if_text):
            await _notify_desks(self.services, name)
        self.respond(None)


async def set_fields(
    services: Services, customer: str, viewer: Viewer, changes: FieldChanges
) -> dict[str, str]:
    store = services.store
    if problem := await store.read(store.find_receiver_problem, customer):
        raise Refused(ErrorCode.NOT_FOUND, problem)  # erasure by address would miss this record
    fields, has_changed = await store.write(queries.set_fields, customer, viewer, changes)
    if has_changed:
        await _notify_desks(services, customer)
    return fields


async def _notify_desks(services: Services, customer: str) -> None:
    showing = await services.store.read(overview.list_showing, customer)
    names = await services.store.read(accounts.display_names, showing)
    for name in showing:
        services.chat.hints.publish_customer(name, names.get(name, name))
