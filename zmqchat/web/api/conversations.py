"""REST API for finding conversations: lists, online customers, read marks and polling."""

import heapq
from typing import Any, Literal, NamedTuple, override

import msgspec

from zmqchat.chat.sessions.permissions import Identity
from zmqchat.cluster.online import OnlineStatus
from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.protocol.cases import Turn
from zmqchat.protocol.client_events import MAX_NUMBER, MarkRead, Number, Position, Role
from zmqchat.protocol.customer_profile import MAX_EMAIL_CHARS
from zmqchat.protocol.names import MAX_NAME_CHARS
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import bot_work
from zmqchat.store.cases.topics import has_label
from zmqchat.store.channels import contacts
from zmqchat.store.db.clock import is_cursor_in_future
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import first_page
from zmqchat.store.db.read_order import Urgency
from zmqchat.store.db.records import ConversationHead
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages import changes, conversation_lists, conversations, list_filters
from zmqchat.store.messages.changes import ConversationChanges
from zmqchat.store.messages.excerpts import MAX_EXCERPT_CHARS, shorten_messages
from zmqchat.store.queue import listing
from zmqchat.store.queue.deadlines import with_deadlines
from zmqchat.store.queue.reader import QueueFilter
from zmqchat.store.queue.rows import describe_rows
from zmqchat.web.auth.authentication import OpenAuthenticator
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.conversation import ConversationHandler
from zmqchat.web.rest.handler import ApiHandler, check_user_name
from zmqchat.web.rest.operations import DisplayNames, Only, bounded_int, operation

LIST_DEFAULT, LIST_MAX = 200, 1000
MAX_NAMED_CONVERSATIONS = 50
_FILTER_ARGUMENTS = ("team", "assignee", "channel")
_LIST_BY_ORDER = {"queue": "waiting", "wake": "snoozed"}


class OnlineHandler(ApiHandler):
    """Customers who are online on any node."""

    @override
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
        scope=Scope.READ,
    )
    async def get(self) -> None:
        """Return sorted names. The list starts after the name in `after`.

        `unknown` lists the returned customers whose node may be down. `listVersion` is specific to
        the responding `node`.
        """
        after = self.get_query_argument("after", "")
        limit = self.limit_argument(LIST_DEFAULT)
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


class _ListQuery(NamedTuple):
    """The arguments that every list accepts."""

    order: str
    excerpt_chars: int | None
    conditions: list[Any]
    limit: int
    before: str | None
    label: int | None

    @property
    def read_limit(self) -> int:
        return self.limit + 1  # the extra row shows whether there are more


