"""The rating that a customer gives through the thumbs in an e-mail."""

from typing import Annotated, override

import msgspec

from zmqchat.protocol.cases import Rating
from zmqchat.protocol.client_events import MAX_NUMBER, Rate
from zmqchat.protocol.event_decoder import validate_rate
from zmqchat.store.cases import cases
from zmqchat.store.channels import rating_tokens
from zmqchat.web.api.auth.sign_in import AuthHandler
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.operations import operation


class MailRating(msgspec.Struct, kw_only=True):
    """A rating, with the token from the e-mail's link. A chat mail's link also has a seq."""

    mail: str
    seq: Annotated[int, msgspec.Meta(ge=1, le=MAX_NUMBER)] | msgspec.UnsetType = msgspec.UNSET
    rating: Rating
    msg: str = ""


class MailRatingHandler(AuthHandler):
    """Rates a conversation without opening it."""

    @override
    @operation(
        "/api/mail/rating",
        Right.ANYBODY,
        "Rate a conversation with the link from an e-mail",
        request=MailRating,
        response=None,
        accounts_only=True,
    )
    async def post(self) -> None:
        """It is `forbidden` if the conversation is open again, or has a later answer.

        An empty `msg` keeps the comment of the rating that is replaced.
        """
        body, services = self.parse_body(MailRating), self.services
        rate = validate_rate(Rate(body.rating, body.msg))
        customer, seq = await self._find_answer(body)
        services.limiter.requests.check_customer_update(customer)
        comment = services.store.mask(rate.msg)
        change = await services.store.write(cases.rate, customer, rate.rating, comment, seq)
        services.chat.cases.publish(customer, *change)
        self.respond(None)

    async def _find_answer(self, body: MailRating) -> tuple[str, int]:
        """Return the conversation and the seq of the answer that is rated."""
        if body.seq is not msgspec.UNSET:
            link = await self.sign_ins.check_mail_link(body.mail, self.request)
            return link.identity.user, body.seq
        claims = self.sign_ins.check_rating_link(body.mail, self.request)
        answer = await self.services.store.read(rating_tokens.read_answer, claims)
        return answer.conversation, answer.seq
