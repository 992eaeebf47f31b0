"""Writes a failure as the cause in a health record, together with its problem code."""

import asyncio
import logging
import traceback
from collections.abc import Awaitable, Callable

from zmqchat.errors import StoreUnavailable
from zmqchat.features.messengers.interface.context import AccountProblem, MessengerContext
from zmqchat.features.messengers.interface.errors import MessengerError, OutageError
from zmqchat.store.db.health import clean_cause
from zmqchat.store.db.health_causes import (
    CodedCause,
)
from zmqchat.timeouts import scaled

log = logging.getLogger(__name__)

CHECK_TIMEOUT_S = scaled(25.0)


def describe(context: MessengerContext, error: Exception) -> AccountProblem:
    """Describe an error without secrets."""
    code = error.problem if isinstance(error, OutageError) else "unavailable"
    # The message of an unexpected error may quote a customer.
    text = str(error) if isinstance(error, MessengerError) else type(error).__name__
    return AccountProblem(clean_cause(context.redact(text)), code)


def to_cause(problem: AccountProblem) -> CodedCause:
    return CodedCause(_prefix(problem.code) + problem.text, problem.code)


def from_cause(text: str, code: str) -> AccountProblem:
    return AccountProblem(text.removeprefix(_prefix(code)), code or "unavailable")


def _prefix(code: str) -> str:
    """Programs see the code at the start of a service's ``cause``."""
    return "" if code == "unavailable" else f"[{code}] "


async def run_check[Result](
    context: MessengerContext, check: Callable[[], Awaitable[Result]]
) -> Result | AccountProblem:
    """Run a messenger's test or probe, and return its result or its problem."""
    if context.problem:
        return context.problem
    try:
        async with asyncio.timeout(CHECK_TIMEOUT_S):
            return await check()
    except StoreUnavailable:
        raise
    except TimeoutError:
        return AccountProblem(f"no response within {CHECK_TIMEOUT_S:g} s", "unavailable")
    except Exception as error:  # noqa: BLE001 - a service may return anything
        if not isinstance(error, MessengerError):
            trace = context.redact(traceback.format_exc())
            log.warning("messenger %s: the test failed: %s", context.config.id, trace)
        return describe(context, error)
