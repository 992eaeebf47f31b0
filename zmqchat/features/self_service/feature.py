"""What this feature adds to a node."""

import asyncio
from collections.abc import Iterator

from zmqchat.errors import StoreUnavailable
from zmqchat.features.record import Feature
from zmqchat.features.replies.library import Library
from zmqchat.features.self_service import api
from zmqchat.features.self_service.matcher import ArticleMatcher
from zmqchat.timeouts import scaled
from zmqchat.web.assets.html_pages import ArticleCheck
from zmqchat.web.rest.services import Services

_CHECK_TIMEOUT_S = scaled(0.25)  # the chat's page must load during a database outage


async def _may_have_articles(library: Library) -> bool:
    try:
        async with asyncio.timeout(_CHECK_TIMEOUT_S):
            replies = await library.read()
    except TimeoutError, StoreUnavailable:
        return True
    return any(reply.public for reply in replies)


def _components(services: Services) -> Iterator[object]:
    yield ArticleMatcher(services)
    yield ArticleCheck(lambda: _may_have_articles(services.component(Library)))


FEATURE = Feature(routes={"Articles in the chat": [api]}, components=_components)
