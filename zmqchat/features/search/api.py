"""REST API for search."""

from typing import Annotated, override

import msgspec

from zmqchat.features.search import customers, named_messages
from zmqchat.features.search.query import ConversationQuery
from zmqchat.features.search.records import FoundCustomer, FoundNote, Hit, MatchPage
from zmqchat.features.search.service import Search
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts import accounts
from zmqchat.store.accounts.read_log import ReadKind
from zmqchat.store.channels import contacts
from zmqchat.store.db.records import ConversationHead
from zmqchat.store.db.visibility import may_see
from zmqchat.store.queue.rows import read_rows
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.cancelling import CancellingHandler
from zmqchat.web.rest.operations import DisplayNames, bounded_int, operation

SEARCH_DEFAULT, SEARCH_MAX = 20, 100

_Limit = Annotated[int, msgspec.Meta(ge=1, le=SEARCH_MAX)]
_EXTRA = {
    "hasMore": bool,
    "next": str | None,
    "complete": bool,
    "displayNames": DisplayNames,
    "subjects": dict[str, str],
    "contacts": dict[str, str],
    "customers": list[FoundCustomer],
    "notes": list[FoundNote],
    "hasMoreNotes": bool,
    "named": list[Hit],
}


class SearchRequest(msgspec.Struct):
    """The parameters of `GET /api/search`."""

    q: str
    before: str | None = None
    limit: _Limit = SEARCH_DEFAULT
    named: _Limit | None = None


class FoundConversations(MatchPage, frozen=True):
    """A page of matches, and the list rows of the first ones. `time` is that of the search."""

    rows: list[ConversationHead]
    display_names: dict[str, str]
    list_version: int
    time: int


class ConversationSearchHandler(CancellingHandler):
    """The desk's palette, and its list when it has search text or dates."""

    auditors_may_post = True

    @override
    @operation(
        "/api/conversation-search",
        Right.AGENT,
        "Find conversations by words, address, dates and filters",
        request=ConversationQuery,
        response=FoundConversations,
        scope=Scope.READ,
        read_only=True,
    )
    async def post(self) -> None:
        """Return up to 500 `matches`, newest first, and the `rows` of up to 50. It changes nothing.

        In `q`, the first `ann@acme.example` or `@acme.example` outside quotation marks is the
        customer's exact address or domain. `unverified` marks customers who have not proved it. An
        address also finds the threads that came from it with a `+tag` in `Reply-To`. An address
        without a visible conversation is searched as text.

        Each other word can be in the subject, in the customer's name or address, or in one message
        or note that has all the remaining words. Quoted words must match exactly, apart from case
        and accents. A phone number's prefix and a leading `Re:` or `Fwd:` are ignored.

        The first page begins with up to four customers whom `q` names, marked `byName`. Names also
        match in their usual spellings, such as `mueller` and `obrien`. If `q` is the whole value of
        a customer's field, of at least four characters, the match has that `field`.

        With dates, the matching message or note must have been written from `since` to just before
        `until`. For other matches, any message or note counts. `filters` takes the values of
        `filter` in `/api/conversations`, and also `status:snoozed` and `label:ID`, on any topic.

        There are no further matches only if `next` is null, even if the page is short or empty.
        Otherwise pass it as `before`. A page has each conversation once, but a later page can
        repeat it for an older match. `complete: false` means that messages or fields are still
        being indexed.

        With `conversation`, the response has each of its matching messages and notes.
        """
        query = self.parse_body(ConversationQuery)
        await self.while_connected(self._search(query))

    async def _search(self, query: ConversationQuery) -> None:
        services = self.services
        version = services.chat.presence.version_for(self.caller)  # not newer than the rows
        now_ms = services.clock.now_ms()
        page = await services.component(Search).conversations(query, self.viewer)
        if query.q:
            await self.log_read(ReadKind.SEARCHED, detail=query.q)
        first = list(dict.fromkeys(match.conversation for match in page.matches[: query.rows]))
        rows, names = await self._read_rows(first)
        fields = msgspec.structs.asdict(page)
        found = FoundConversations(
            **fields, rows=rows, display_names=names, list_version=version, time=now_ms
        )
        await self.respond_large(found)

    async def _read_rows(self, order: list[str]) -> tuple[list[ConversationHead], dict[str, str]]:
        rows, names = await read_rows(self.services.store, order)
        viewer = self.viewer
        shown = {
            row.conversation: row
            for row in rows
            if may_see(viewer, row.case.team, row.case.assignee)
        }
        names = {name: names[name] for name in shown if name in names}
        return [shown[name] for name in order if name in shown], names


