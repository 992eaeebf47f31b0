"""REST API for finding conversations: lists, online customers and read marks."""

from __future__ import annotations

import heapq
from typing import Literal

import msgspec

from zmqchat.cluster.online import OnlineStatus
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import MAX_NUMBER
from zmqchat.protocol.names import MAX_NAME_CHARS
from zmqchat.store.accounts import accounts
from zmqchat.store.db.paging import first_page
from zmqchat.store.db.records import ConversationHead
from zmqchat.store.messages import conversations
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import DisplayNames, Only, bounded_int, operation

LIST_DEFAULT, LIST_MAX = 200, 1000


class OnlineHandler(ApiHandler):
    """Customers who are online on any node."""

    @operation(
        "/api/online",
        Right.AGENT,
        "List the customers who are online",
        query={"after": str, "limit": bounded_int(LIST_MAX)},
        response=list[str],
        extra={
            "unknown": list[str],
            "hasMore": bool,
            "online": int,
            "listVersion": int,
            "node": str,
            "displayNames": DisplayNames,
        },
    )
    async def get(self) -> None:
        """Return sorted names. The list starts after the name in `after`.

        `unknown` lists the returned customers whose node may be down. `listVersion` is specific to
        the responding `node`.
        """
        after = self.get_query_argument("after", "")
        limit = self.limit_argument(LIST_DEFAULT, LIST_MAX)
        online, version = await self.services.chat.presence.online_for(self.caller)
        candidates = heapq.nsmallest(limit + 1, (name for name in online if name > after))
        names = candidates[:limit]
        extra = {
            "unknown": [name for name in names if online[name] is OnlineStatus.UNKNOWN],
            "hasMore": len(candidates) > limit,
            "online": len(online),
            "listVersion": version,
            "node": self.services.cluster.peers.own.name,
        }
        display_names = await self.services.store.read(accounts.display_names, names)
        await self.respond_large(names, displayNames=display_names, **extra)


class ConversationsHandler(ApiHandler):
    """The desk's conversation lists."""

    @operation(
        "/api/conversations",
        Right.AGENT,
        "List conversations, most recently changed first",
        query={
            "before": str,
            "limit": bounded_int(LIST_MAX),
            "label": bounded_int(MAX_NUMBER),
            "list": Literal["all", "waiting", "mine", "snoozed"],
        },
        response=list[ConversationHead],
        extra={"hasMore": bool, "listVersion": int, "displayNames": DisplayNames},
    )
    async def get(self) -> None:
        """`list` selects the conversations, and `label` filters them by their current topic.

        `waiting` returns those with a waiting customer, longest wait first. `mine` returns those
        that are assigned to the caller and not done, and `snoozed` those that are snoozed.
        """
        limit = self.limit_argument(LIST_DEFAULT, LIST_MAX)
        before = self.get_query_argument("before", None) or None
        label = self.int_argument("label", 1, MAX_NUMBER)
        version = self.services.chat.presence.version_for(self.caller)
        list_name, store = self.get_query_argument("list", "all"), self.services.store
        if list_name == "waiting":
            results = await store.read(
                conversations.list_waiting,
                before=before,
                limit=limit + 1,
                label=label,
                viewer=self.viewer,
            )
        elif list_name in ("all", "mine", "snoozed"):
            assignee = self.caller.user if list_name == "mine" else None
            results = await store.read(
                conversations.list_heads,
                before=before,
                limit=limit + 1,
                assignee=assignee,
                only_snoozed=list_name == "snoozed",
                label=label,
                viewer=self.viewer,
            )
        else:
            excerpt = list_name[:MAX_NAME_CHARS]
            raise Refused(
                ErrorCode.BAD_ARGUMENT, f"list: expected all, waiting, mine or snoozed: {excerpt!r}"
            )
        rows, has_more = first_page(results, limit)
        names = await self.services.store.read(
            accounts.display_names, [row.conversation for row in rows]
        )
        await self.respond_large(rows, displayNames=names, hasMore=has_more, listVersion=version)


class ReadMarks(msgspec.Struct, rename="camel"):
    """The last message of a conversation, and the last one that each side has read."""

    conversation: str
    last_seq: int
    customer_read_seq: int
    desk_read_seq: int


class WatermarksHandler(ApiHandler):
    """Read marks."""

    @operation(
        "/api/conversations/{user}",
        Right.SIGNED_IN,
        "Get a conversation's last sequence number and read marks",
        only=Only.OWNER_OR_AGENT,
        response=ReadMarks,
    )
    async def get(self, user: str) -> None:
        conversation = await self.checked_conversation(user)
        states = await self.services.store.read(conversations.get_states, [conversation])
        self.respond(ReadMarks(conversation, *(states[0][1:4] if states else (0, 0, 0))))


class OwnMessagesHandler(ApiHandler):
    """Authorship. Messages name their agent only by display name, which is not unique."""

    @operation(
        "/api/conversations/{user}/own-messages",
        Right.AGENT,
        "List the sequence numbers of the caller's own messages",
        response=list[int],
    )
    async def get(self, user: str) -> None:
        """Only the conversation's newest 200 messages are considered."""
        conversation, store = await self.checked_conversation(user), self.services.store
        self.respond(await store.read(conversations.list_own_seqs, conversation, self.caller.user))
