"""REST API for a customer's orders."""

from collections.abc import Sequence
from typing import Annotated, Literal, override

import msgspec

from zmqchat.features.orders import queries
from zmqchat.features.orders.items import OrderItem
from zmqchat.features.orders.rules import EmailProof, OrderLookup, choose_lookup
from zmqchat.features.orders.settings import find_card, find_problem
from zmqchat.features.orders.shop import BUSY_RESULT, ShopAnswer, ShopClient
from zmqchat.outbound.outbound import RESTORE_HOLD_RESULT
from zmqchat.outbound.results import NotSent, SendResult
from zmqchat.protocol.customer_profile import MAX_EMAIL_CHARS, check_email
from zmqchat.protocol.names import get_customer_site
from zmqchat.store.accounts.read_log import ReadKind
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.cancelling import CancellingHandler
from zmqchat.web.rest.operations import operation

OrdersState = Literal["off", "unknown", "unproved", "ok", "failed", "busy", "held"]

_PATH = "/api/conversations/{user}/orders"
_NOT_SENT: dict[SendResult, OrdersState] = {BUSY_RESULT: "busy", RESTORE_HOLD_RESULT: "held"}


class OrdersRequest(msgspec.Struct):
    """The address to look up."""

    email: Annotated[str, msgspec.Meta(max_length=MAX_EMAIL_CHARS)] = ""


class CustomerOrders(msgspec.Struct, rename="camel"):
    """The shop's items for a customer; `omitted` counts those beyond the limit."""

    state: OrdersState
    items: Sequence[OrderItem] = ()
    omitted: int = 0
    email: str = ""
    unproved_email: str = ""
    cause: str = ""
    email_proof: EmailProof | None = None


class OrdersTestResult(SendResult, frozen=True):
    """The shop's items, or in `response` the cause of the failure."""

    items: Sequence[OrderItem] = ()


class OrdersHandler(CancellingHandler):
    """Looks up a customer in the shop."""

    @override
    @operation(
        _PATH, Right.AGENT, "Get a customer's orders", response=CustomerOrders, accounts_only=True
    )
    async def get(self, user: str) -> None:
        """Sends the shop only a user id or `email` that is [proved](../developers/orders.md).

        `state` is `ok`, or `failed` with a `cause`. Otherwise the shop was not asked: `off` if none
        is connected, `unknown` without an id or address, `unproved` with only an `unprovedEmail`,
        `busy` with too many lookups in progress, and `held` until a restore is confirmed.
        """
        self.respond(await self._look_up(await self.checked_conversation(user)))

    @override
    @operation(
        _PATH,
        Right.AGENT,
        "Get the orders of an unproved address",
        request=OrdersRequest,
        response=CustomerOrders,
        accounts_only=True,
    )
    async def post(self, user: str) -> None:
        """Works like GET unless `email` is the conversation's current `unprovedEmail`."""
        name = await self.checked_conversation(user)
        self.respond(await self._look_up(name, self.parse_body(OrdersRequest).email))

    async def _look_up(self, name: str, asked_email: str = "") -> CustomerOrders:
        services = self.services
        if (card := find_card(services.settings.merged)) is None:
            return CustomerOrders("off")
        if (shop := services.component(ShopClient)).is_busy:
            return CustomerOrders("busy", cause=BUSY_RESULT.summary)
        facts = await services.store.read(queries.read_facts, name, services.config)
        lookup = choose_lookup(facts, asked_email)
        if lookup == OrderLookup():
            return CustomerOrders("unknown")
        await self.log_read(ReadKind.OPENED, name)
        if not (lookup.user_id or lookup.email):
            return CustomerOrders("unproved", unproved_email=lookup.unproved_email)
        request = shop.look_up(card, get_customer_site(name), lookup)
        result, items, omitted = await self.while_connected(request)
        state: OrdersState = "ok" if result.ok else _NOT_SENT.get(result, "failed")
        cause = "" if result.ok else result.summary
        return CustomerOrders(
            state, items, omitted, lookup.email, lookup.unproved_email, cause, lookup.proof
        )


class OrdersTestHandler(CancellingHandler):
    """Tests the shop's endpoint."""

    @override
    @operation(
        "/api/orders/test",
        Right.ADMIN,
        "Send a test lookup to the shop",
        request=OrdersRequest,
        response=OrdersTestResult,
        accounts_only=True,
    )
    async def post(self) -> None:
        """Looks up `email`, or else `test@example.com`."""
        email, services = check_email(self.parse_body(OrdersRequest).email), self.services
        await services.settings.reload()  # another node may just have saved it
        problem = find_problem(services.settings.merged) or "the address or the secret is missing"
        answer = ShopAnswer(SendResult.not_sent(NotSent.INCOMPLETE, problem))
        if card := find_card(services.settings.merged):
            if email:
                await self.log_read(ReadKind.SEARCHED, detail=email)
            lookup = OrderLookup(email=email or "test@example.com", proof=EmailProof.NONE)
            request = services.component(ShopClient).look_up(card, "", lookup, is_test=True)
            answer = await self.while_connected(request)
        self.respond(OrdersTestResult(**msgspec.structs.asdict(answer.result), items=answer.items))
