"""An example bot: it answers the questions in answers.yaml, and hands the rest over to a person.

    zmqchat token create faq --display-name "Quick answers" > faq.token
    python docs/bot.py http://127.0.0.1:8001 faq.token

Further arguments, such as "Delivery" "Returns", become buttons below each answer.
To use a language model, await it in `answer`; see docs/developers/bots.md.
"""

import asyncio
import logging
import re
import sys
from collections.abc import Sequence
from pathlib import Path

import yaml

from zmqchat.client import CaseAction, Client, Edit, Message, Refused, Token, Unreachable, Welcome

# With this loader, keys such as no and 24 stay strings.
KNOWN = yaml.load(Path(__file__).with_name("answers.yaml").read_bytes(), yaml.BaseLoader)
HANDOVER_TEXT = "I will call a colleague, who answers you here."
QUIET_S = 1.0  # customers often send a question in several messages
TAKE_EVERY_S = 10.0  # a `take` lasts 30 s
ANSWER_TIMEOUT_S = 60.0
log = logging.getLogger("bot")
turns: dict[str, asyncio.Task[None]] = {}  # by customer


async def answer(conversation: list[Message]) -> str | None:
    """Answer the current topic, oldest message first; None hands it over."""
    answered = max((one.seq for one in conversation if one.sender != one.conversation), default=0)
    question = "\n".join(one.msg for one in conversation if one.seq > answered).casefold()
    for keywords, text in KNOWN.items():
        words = filter(None, map(str.strip, re.split("[,;，、；]", keywords.casefold())))
        if any(re.search(rf"(?<![a-z]){re.escape(word)}", question) for word in words):
            return text or None
    return None


async def take(bot: Client, customer: str) -> None:
    try:
        await bot.act(CaseAction.TAKE, on=customer)
    except Refused as refused:
        if refused.code == "taken":  # the other bot may give up; it has two minutes at most
            await asyncio.sleep(1)
            await take(bot, customer)
        elif refused.reason != "too_late":  # agents see the customer, but an answer still helps
            raise


async def reply(bot: Client, customer: str, buttons: Sequence[str]) -> None:
    await take(bot, customer)
    await asyncio.sleep(QUIET_S)
    topic = await bot.topic(customer)
    said = [one for one in topic if not (one.interim or one.withdrawn)]
    thinking = asyncio.create_task(asyncio.wait_for(answer(said), ANSWER_TIMEOUT_S))
    try:
        while not (await asyncio.wait([thinking], timeout=TAKE_EVERY_S))[0]:
            await take(bot, customer)
    finally:
        thinking.cancel()
    if error := thinking.exception():
        log.error("cannot answer %s, handing over", customer, exc_info=error)
    elif text := (thinking.result() or "").strip():
        await bot.send(text, to=customer, buttons=buttons, seq=topic[-1].seq)
        return
    note = f"The bot failed: {type(error).__name__}" if error else "The bot has no answer."
    await bot.hand_over(customer, note=note, notice=HANDOVER_TEXT, seq=topic[-1].seq)


def start_turn(bot: Client, customer: str, buttons: Sequence[str]) -> asyncio.Task[None]:
    def finish(turn: asyncio.Task[None]) -> None:
        if turns.get(customer) is turn:
            del turns[customer]
        if not turn.cancelled() and (error := turn.exception()):
            log.warning("left %s to the team: %r", customer, error)

    if customer in turns:
        turns[customer].cancel()  # its answer would be outdated
    turns[customer] = asyncio.create_task(reply(bot, customer, buttons))
    turns[customer].add_done_callback(finish)
    return turns[customer]


async def catch_up(bot: Client, buttons: Sequence[str]) -> None:
    try:
        for customer in await bot.waiting():  # one at a time, to spare the model
            if customer not in turns:
                await asyncio.wait([start_turn(bot, customer, buttons)])
    except (Refused, Unreachable) as error:
        log.warning("cannot list the waiting customers: %r", error)


async def main(node: str, token: str, buttons: Sequence[str] = ()) -> None:
    async with Client.connect(node, Token(token)) as bot, asyncio.TaskGroup() as tasks:
        print(bot.welcome.display_name, "is here", flush=True)
        async for event in bot:
            message = event.message if isinstance(event, Edit) else event
            if isinstance(event, Welcome):  # also after a reconnect
                tasks.create_task(catch_up(bot, buttons))
            elif isinstance(message, Message) and message.sender == message.conversation:
                start_turn(bot, message.conversation, buttons)


if __name__ == "__main__":
    if len(sys.argv) < 3 or "://" not in sys.argv[1]:
        sys.exit(__doc__)
    try:
        asyncio.run(main(sys.argv[1], Path(sys.argv[2]).read_text(), sys.argv[3:]))
    except (OSError, Refused, Unreachable) as failure:
        sys.exit(str(failure))
