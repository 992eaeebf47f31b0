"""REST API for exporting and erasing one customer."""

from __future__ import annotations

import contextlib
from typing import Literal

import msgspec

from zmqchat.features.email.corrections import merged_senders
from zmqchat.features.privacy import customer_requests, ownership
from zmqchat.features.privacy.customer_requests import (
    CustomerRequests,
    ErasurePreview,
    ErasureProgress,
)
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts.read_log import ReadKind
from zmqchat.store.channels import contacts
from zmqchat.web.api.attachment import AttachmentHandler
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.cancelling import CancellingHandler
from zmqchat.web.rest.operations import operation
from zmqchat.web.rest.relay import RelayHandler

FILE_NAME = "customer.jsonl"


class ErasureRequest(msgspec.Struct):
    """The confirmation of an erasure, which cannot be undone."""

    confirm: Literal["erase"]
    email: str | None = None  # an address that the caller knows to be this person's


class CustomerExportHandler(AttachmentHandler, CancellingHandler):
    """All data about a customer, as a file."""

    @operation(
        "/api/customers/{user}/export",
        Right.ADMIN,
        "Download all data about a customer",
        response=bytes,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def get(self, user: str) -> None:
        """The JSON Lines of `zmqchat export --user`. The audit log records the export."""
        name = await self.checked_conversation(user)
        if self.request.method == "HEAD":
            await self.services.store.read(customer_requests.check_is_customer, name)
            self.set_attachment(FILE_NAME, "application/jsonl")
            return
        requests = self.services.component(CustomerRequests)
        async with contextlib.aclosing(requests.export(name, self.caller.user)) as chunks:
            first = await self.while_connected(anext(chunks))  # a refusal must precede the headers
            for one in await self.services.store.read(contacts.list_all, name):
                await self.log_read(ReadKind.EXPORTED, one, FILE_NAME)
            self.set_attachment(FILE_NAME, "application/jsonl")
            with self.streaming():
                await self.send(first)
                async for chunk in chunks:
                    await self.send(chunk)


class CustomerErasureHandler(RelayHandler, CancellingHandler):
    """Erases a customer."""

    work = "erasures"

    @operation(
        "/api/customers/{user}/erasure",
        Right.ADMIN,
        "Count the messages and files that erasing a customer would delete",
        query={"email": str},
        response=ErasurePreview,
        accounts_only=True,
        scope=Scope.ERASE,
    )
    async def get(self, user: str) -> None:
        """Without `email`, `conversations` is omitted if it is 1.

        Only conversations are counted. An address can own other data, such as a scheduled e-mail.
        """
        name = await self.checked_conversation(user)
        email = self.get_query_argument("email", None)
        address = "" if email is None else ownership.parse_address(email)
        store = self.services.store
        if address:
            await merged_senders.repair_on_node(store)  # its job may not have run yet
        preview = store.exports.read(customer_requests.preview, name, address, store.site_names)
        self.respond(await self.while_connected(preview))

    @operation(
        "/api/customers/{user}/erasure",
        Right.ADMIN,
        "Erase a customer",
        request=ErasureRequest,
        response=ErasureProgress,
        accounts_only=True,
        scope=Scope.ERASE,
    )
    async def post(self, user: str) -> None:
        """Deletes what `zmqchat erase` deletes; team members and bots are refused.

        `confirm` must be `"erase"`.

        If an e-mail address has threads, all its conversations are erased, in every mailbox.

        With `email`, so are that address's e-mails, and the chats that have verified it. `user`
        then need not exist. `unproven` lists the conversations that stay, because they are only
        linked, or have the address without proof or with a `+tag`. They may be other people's.

        The address's scheduled e-mails, drafts and set-aside mail are erased even if it has no
        conversation. `userProblem` is null, or says why `user` cannot be a customer's name.

        If `done` is false, the erasure continues in the background. Repeat the request within an
        hour, until it is true; that also restarts an erasure that was interrupted.
        """
        name = await self.checked_conversation(user)
        email = self.parse_body(ErasureRequest).email
        address = "" if email is None else ownership.parse_address(email)
        await self.relay_or_take_over()
        requests = self.services.component(CustomerRequests)
        admin = self.caller.user
        if address:
            self.respond(await requests.erase_person(name, address, admin))
        else:
            self.respond(ErasureProgress(await requests.erase(name, admin)))
