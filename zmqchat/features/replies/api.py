"""REST API for saved replies and articles."""

from typing import Annotated, override

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.replies import queries, rules, sections
from zmqchat.features.replies.records import (
    DETAILS,
    Reply,
    ReplyAuthor,
    ReplyFields,
    Section,
    SectionChange,
    Texts,
)
from zmqchat.features.replies.rules import MAX_LANGUAGES
from zmqchat.protocol.names import parse_name
from zmqchat.protocol.scopes import Scope
from zmqchat.web.api.pictures import UploadedPicture, store_upload
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation
from zmqchat.web.server.http import MAX_MESSAGE_BODY_BYTES


class ReplyChange(ReplyFields, kw_only=True):
    """A new or changed saved reply."""

    previous_name: str | None = msgspec.field(default=None, name="insteadOf")
    texts: Annotated[Texts, msgspec.Meta(max_length=MAX_LANGUAGES)] | None = None
    if_version: int | None = msgspec.field(default=None, name="ifVersion")
    for_key: Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{32}$", max_length=32)] | None = (
        msgspec.field(default=None, name="forKey")
    )


def _reply_texts(body: ReplyChange) -> Texts | None:
    """Return the new texts, or None if the request changes only other fields."""
    if body.texts is not None:
        return rules.parse_languages("texts", body.texts)
    if body.previous_name is None and all(getattr(body, name) is None for name in DETAILS):
        raise Refused(ErrorCode.BAD_ARGUMENT, "expected texts; to delete a reply, send texts: {}")
    return None


def get_author(handler: ApiHandler) -> ReplyAuthor:
    caller = handler.caller
    address = handler.services.access.proxies.client_address(handler.request)
    return ReplyAuthor(caller.user, address, caller.is_admin or caller.is_team_lead)


class RepliesHandler(ApiHandler):
    """Saved replies."""

    returned_type = Reply

    @override
    @operation(
        "/api/replies",
        Right.AGENT,
        "List the saved replies",
        response=list[Reply],
        scope=(Scope.READ, Scope.ADMIN),
    )
    async def get(self) -> None:
        await self.respond_large(await self.services.store.read(queries.read))

    @override
    @operation(
        "/api/replies",
        Right.AGENT,
        "Save, rename or delete a reply",
        request=ReplyChange,
        response=Reply,
        scope=Scope.ADMIN,
        max_body=MAX_MESSAGE_BODY_BYTES,
    )
    async def post(self) -> None:
        """To rename a reply, send its old name as `insteadOf`. To delete it, send `texts: {}`.

        `texts` maps language tags to texts, and replaces all languages.

        `texts`, `titles`, `public`, `slug`, `section`, `sites` and `questions` are unchanged if
        omitted. A request with none of them and without `insteadOf` fails with `bad_argument`.
        If `ifVersion` is not the stored `version`, the request fails with `setting_conflict`.
        `key`, `version`, `uses`, `formerSlugs` and `updated` are ignored.

        `forKey` makes a request with `ifVersion` safe to repeat. It is the reply's `key`, which the
        caller chooses for a new reply. An outdated request then succeeds if it changes nothing.
        For at least a day, a key creates no second reply: that fails with `client_id_reused`.

        A `public` reply is an article. Only team leads and admins can publish, change or delete
        one, and it cannot contain placeholders or blanks. A `slug` that is in use gets a number.
        """
        body = self.parse_body(ReplyChange)
        if body.sites:
            await self._check_sites(body.sites)
        reply = await self.services.store.write(
            queries.save,
            parse_name(body.name),
            _reply_texts(body),
            replaces=body.previous_name,
            key=body.for_key,
            version=body.if_version,
            author=get_author(self),
            **{name: getattr(body, name) for name in DETAILS},
        )
        self.respond(reply)

    async def _check_sites(self, sites: list[str]) -> None:
        """Reject unknown sites, except for deleted ones that replies still list."""
        if unknown := {site for site in sites if not self.services.config.find_site(site)}:
            replies = await self.services.store.read(queries.read)
            if unknown := unknown.difference(*(reply.sites for reply in replies)):
                raise Refused(ErrorCode.BAD_ARGUMENT, f"there is no site {min(unknown)[:64]!r}")


class ReplySectionsHandler(ApiHandler):
    """The sections of the help centre."""

    @override
    @operation(
        "/api/replies/sections",
        Right.AGENT,
        "List the sections",
        response=list[Section],
        scope=(Scope.READ, Scope.ADMIN),
    )
    async def get(self) -> None:
        self.respond(await self.services.store.read(queries.read_sections))

    @override
    @operation(
        "/api/replies/sections",
        Right.LEAD,
        "Add, change, move or delete a section",
        request=SectionChange,
        response=list[Section],
        scope=Scope.ADMIN,
        max_body=MAX_MESSAGE_BODY_BYTES,
    )
    async def post(self) -> None:
        """Without `key`, a section is added. `position` counts from 0.

        The articles of a deleted section stay public. The response lists all sections in order.
        """
        change = self.parse_body(SectionChange)
        self.respond(await self.services.store.write(sections.save, change, get_author(self)))


class ReplyPictureHandler(ApiHandler):
    """Stores a picture for a reply."""

    @override
    @operation(
        "/api/replies/pictures",
        Right.AGENT,
        "Upload a picture for a reply or an article",
        request=bytes,
        response=UploadedPicture,
        accounts_only=True,
        max_body=MAX_MESSAGE_BODY_BYTES,
    )
    async def post(self) -> None:
        """The body is a PNG, JPEG, WebP or GIF of at most 200 KiB.

        Use the `url` in a reply within a week; unused pictures are deleted. Anyone who knows it
        can see the picture.
        """
        self.respond(await store_upload(self, rules.MAX_PICTURE_BYTES))
