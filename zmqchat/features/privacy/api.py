"""REST API for the retention preview."""

from typing import Annotated, override

import msgspec

from zmqchat.config import Retention
from zmqchat.features.privacy import retention
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.cancelling import CancellingHandler
from zmqchat.web.rest.operations import operation

_Days = Annotated[int, msgspec.Meta(ge=1)] | None


class RetentionPeriods(msgspec.Struct, rename="camel"):
    """Retention periods in days; null retains the data indefinitely."""

    conversations_days: _Days = None
    files_days: _Days = None
    audit_days: _Days = None
    exact: bool = True


class RetentionPreviewHandler(CancellingHandler):
    """Previews the effect of retention periods before they are saved."""

    @override
    @operation(
        "/api/retention/preview",
        Right.ADMIN,
        "Count the data that retention periods would delete",
        request=RetentionPeriods,
        response=retention.RetentionPreview,
        accounts_only=True,
    )
    async def post(self) -> None:
        """`conversations` is the number of conversations that would lose any messages.

        With `exact: false`, counting stops above 10,000, and `moreConversations` is true.
        """
        fields = msgspec.structs.asdict(self.parse_body(RetentionPeriods))
        is_exact = fields.pop("exact")
        periods = Retention(**fields)
        now_ms = self.services.clock.now_ms()
        reports = self.services.store.reports
        preview = reports.read(retention.preview, periods, now_ms, is_exact=is_exact)
        self.respond(await self.while_connected(preview))