class SearchHandler(CancellingHandler):
    """Full-text search."""

    auditors_may_post = True

    @override
    @operation(
        "/api/search",
        Right.AGENT,
        "Search messages, notes and customers",
        query={
            "q": str,
            "before": str,
            "limit": bounded_int(SEARCH_MAX),
            "named": bounded_int(SEARCH_MAX),
        },
        response=list[Hit],
        extra=_EXTRA,
        scope=Scope.READ,
    )
    async def get(self) -> None:
        """Return the messages that contain all words of `q`, newest first.

        Search ignores case, accents, character widths, and spaces in phone numbers, and supports
        Chinese queries of two or more characters. `complete: false` means that messages are still
        being indexed, and older ones may be missing.

        To get the next page, pass `next` as `before`; it is null on the last page. Any page may
        contain fewer than `limit` messages, or none at all.

        The first page also has `customers`, matched by the beginning of any word of their name or
        e-mail address, or by the subject of a recent e-mail that the team began. New names and
        addresses become searchable after a few seconds. The first page also has up to `limit`
        internal `notes`, newest first, which are matched by the beginnings of words.

        If `q` includes a customer's name, the first page can also have that customer's messages
        that contain the other words. `named` is the maximum number of these extra messages. Only
        the newest 200 messages of at most ten customers are searched.

        `subjects` and `contacts` have the subject and the address of each e-mail conversation. An
        address with threads appears once in `customers`, with its newest thread. Those that only
        add a `+tag` to the address in `q` follow the other matches of names and addresses.
        """
        before = self.get_query_argument("before", None)
        request = SearchRequest(
            # Tornado removes control characters, which the search treats as spaces.
            q=self.get_query_argument("q", ""),
            before=before,
            limit=self.limit_argument(SEARCH_DEFAULT),
            named=None if before else self.int_argument("named"),
        )
        await self.while_connected(self._search(request))

    @override
    @operation(
        "/api/search",
        Right.AGENT,
        "Search messages, notes and customers, without the words in the URL",
        request=SearchRequest,
        response=list[Hit],
        extra=_EXTRA,
        scope=Scope.READ,
        read_only=True,
    )
    async def post(self) -> None:
        """The same as `GET`, whose URL a proxy may write to its log."""
        await self.while_connected(self._search(self.parse_body(SearchRequest)))

    async def _search(self, request: SearchRequest) -> None:
        query, before, limit = request.q, request.before or None, request.limit
        search = self.services.component(Search)
        results = await search.messages(query, before, limit, self.viewer)
        await self.log_read(ReadKind.SEARCHED, detail=query)
        store = self.services.store
        found = [] if before else await store.searches.read(customers.find, query, self.viewer)
        notes, has_more_notes = (
            ([], False) if before else await search.notes(query, limit, self.viewer)
        )
        named_limit = None if before else request.named
        named_hits = (
            await store.searches.read(named_messages.find, query, named_limit, self.viewer)
            if named_limit
            else []
        )
        names = {hit.conversation for hit in (*results.hits, *named_hits)}
        names |= {customer.user for customer in found}
        names |= {note.conversation for note in notes}
        display_names = await store.read(accounts.display_names, names)
        headings = (await store.read(contacts.read_headings, names)).items()
        await self.respond_large(
            results.hits,
            displayNames=display_names,
            subjects={name: one.subject for name, one in headings if one.subject},
            contacts={name: one.contact for name, one in headings if one.contact},
            hasMore=results.next is not None,
            next=results.next,
            complete=results.complete,
            customers=found,
            notes=notes,
            hasMoreNotes=has_more_notes,
            named=named_hits,
        )
