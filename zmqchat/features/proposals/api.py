"""REST API for frequent answers, and for frequent questions without a reply."""

from typing import Annotated, override

import msgspec

from zmqchat.features.proposals import messages
from zmqchat.features.proposals.finder import ProposalFinder
from zmqchat.features.proposals.messages import Kind
from zmqchat.store.accounts.read_log import ReadKind
from zmqchat.store.db.ids import format_id
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation


class Proposal(msgspec.Struct):
    """A frequent text, and its number of customers. New messages can change its id."""

    id: str
    text: str
    customers: int


class ProposalDismissal(msgspec.Struct, forbid_unknown_fields=True):
    """The id of an entry to hide. An unknown id is ignored."""

    dismiss: Annotated[str, msgspec.Meta(pattern="^[0-7][0-9a-f]{15}$", max_length=16)]


class ReplyProposalsHandler(ApiHandler):
    """Answers that could become replies."""

    @override
    @operation(
        "/api/reply-proposals",
        Right.AGENT,
        "List answers that agents often write, most frequent first",
        response=list[Proposal],
    )
    async def get(self) -> None:
        """Words that differ between customers are replaced by `{?}`."""
        await _list(self, "answer", "frequent answers")

    @override
    @operation(
        "/api/reply-proposals",
        Right.AGENT,
        "Dismiss a proposed reply",
        request=ProposalDismissal,
        response=None,
    )
    async def post(self) -> None:
        await _dismiss(self, "answer")


class UnansweredQuestionsHandler(ApiHandler):
    """Questions that need a reply."""

    @override
    @operation(
        "/api/unanswered-questions",
        Right.LEAD,
        "List frequent questions that no reply fits, most frequent first",
        response=list[Proposal],
    )
    async def get(self) -> None:
        """Each `text` is one customer's wording, and may contain personal data."""
        await _list(self, "question", "unanswered questions")

    @override
    @operation(
        "/api/unanswered-questions",
        Right.LEAD,
        "Dismiss a frequent question",
        request=ProposalDismissal,
        response=None,
    )
    async def post(self) -> None:
        await _dismiss(self, "question")


async def _list(handler: ApiHandler, kind: Kind, log_detail: str) -> None:
    found = await handler.services.component(ProposalFinder).find(kind, handler.viewer)
    if found:
        await handler.log_read(ReadKind.SEARCHED, detail=log_detail)
    handler.respond([Proposal(format_id(one.source.id), one.text, one.customers) for one in found])


async def _dismiss(handler: ApiHandler, kind: Kind) -> None:
    message_id = int(handler.parse_body(ProposalDismissal).dismiss, 16)
    await handler.services.store.write(messages.dismiss, kind, handler.viewer, message_id)
    handler.respond(None)
