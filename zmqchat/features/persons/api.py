"""REST API for linking the conversations of one person."""

from collections.abc import Collection
from typing import override

import msgspec

from zmqchat.errors import InvalidField
from zmqchat.features.persons import decisions, graph, links, overview
from zmqchat.features.persons.decisions import LinkDecision
from zmqchat.features.persons.overview import PersonOverview, RelatedConversation
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts import accounts
from zmqchat.store.accounts.read_log import ReadKind
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import reading_once
from zmqchat.store.db.visibility import Viewer
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.conversation import ConversationHandler
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation

MAX_QUERY_CHARS = 254


@reading_once()
def read_if_complete(database: Database, name: str, viewer: Viewer) -> PersonOverview | None:
    """Return None if links must be added first."""
    return None if links.find_missing(database, name) else overview.read(database, name, viewer)


class PersonHandler(ConversationHandler[PersonOverview | None]):
    """The conversations that belong to the same person."""

    @override
    def read_data(self, database: Database, name: str, viewer: Viewer) -> PersonOverview | None:
        return read_if_complete(database, name, viewer)

    @override
    @operation(
        "/api/conversations/{user}/person",
        Right.AGENT,
        "List the linked conversations, and those that may be the same person's",
        response=PersonOverview,
        accounts_only=True,
        scope=Scope.READ,
    )
    async def get(self, user: str) -> None:
        """Both lists omit this conversation, and those that the caller may not see.

        `proven` means that both conversations have verified the same address, or that an import has
        given both to one site user (`sameUser`). `unproven` means that this is a chat whose visitor
        has not verified `unprovenAddress`, the address of a linked e-mail conversation.
        See [the rules](../agents/customers.md#link-conversations).

        An address with threads appears once, with its latest one. `threads` has up to 20 further
        conversations of this address and the linked ones, open ones first. `/api/conversations`
        lists all of a `contact`.
        """
        name, store = await self.checked_conversation(user), self.services.store
        person = await self.read_conversation(name)
        if person is None:
            await store.write(links.add_missing, name)
            await self._notify(await store.read(graph.find_members, name))
            person = await store.read(overview.read, name, self.viewer)
        await self._respond_with_person(name, person)

    @override
    @operation(
        "/api/conversations/{user}/person",
        Right.AGENT,
        "Link or unlink another conversation, or decline an offer",
        request=LinkDecision,
        response=PersonOverview,
        accounts_only=True,
    )
    async def post(self, user: str) -> None:
        """`unlink` also removes the conversations that are linked only through the other one.

        After `unlink` or `decline`, the two are neither offered nor linked automatically again.
        Repeating a request changes nothing. Desks get a `CUSTOMER` event for each conversation.
        """
        name, decision = await self.checked_conversation(user), self.parse_body(LinkDecision)
        decision.conversation = await self.checked_conversation(decision.conversation)
        store, agent = self.services.store, self.caller.user
        await self._notify(await store.write(decisions.apply, name, decision, agent, self.viewer))
        await self._respond_with_person(name, await store.read(overview.read, name, self.viewer))

    async def _respond_with_person(self, name: str, person: PersonOverview) -> None:
        if person.linked or person.offers or person.threads:
            await self.log_read(ReadKind.OPENED, name)
        self.respond(person)

    async def _notify(self, customers: Collection[str]) -> None:
        names = await self.services.store.read(accounts.display_names, customers)
        for name in customers:
            self.services.chat.hints.publish_customer(name, names.get(name, name))


class LinkCandidatesQuery(msgspec.Struct):
    """A customer's name or address."""

    q: str


class LinkCandidatesHandler(ApiHandler):
    """Finds a conversation to link."""

    auditors_may_post = True

    @override
    @operation(
        "/api/conversations/{user}/person/candidates",
        Right.AGENT,
        "Find conversations to link, by the customer's name or address",
        query={"q": str},
        response=list[RelatedConversation],
        accounts_only=True,
    )
    async def get(self, user: str) -> None:
        name = await self.checked_conversation(user)
        await self._search(name, self.get_query_argument("q", ""))

    @override
    @operation(
        "/api/conversations/{user}/person/candidates",
        Right.AGENT,
        "Find conversations to link, without the words in the URL",
        request=LinkCandidatesQuery,
        response=list[RelatedConversation],
        accounts_only=True,
        read_only=True,
    )
    async def post(self, user: str) -> None:
        """The same as `GET`, whose URL a proxy may write to its log."""
        name = await self.checked_conversation(user)
        await self._search(name, self.parse_body(LinkCandidatesQuery).q)

    async def _search(self, name: str, query: str) -> None:
        if len(query) > MAX_QUERY_CHARS:
            raise InvalidField(
                "q", f"expected at most {MAX_QUERY_CHARS} characters", reason="too_long"
            )
        await self.log_read(ReadKind.SEARCHED, detail=query)
        self.respond(await self.services.store.read(overview.search, name, query, self.viewer))
