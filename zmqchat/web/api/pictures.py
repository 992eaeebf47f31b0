"""REST API for logos and profile pictures."""

from typing import override

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.file_types import FILE_TYPES, HEADER_BYTES, detect_format
from zmqchat.store.accounts import pictures
from zmqchat.store.db.records import PICTURE_PATH
from zmqchat.web.api.files import DOWNLOAD_CSP
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import HEX_ID, operation
from zmqchat.web.uploads.incoming_file import IncomingFile

MAX_PICTURE_BYTES = 60 * 1024
CACHE_S = 24 * 3600  # browsers show a deleted picture for at most this long
_TYPES = {
    FILE_TYPES[mime].file_format: mime
    for mime in ("image/png", "image/jpeg", "image/webp", "image/gif")
}


class UploadedPicture(msgspec.Struct):
    """A stored picture."""

    url: str  # a path, valid on every node


class PictureUploadHandler(ApiHandler):
    """Stores a picture."""

    auditors_may_post = True

    @override
    @operation(
        "/api/pictures",
        Right.AGENT,
        "Upload a logo or a profile picture",
        request=bytes,
        response=UploadedPicture,
        accounts_only=True,
    )
    async def post(self) -> None:
        """The body is a PNG, JPEG, WebP or GIF of at most 60 KiB.

        Use the `url` in a profile or as a logo within a week; unused pictures are deleted.
        """
        self.respond(await store_upload(self, MAX_PICTURE_BYTES))


class PictureHandler(ApiHandler):
    """Serves a picture; cross-origin requests are allowed."""

    @override
    @operation(
        PICTURE_PATH + "{id}",
        Right.ANYBODY,
        "Get an uploaded picture",
        response=bytes,
        accounts_only=True,
        for_sites=True,
        params={"id": HEX_ID},
    )
    async def get(self, key: str) -> None:
        picture = await self.services.store.read(pictures.find, key)
        if picture is None:
            raise Refused(ErrorCode.NOT_FOUND, "no such picture")
        self.services.limiter.requests.charge_response(self.request, len(picture.data))
        self.set_header("Content-Type", picture.type)
        self.set_header("Content-Security-Policy", DOWNLOAD_CSP)
        self.set_header("Cross-Origin-Resource-Policy", "cross-origin")
        self.set_header("Cache-Control", f"public, max-age={CACHE_S}, immutable")
        self.finish(picture.data)


async def store_upload(handler: ApiHandler, max_bytes: int) -> UploadedPicture:
    services, user = handler.services, handler.caller.user
    services.limiter.requests.check_upload(handler.request, user)
    picture = read_picture(handler.request.body, max_bytes)
    return UploadedPicture(await services.store.write(pictures.add, picture, user))


def read_picture(body: bytes, max_bytes: int) -> pictures.Picture:
    """Validate a picture and remove its metadata.

    Raises `Refused` if the picture is too large, corrupt or in an unsupported format.
    """
    if len(body) > max_bytes:
        raise Refused(ErrorCode.FILE_TOO_LARGE, f"expected at most {max_bytes} bytes")
    mime = _TYPES.get(detect_format(body[:HEADER_BYTES]))
    if mime is None:
        raise Refused(ErrorCode.FILE_TYPE, "expected a PNG, JPEG, WebP or GIF picture")
    incoming = IncomingFile(mime, "", [mime], max_bytes)
    return pictures.Picture(mime, b"".join([*incoming.feed(body), *incoming.finish()]))
