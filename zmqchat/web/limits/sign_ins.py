"""Applies the sign-in backoff of `FailedSignIns` to HTTP requests."""

from tornado.httputil import HTTPServerRequest

from zmqchat.errors import ErrorCode, Limited
from zmqchat.web.limits.context import LimitContext
from zmqchat.web.limits.failed_sign_ins import FailedSignIns
from zmqchat.web.limits.proxies import limit_key
from zmqchat.web.limits.rates import Buckets

RESET_BURST = 10  # password reset requests per address
RESETS_PER_S = 1 / 60


class SignInLimiter:
    """Slows down password guessing and password reset requests."""

    def __init__(self, context: LimitContext) -> None:
        self._context = context
        self._failed_sign_ins = FailedSignIns()
        self._resets = Buckets(RESETS_PER_S, RESET_BURST)

    def check(
        self, account: str | None, request: HTTPServerRequest, device: str | None = None
    ) -> None:
        """Raise `Limited` while a sign-in delay is in effect. Call before checking a password.

        If there is no account, as with a link or an invalid name, only the address is checked.
        """
        keys = self._keys(account, request, device)
        wait_s = self._failed_sign_ins.wait_s(*keys, self._context.now())
        if wait_s > 0:
            self._context.rejection_counts["sign_in"] += 1
            text = f"too many failed sign-ins; try again in {wait_s:.0f} s"
            raise Limited(ErrorCode.RATE_LIMITED, text, wait_s)

    def is_account_throttled(self, account_name: str | None) -> bool:
        """Whether an account is throttled. Failures by name and by e-mail address are added up."""
        now = self._context.now()
        return (
            account_name is not None
            and self._failed_sign_ins.combined_wait_s(account_name, now) > 0
        )

    def record_failure(
        self,
        account: str | None,
        request: HTTPServerRequest,
        device: str | None = None,
        account_name: str | None = None,
    ) -> None:
        keys = self._keys(account, request, device)
        self._failed_sign_ins.record_failure(*keys, self._context.now(), account_name)

    def check_reset_request(self, request: HTTPServerRequest) -> None:
        """Count a reset request against the client address. Raises `Limited` if over the limit."""
        address = limit_key(self._context.proxies.client_address(request))
        self._context.take(address, self._resets, "sign_in", "too many password reset requests")

    def _keys(
        self, account: str | None, request: HTTPServerRequest, device: str | None
    ) -> tuple[str, str, str | None]:
        """Return the account, address and device keys; a missing account gets a placeholder."""
        address = limit_key(self._context.proxies.client_address(request))
        return (f" at {address}" if account is None else account), address, device
