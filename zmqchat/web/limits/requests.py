"""Rate limits on REST requests, pages, uploads and new identities."""

import asyncio
import logging
import math

from tornado.httputil import HTTPServerRequest

from zmqchat.errors import Limited
from zmqchat.log import RateLimitedLog
from zmqchat.web.limits.context import LimitContext
from zmqchat.web.limits.proxies import PROBLEMS, peer_address
from zmqchat.web.limits.rates import Buckets, per_minute, per_second

log = logging.getLogger(__name__)

REQUESTS_BURST_S = 10.0  # an office may open many pages at once
RESPONSE_BYTES_PER_TOKEN = 16 * 1024  # this many response bytes count as one extra request
BLOCK_CHECKS_PER_MIN = 60  # of one blocked customer; further ones count like any request
SHARED_LIMIT_REPORT_S = 24 * 3600  # how long `zmqchat doctor` reports the problem "shared_limit"


class RequestLimiter:
    """Each ``check_`` method counts a request, and raises `Limited` if it is over the limit."""

    def __init__(self, context: LimitContext) -> None:
        self._context = context
        self._limits = limits = context.limits
        self._requests_by_address = per_second(limits.requests_per_address_per_s, REQUESTS_BURST_S)
        self._pages_by_address = per_second(limits.pages_per_address_per_s, REQUESTS_BURST_S)
        self._identities_by_address = per_minute(limits.identities_per_address_per_min)
        self._files = per_minute(limits.files_per_min)
        self._files_by_address = per_minute(limits.files_per_address_per_min)
        self._block_checks = per_minute(BLOCK_CHECKS_PER_MIN)
        self._throttled_log = RateLimitedLog(log, context.now)
        self._shared_limit_at = -math.inf

    def check_request(self, request: HTTPServerRequest) -> None:
        if request.path.startswith("/api/"):  # a proxy's own health checks have no client
            self._context.proxies.log_problems(request)
        text = f"more than {self._limits.requests_per_address_per_s:g} requests per second"
        self._context.take_for_address(
            request, self._requests_by_address, "requests_per_address_per_s", text
        )

    async def throttle(self, request: HTTPServerRequest) -> None:
        """Delay requests from an address that exceeds its rate, so that others are served first."""
        await self._delay(request, self._requests_by_address)

    def charge_response(self, request: HTTPServerRequest, size: int) -> None:
        """Count a large response as several requests, in proportion to its size."""
        if size >= RESPONSE_BYTES_PER_TOKEN:
            self.charge(request, size / RESPONSE_BYTES_PER_TOKEN)

    def charge(self, request: HTTPServerRequest, cost: float) -> None:
        """Count an expensive request as ``cost`` further requests."""
        if (key := self._context.address_key(request)) is not None:
            self._requests_by_address.charge(key, cost)

    async def check_page(self, request: HTTPServerRequest) -> None:
        """Throttle a page request, and raise `Limited` if it is over the limit."""
        text = f"more than {self._limits.pages_per_address_per_s:g} pages and files per second"
        try:
            self._context.take_for_address(
                request, self._pages_by_address, "pages_per_address_per_s", text
            )
        finally:
            await self._delay(request, self._pages_by_address)

    def check_upload(self, request: HTTPServerRequest, user: str) -> None:
        text = f"more than {self._limits.files_per_min:g} files per minute from one user"
        self._context.take(user, self._files, "files_per_min", text)
        if (key := self._context.address_key(request)) is not None:
            maximum = self._limits.files_per_address_per_min
            text = f"more than {maximum:g} files per minute from one address"
            self._context.take(key, self._files_by_address, "files_per_address_per_min", text)

    def check_new_identity(self, request: HTTPServerRequest) -> None:
        text = f"more than {self._limits.identities_per_address_per_min:g} new visitors per minute"
        try:
            self._context.take_for_address(
                request, self._identities_by_address, "identities_per_address_per_min", text
            )
        except Limited:
            if self._context.proxies.is_from_untrusted_proxy(request):
                self._shared_limit_at = self._context.now()
                self._throttled_log.warn("; ".join(PROBLEMS["shared_limit"]), peer_address(request))
            raise

    def find_proxy_problems(self) -> list[str]:
        """Return the keys of the `PROBLEMS` that earlier requests have shown."""
        is_recent = self._context.now() - self._shared_limit_at < SHARED_LIMIT_REPORT_S
        return ["shared_limit"] if is_recent else []

    def excuse_block_check(self, request: HTTPServerRequest, user: str) -> bool:
        """Count a blocked customer's request against that customer instead of the address.

        Returns False, and changes nothing, if the customer asks more often than pages do.
        """
        is_excused = self._block_checks.take(user, self._context.now())
        if is_excused:
            self.charge(request, -1)
        return is_excused

    def check_customer_update(self, user: str) -> None:
        """Rate-limit a customer's identity renewals and profile updates, which may cause writes."""
        text = f"more than {self._limits.identities_per_address_per_min:g} renewals per minute"
        self._context.take(
            user, self._identities_by_address, "identities_per_address_per_min", text
        )

    async def _delay(self, request: HTTPServerRequest, buckets: Buckets) -> None:
        key = self._context.address_key(request)
        if key is not None and (wait_s := buckets.delay_s(key)) > 0:
            await asyncio.sleep(wait_s)
