"""REST API for the read log, which records who opened, searched or exported conversations."""

from typing import override

from zmqchat.protocol.client_events import MAX_NUMBER
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts import accounts, read_log
from zmqchat.store.db.paging import first_page
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler, check_user_name
from zmqchat.web.rest.operations import DisplayNames, bounded_int, operation

PAGE_DEFAULT, PAGE_MAX = 100, 500


class ReadLogHandler(ApiHandler):
    """The read log."""

    @override
    @operation(
        "/api/read-log",
        Right.AUDITOR,
        "List the read log, newest first",
        query={"before": bounded_int(MAX_NUMBER), "agent": str, "limit": bounded_int(PAGE_MAX)},
        response=list[read_log.ReadLogEntry],
        extra={"hasMore": bool, "displayNames": DisplayNames, "enabled": bool, "days": int},
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def get(self) -> None:
        """To get the next page, pass the last entry's `id` as `before`.

        `kind` is `opened`, `searched` or `exported`. `displayNames` has the customers' names;
        `enabled` and `days` are the current `read_log` settings.
        """
        limit = self.limit_argument(PAGE_DEFAULT)
        agent = self.get_query_argument("agent", "")
        store, settings = self.services.store, self.services.config.read_log
        entries = await store.read(
            read_log.list_entries,
            before=self.int_argument("before"),
            agent=check_user_name(agent) if agent else None,
            limit=limit + 1,
        )
        rows, has_more = first_page(entries, limit)
        customers = {row.conversation for row in rows if row.conversation is not None}
        names = await store.read(accounts.display_names, customers)
        await self.respond_large(
            rows, hasMore=has_more, displayNames=names, enabled=settings.enabled, days=settings.days
        )
