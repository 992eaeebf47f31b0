"""Makes Playwright's routes catch every request that starts after they were added."""

import contextlib
import functools
import itertools
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from playwright.sync_api import BrowserContext, Error, Frame, Page, Route

Handler = Callable[[Route], object]

GONE = ("Execution context was destroyed", "Frame was detached", "has been closed")


@contextlib.contextmanager
def reliable_routes() -> Iterator[None]:
    """Replace `route` and `route_web_socket` of all pages and contexts."""
    with pytest.MonkeyPatch.context() as patch:
        for kind in (Page, BrowserContext):
            patch.setattr(kind, "route", functools.partialmethod(_add_route, kind.route))
            add_socket_route = functools.partialmethod(_add_socket_route, kind.route_web_socket)
            patch.setattr(kind, "route_web_socket", add_socket_route)
        yield


def _add_route(
    target: Page | BrowserContext,
    add: Callable[..., object],
    url: Any,
    handler: Handler,
    *,
    times: int | None = None,
) -> object:
    """Add a route, and wait until each open document uses it.

    Playwright returns when the browser knows the route. A renderer hears of it later, and until
    then its requests go to the server.
    """
    added = add(target, url, handler if times is None else _limit(handler, times))
    for frame in _loaded_frames(target):
        try:
            frame.evaluate("0")
        except Error as error:
            if not any(reason in error.message for reason in GONE):
                raise
    return added


def _add_socket_route(
    target: Page | BrowserContext, add: Callable[..., object], url: Any, handler: Any
) -> object:
    """Refuse a route that comes too late: Playwright installs it only in new documents."""
    assert not _loaded_frames(target), "route WebSockets before the page loads"
    return add(target, url, handler)


def _loaded_frames(target: Page | BrowserContext) -> list[Frame]:
    """Leave out frames without a document, which a test may be holding back."""
    pages = [target] if isinstance(target, Page) else target.pages
    return [frame for page in pages for frame in page.frames if frame.url.startswith("http")]


def _limit(handler: Handler, times: int) -> Handler:
    """Handle the first requests, and pass on the others.

    Playwright's own ``times`` ends the interception, and never reports a request that starts
    just then.
    """
    handlers = itertools.repeat(handler, times)

    def dispatch(route: Route) -> None:
        next(handlers, Route.fallback)(route)

    return dispatch