class ConversationsHandler(ApiHandler):
    """The desk's conversation lists."""

    @override
    @operation(
        "/api/conversations",
        Right.AGENT,
        "List conversations, most recently changed first",
        query={
            "before": str,
            "limit": bounded_int(LIST_MAX),
            "label": bounded_int(MAX_NUMBER),
            "list": Literal["all", "waiting", "mine", "snoozed"],
            "order": Literal["queue", "wake"],
            "team": str,
            "assignee": str,
            "channel": str,
            "conversation": list[str],
            "contact": str,
            "only": list[str],
            "excerpt": bounded_int(MAX_EXCERPT_CHARS),
            "filter": list[str],
            "reserved": Literal["exclude"],
        },
        response=list[ConversationHead],
        extra={
            "excludedAssignees": list[str],
            "hasMore": bool,
            "listVersion": int,
            "rulesVersion": str,
            "displayNames": DisplayNames,
        },
        scope=Scope.READ,
    )
    async def get(self) -> None:
        """`list` selects the conversations, and `label` filters them.

        `waiting` returns those with a waiting customer, longest wait first. `mine` returns those
        that are assigned to the caller and not done, and `snoozed` those that are snoozed.

        In `waiting` and `mine`, `label` matches the current topic, whose labels are `case.labels`.
        In the other lists it matches any topic, so also a row's `earlierLabels`.

        `order=queue` implies `waiting`, uses [the desk's order](../owners/queue.md#the-order), and
        fills each row's [`queue`](inbox-rules.md#rows-of-the-queue). A row whose place changes
        between two pages can be missed or repeated. `rulesVersion` changes with the targets and
        opening hours, and so do deadlines.

        The row of an e-mail conversation has its address as `contact`, and a thread has a
        `subject`. Any list can be limited to one `contact`, and to the conversations named by
        `only` or by `conversation`, which can be repeated 50 times.

        `filter` narrows any list, and can be repeated 90 times: `assignee:NAME` and `team:ID`
        (empty for none), `channel:KIND`, `status:open` (neither done nor snoozed), `status:urgent`,
        `status:done` and `status:blocked`. A leading `-` negates it. The arguments `assignee`,
        `team` and `channel` (`chat`, `email`, `telegram` and so on) work like these filters.

        `reserved=exclude` leaves out the conversations of the caller's colleagues who are available
        or have only just left, and names them in `excludedAssignees`. For a person, it also leaves
        out those that a bot is working on.

        `order=wake` implies `snoozed`, and starts with the next to wake up.

        `unread` counts the messages after `deskReadSeq`, except withdrawn ones and `noticeSeqs`:
        the notices and automatic messages to the customer since the last answer. The desk also
        leaves out those up to `answeredSeq`: the newest answer, or the last of the automatic
        messages that directly follow it. It is 0 unless it is greater than `deskReadSeq`.

        `excerpt` cuts longer messages to this many characters of plain text, at most 1,000.
        """
        query = self._parse_query()
        excluded = self._list_excluded_assignees()
        if excluded:
            query.conditions.append(list_filters.exclude_assignees(excluded))
        if self.get_query_argument("reserved", "") and self.caller.role is not Role.BOT:
            query.conditions.append(~bot_work.is_reserved(self.services.clock.now_ms()))
        store = self.services.store
        # Both versions are taken first, so that neither is newer than the rows.
        version = self.services.chat.presence.version_for(self.caller)
        rules_version = self.services.chat.queue.rules_version
        if query.order == "queue":
            results = await self._read_queue(query)
        else:
            results = await self._read_list(query)
        cases = await with_deadlines(store, {row.conversation: row.case for row in results})
        results = [msgspec.structs.replace(row, case=cases[row.conversation]) for row in results]
        if query.excerpt_chars is not None:
            results = [shorten_messages(row, query.excerpt_chars) for row in results]
        rows, has_more = first_page(results, query.limit)
        rows, names = await store.read(describe_rows, rows)
        await self.respond_large(
            rows,
            displayNames=names,
            hasMore=has_more,
            listVersion=version,
            rulesVersion=rules_version,
            excludedAssignees=excluded,
        )

    def _list_excluded_assignees(self) -> list[str]:
        text = self.get_query_argument("reserved", "")
        if text not in ("", "exclude"):
            raise InvalidField("reserved", f"expected exclude: {text[:20]!r}")
        return self.services.chat.availability.list_reserving(self.caller.user) if text else []

    def _parse_query(self) -> _ListQuery:
        return _ListQuery(
            order=self._order_argument(),
            excerpt_chars=self.int_argument("excerpt"),
            conditions=self._parse_conditions(),
            limit=self.limit_argument(LIST_DEFAULT),
            before=self.get_query_argument("before", None) or None,
            label=self.int_argument("label"),
        )

    async def _read_queue(self, query: _ListQuery) -> list[ConversationHead]:
        queue = self.services.chat.queue
        context = queue.context(self.services.clock.now_ms())._replace(
            left_ago_ms=queue.left_ago_ms()
        )
        names = self._names_argument("conversation") or None  # saves a scan of the queue
        selection = QueueFilter(self.viewer, query.label, names=names, conditions=query.conditions)
        return await self.services.store.read(
            listing.list_heads, context, selection, before=query.before, limit=query.read_limit
        )

    async def _read_list(self, query: _ListQuery) -> list[ConversationHead]:
        store = self.services.store
        name = self.get_query_argument("list", "all")
        page: dict[str, Any] = {
            "before": query.before,
            "limit": query.read_limit,
            "label": query.label,
            "conditions": query.conditions,
            "viewer": self.viewer,
        }
        if query.order == "wake":
            return await store.read(conversation_lists.list_snoozed, **page)
        if name == "waiting":
            return await store.read(conversation_lists.list_waiting, **page)
        if name not in ("all", "mine", "snoozed"):
            excerpt = name[:MAX_NAME_CHARS]
            raise InvalidField("list", f"expected all, waiting, mine or snoozed: {excerpt!r}")
        return await store.read(
            conversation_lists.list_heads,
            assignee=self.caller.user if name == "mine" else None,
            only_snoozed=name == "snoozed",
            **page,
        )

    def _order_argument(self) -> str:
        order = self.get_query_argument("order", "")
        if not order:
            return ""
        if order not in _LIST_BY_ORDER:
            excerpt = order[:MAX_NAME_CHARS]
            raise InvalidField("order", f"expected queue or wake: {excerpt!r}")
        implied = _LIST_BY_ORDER[order]
        if self.get_query_argument("list", implied) != implied:
            raise Refused(ErrorCode.BAD_ARGUMENT, f"order: {order} requires list={implied}")
        return order

    def _parse_conditions(self) -> list[Any]:
        conditions = list_filters.parse_filters(self.get_query_arguments("filter"))
        for key in _FILTER_ARGUMENTS:
            values = self._names_argument(key)
            conditions += list_filters.parse_filters([f"{key}:{value}" for value in values])
        for key in ("only", "conversation"):
            if names := self._names_argument(key):
                conditions.append(list_filters.select_named(names))
        if (contact := self.get_query_argument("contact", None)) is not None:
            if not 0 < len(contact) <= MAX_EMAIL_CHARS:
                raise InvalidField("contact", f"expected 1 to {MAX_EMAIL_CHARS} characters")
            conditions.append(list_filters.select_named(contacts.select_customers(contact.lower())))
        return conditions

    def _names_argument(self, key: str) -> list[str]:
        names = self.get_query_arguments(key)
        if any(len(name) > MAX_NAME_CHARS for name in names):
            raise Refused(ErrorCode.BAD_ARGUMENT, f"{key}: at most {MAX_NAME_CHARS} characters")
        if len(names) > MAX_NAMED_CONVERSATIONS:
            raise Refused(ErrorCode.BAD_ARGUMENT, f"{key}: at most {MAX_NAMED_CONVERSATIONS} names")
        return names


