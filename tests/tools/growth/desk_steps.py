"""An agent returns to the desk, opens a mail, answers it and gets the next one."""

import time
from collections.abc import Awaitable, Callable

from playwright.async_api import BrowserContext, Page

from tests.tools.bench.servers import BenchError
from tests.tools.growth.slow_line import SlowLine

MAX_TRIPS = 20
ROUND_QUIET_S = 0.3  # for the page to react to a round of responses
STEP_QUIET_S = 1.0

_UNTIL_IDLE = "new Promise((end) => requestIdleCallback(() => end(), { timeout: 2000 }))"
_IS_LISTED = "(text) => document.getElementById('waiting-panel')?.textContent.includes(text)"
_CAN_BE_ANSWERED = """(text) =>
  ["log", "letter-quote"].every((id) => document.getElementById(id)?.textContent.includes(text))
  && document.querySelector("#log .letter") !== null
  && document.querySelector("#letter-customer:enabled") !== null"""

Action = Callable[[], Awaitable[object]]
# Takes an action, and the condition that ends it, with its argument.
Meter = Callable[[Page, SlowLine, Action, str, str], Awaitable[float]]


def mail_text(number: int) -> str:
    """The subject and body of the mail at this place in the queue."""
    return f"Where is parcel {number:03}?"


async def time_ms(page: Page, _line: SlowLine, act: Action, is_ready: str, text: str) -> float:
    started = time.monotonic()
    await act()
    await page.wait_for_function(is_ready, arg=text)
    return 1000 * (time.monotonic() - started)


async def count_trips(page: Page, line: SlowLine, act: Action, is_ready: str, text: str) -> float:
    """Release all responses together, round by round, until the page is ready."""
    line.hold()
    await act()
    await line.settle(ROUND_QUIET_S)
    for trips in range(1, MAX_TRIPS + 1):
        line.release()
        line.hold()
        await line.settle(ROUND_QUIET_S)
        # A page that is still computing is quiet too, and would be charged an empty round.
        await page.evaluate(_UNTIL_IDLE)
        await line.settle(ROUND_QUIET_S)
        if await page.evaluate(is_ready, text):
            line.release()
            return trips
    raise BenchError(f"the desk does not show {text!r} after {MAX_TRIPS} round trips")


async def answer_mail(
    context: BrowserContext, line: SlowLine, number: int, meter: Meter
) -> dict[str, float]:
    """Answer the first mail of the queue in a new tab, and return the figure of each step."""
    page = await context.new_page()
    first = mail_text(number)
    figures = {}

    async def step(name: str, act: Action, is_ready: str, text: str) -> None:
        if await page.evaluate(is_ready, text):
            raise BenchError(f"the step {name!r} was complete before it began")
        await line.settle(ROUND_QUIET_S)
        bytes_before = line.received_bytes
        figures[name] = await meter(page, line, act, is_ready, text)
        await line.settle(STEP_QUIET_S)
        figures[f"{name} kB"] = (line.received_bytes - bytes_before) / 1000

    # Unlike `goto`, this does not wait for a response.
    navigate = "(url) => void setTimeout(() => location.assign(url))"
    await step("start", lambda: page.evaluate(navigate, f"{line.url}/desk"), _IS_LISTED, first)
    row = await page.locator("#waiting-panel button", has_text=first).first.element_handle()
    await step("open", lambda: row.dispatch_event("click"), _CAN_BE_ANSWERED, first)
    await page.locator("#text").fill("It arrives tomorrow.")
    await line.settle(STEP_QUIET_S)
    second = mail_text(number + 1)
    await step("next", lambda: page.keyboard.press("Alt+Enter"), _CAN_BE_ANSWERED, second)
    await page.close()
    return figures
