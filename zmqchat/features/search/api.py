"""REST API for search."""

from __future__ import annotations

from zmqchat.features.search import customers, named_messages
from zmqchat.features.search.records import FoundCustomer, FoundNote, Hit
from zmqchat.features.search.service import Search
from zmqchat.store.accounts import accounts
from zmqchat.store.accounts.read_log import ReadKind
from zmqchat.store.channels import contacts
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.cancelling import CancellingHandler
from zmqchat.web.rest.operations import DisplayNames, bounded_int, operation

SEARCH_DEFAULT, SEARCH_MAX = 20, 100


class SearchHandler(CancellingHandler):
    """Full-text search."""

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
        extra={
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
        },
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
        address with threads appears once in `customers`, with its newest thread.
        """
        await self.while_connected(self._search())

    async def _search(self) -> None:
        limit = self.limit_argument(SEARCH_DEFAULT, SEARCH_MAX)
        before = self.get_query_argument("before", None) or None
        # Tornado removes control characters, which the search treats as spaces.
        query = self.get_query_argument("q", "")
        search = self.services.component(Search)
        results = await search.messages(query, before, limit, self.viewer)
        await self.log_read(ReadKind.SEARCHED, detail=query)
        store = self.services.store
        found = [] if before else await store.searches.read(customers.find, query, self.viewer)
        notes, has_more_notes = (
            ([], False) if before else await search.notes(query, limit, self.viewer)
        )
        named_limit = None if before else self.int_argument("named", 1, SEARCH_MAX)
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