class ConversationCountHandler(ApiHandler):
    """The length of a list, of which the desk loads only a part."""

    @override
    @operation(
        "/api/conversation-count",
        Right.AGENT,
        "Count the waiting conversations, or the caller's own",
        query={
            "list": Literal["waiting", "mine"],
            "label": bounded_int(MAX_NUMBER),
            "filter": list[str],
        },
        response=int,
        scope=Scope.READ,
    )
    async def get(self) -> None:
        """These arguments work as in `/api/conversations`, but `list` defaults to `waiting`."""
        conditions = list_filters.parse_filters(self.get_query_arguments("filter"))
        label = self.int_argument("label")
        if label is not None:
            conditions.append(has_label(label))
        list_name = self.get_query_argument("list", "waiting")
        read = self.services.store.read
        if list_name == "waiting":
            self.respond(await read(list_filters.count_waiting, self.viewer, conditions))
        elif list_name == "mine":
            self.respond(await read(list_filters.count_assigned, self.caller.user, conditions))
        else:
            raise InvalidField("list", f"expected waiting or mine: {list_name[:MAX_NAME_CHARS]!r}")


class ReadMarks(msgspec.Struct, rename="camel"):
    """The last message of a conversation, and the last one that each side has read."""

    conversation: str
    last_seq: int
    customer_read_seq: int
    desk_read_seq: int


class WatermarksHandler(ConversationHandler[ReadMarks]):
    """Read marks."""

    @override
    def read_data(self, database: Database, name: str, _viewer: Viewer) -> ReadMarks:
        return ReadMarks(name, *conversations.read_marks(database, name))

    @override
    @operation(
        "/api/conversations/{user}",
        Right.SIGNED_IN,
        "Get a conversation's last sequence number and read marks",
        only=Only.OWNER_OR_AGENT,
        response=ReadMarks,
        for_sites=True,
        scope=Scope.READ,
        urgency=Urgency.ACTION,
    )
    async def get(self, user: str) -> None:
        self.respond(await self.read_conversation(user))


