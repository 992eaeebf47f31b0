"""REST API for exporting and erasing one customer."""

import contextlib
from typing import Literal, override

import msgspec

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


def _parse_email(email: str | None) -> str:
    return "" if email is None else ownership.parse_address(email)


class CustomerExportHandler(AttachmentHandler, CancellingHandler):
    """All data about a customer, as a file."""

    @override
    @operation(
        "/api/customers/{user}/export",
        Right.ADMIN,
        "Download all data about a customer",
        query={"email": str},
        response=bytes,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def get(self, user: str) -> None:
        """The JSON Lines of `zmqchat export --user`. The audit log records the export.

        It includes the same data as an erasure with this `email`, whose preview lists it.
        Other people's e-mails and files are only counted, in a last line of the kind `left out`.
        """
        name = await self.checked_conversation(user)
        address, store = _parse_email(self.get_query_argument("email", None)), self.services.store
        await store.read(customer_requests.check_is_customer, name)
        if self.request.method == "HEAD":
            self.set_attachment(FILE_NAME, "application/jsonl")
            return
        requests = self.services.component(CustomerRequests)
        found = await self.while_connected(store.exports.read(ownership.find, [name], address))
        names = [name, *found.proven]
        export = requests.export(names, address, found.addresses, self.caller.user)
        async with contextlib.aclosing(export) as chunks:
            first = await self.while_connected(anext(chunks))  # a refusal must precede the headers
            for member in names:
                for one in await store.read(contacts.list_all, member):
                    await self.log_read(ReadKind.EXPORTED, one, FILE_NAME)
            self.set_attachment(FILE_NAME, "application/jsonl")
            with self.streaming():
                await self.send(first)
                async for chunk in chunks:
                    await self.send(chunk)


class CustomerErasureHandler(RelayHandler, CancellingHandler):
    """Erases a customer."""

    work = "erasures"

    @override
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
        """The lists are those that the erasure returns.

        Only conversations are counted. An address can own other data, such as a scheduled e-mail.
        """
        name = await self.checked_conversation(user)
        address = _parse_email(self.get_query_argument("email", None))
        store = self.services.store
        preview = store.exports.read(customer_requests.preview, name, address, store.site_names)
        self.respond(await self.while_connected(preview))

    @override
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

        The erasure includes the e-mails of the customer's verified addresses, in every mailbox,
        and the other data of those addresses. It includes no data of an address that another
        account has verified too, or whose e-mails an agent has unlinked from the customer.

        With `email`, it includes that address's e-mails, and all chats that have verified it.
        `user` then need not exist. The address's scheduled e-mails, drafts and set-aside mail are
        erased even if it has no conversation.

        `proven` lists the further conversations that are erased, and `addresses` the person's own
        addresses, also those without a conversation. `unproven` lists the conversations that stay,
        because they are only linked, or their address is shared, not verified or has a `+tag`. They
        may be other people's. One thread stands for all threads of its address. `userProblem` is
        null, or says why `user` cannot be a customer's name.

        If `done` is false, the erasure continues in the background. Repeat the request within an
        hour, until it is true; that also restarts an erasure that was interrupted.
        """
        name = await self.checked_conversation(user)
        address = _parse_email(self.parse_body(ErasureRequest).email)
        await self.relay_or_take_over()
        requests = self.services.component(CustomerRequests)
        self.respond(await requests.erase(name, address, self.caller.user))