class PollRequest(msgspec.Struct, rename="camel"):
    """The position of the previous poll, and the customer's read mark."""

    database_epoch: str = ""
    after: Number = 0
    after_id: str = ""
    since: Number = 0
    read_seq: Number = 0


class PollResult(msgspec.Struct, rename="camel"):
    """A conversation's changes. The other fields are those of WELCOME."""

    changes: ConversationChanges
    node: str
    nodes: list[str]
    user: str
    desk: str
    desk_here: bool
    database_epoch: str
    time: int
    turn: Turn | msgspec.UnsetType = msgspec.UNSET  # as in TURN; only if a bot can answer


class PollHandler(ApiHandler):
    """Serves customers without a WebSocket. Its URL is constant, so one CORS preflight suffices."""

    @override
    @operation(
        "/api/conversations/{user}/poll",
        Right.SIGNED_IN,
        "Get a customer's new messages and edits, and set the read mark",
        only=Only.OWNER,
        request=PollRequest,
        response=PollResult,
        for_sites=True,
        urgency=Urgency.CHAT,
    )
    async def post(self, user: str) -> None:
        """For customers whose WebSockets are blocked. It responds at once.

        Start with `{}`. Then send the last response's `databaseEpoch`, its `changes.upTo` as
        `after`, `changes.upToId` as `afterId`, and its `time` as `since`. Repeat `readSeq` until
        `customerReadSeq` confirms it.

        Load the history whenever `changes.complete` is false: at the start, after a restore, and
        after more than 50 messages or edits, or 256 KiB of either. If `changes.contradicted` is
        true, the database has lost messages: first discard yours, and your `readSeq`.
        """
        services = self.services
        customer = self._identify_customer(check_user_name(user))
        name = customer.user
        body = self.parse_body(PollRequest)
        is_same_database = body.database_epoch == services.database_epoch
        now_ms = services.clock.now_ms()  # before reading, so that the next poll misses no edit
        has_position = is_same_database and not is_cursor_in_future(body.since, now_ms)
        position = Position(body.after, body.after_id) if has_position else None
        found = await services.store.read(changes.read, name, position, body.since)
        if not (found.up_to or customer.is_returning) and await services.store.is_erased(name):
            raise Refused(ErrorCode.ERASED)
        read_seq = min(body.read_seq, found.up_to)
        if is_same_database and not found.contradicted and read_seq > found.customer_read_seq:
            services.chat.delivery.mark_read_as(customer, MarkRead(name, read_seq))
        result = PollResult(
            changes=found,
            node=services.cluster.peers.own.name,
            nodes=services.access.origins.urls_for(
                self.request, services.cluster.peers.live_urls()
            ),
            user=name,
            desk=customer.desk,
            desk_here=await services.chat.desk_status.is_here_for_customer(name),
            database_epoch=services.database_epoch,
            time=now_ms,
            turn=await services.chat.cases.read_turn(name) or msgspec.UNSET,
        )
        await self.respond_large(result)

    def _identify_customer(self, name: str) -> Identity:
        authenticator = self.services.access.authenticator
        identity = self.caller
        if isinstance(authenticator, OpenAuthenticator):
            identity = authenticator.trust(name)
        if identity.is_agent or identity.user != name:
            raise Refused(ErrorCode.FORBIDDEN, "only its customer can poll a conversation")
        return identity


class OwnMessagesHandler(ConversationHandler[list[int]]):
    """Authorship. Messages name their agent only by display name, which is not unique."""

    @override
    def read_data(self, database: Database, name: str, viewer: Viewer) -> list[int]:
        return conversations.list_own_seqs(database, name, viewer.user)

    @override
    @operation(
        "/api/conversations/{user}/own-messages",
        Right.AGENT,
        "List the sequence numbers of the caller's own messages",
        response=list[int],
    )
    async def get(self, user: str) -> None:
        """Only the conversation's newest 200 messages are considered."""
        self.respond(await self.read_conversation(user))
