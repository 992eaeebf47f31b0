"""An example bot: it answers the questions in answers.yaml, and escalates the rest to an agent.

    zmqchat token create faq --display-name "Quick answers" > faq.token
    python docs/bot.py http://127.0.0.1:8001 faq.token

Further arguments, such as "Delivery" "Returns", become buttons below each answer.
To use a language model, call it in `answer`.
"""

import asyncio
import re
import sys
from collections.abc import Sequence
from pathlib import Path

import yaml

from zmqchat.client import (
    CaseAction,
    Client,
    Message,
    Refused,
    Team,
    Token,
    Unanswered,
    Unreachable,
)

ANSWERS = Path(__file__).with_name("answers.yaml")
ESCALATION_TEXT = "I will call a colleague, who answers you here."
RETRY_S = 5
staff: set[str] = set()  # people who are at the desk, or have just left it


def read_answers(file: Path) -> list[tuple[re.Pattern[str], str | None]]:
    """Return each answer with a pattern that matches its case-folded keywords."""
    with file.open("rb") as content:  # keys such as no and 24 must stay strings
        known = yaml.load(content, yaml.BaseLoader)
    return [
        (
            re.compile("|".join(rf"(?<![a-z]){re.escape(word)}" for word in _words(key))),
            text or None,
        )
        for key, text in known.items()
    ]


def _words(key: str) -> list[str]:
    return [word.strip() for word in re.split("[,;，、；]", key.casefold()) if word.strip()]


KNOWN = read_answers(ANSWERS)


async def answer(conversation: list[Message]) -> str | None:
    """Answer the last message of a conversation; None escalates it."""
    question = conversation[-1].msg.casefold()
    return next((text for words, text in KNOWN if words.search(question)), None)


async def is_escalated(bot: Client, customer: str) -> bool:
    """Whether an agent has the conversation, or was already requested."""
    case, entries = await bot.case(customer)
    since = case.waiting_since
    return case.assignee in staff or any(
        since and entry.create_time >= since and entry.kind in (CaseAction.WAIT, CaseAction.ASSIGN)
        for entry in entries
        if entry.author  # not automatic assignment
    )


async def reply(bot: Client, question: Message, buttons: Sequence[str]) -> None:
    customer = question.conversation
    if await is_escalated(bot, customer):
        return
    conversation = [*await bot.history(customer, before=question.seq), question]
    text = None if question.wants_person else await answer(conversation)
    if await is_escalated(bot, customer):  # an agent took over meanwhile
        return
    await bot.send(
        text or ESCALATION_TEXT,
        to=customer,
        buttons=buttons if text else (),
        client_id=f"answer-{question.id}",  # a retry, or a second copy of this bot, adds no answer
    )
    if text is None:
        await bot.act(CaseAction.WAIT, on=customer)


async def serve(bot: Client, question: Message, buttons: Sequence[str] = ()) -> None:
    """Reply to a question, and try again for as long as no node responds."""
    while True:
        try:
            return await reply(bot, question, buttons)
        except (Refused, Unanswered, Unreachable) as error:
            print(f"cannot answer {question.conversation}: {error}", file=sys.stderr)
            if isinstance(error, Refused):
                return None
        await asyncio.sleep(RETRY_S)


async def main(node: str, token: str, buttons: Sequence[str] = ()) -> None:
    async with Client.connect(node, Token(token)) as bot, asyncio.TaskGroup() as tasks:
        print(bot.welcome.display_name, "is here", flush=True)
        async for event in bot:
            if isinstance(event, Team):
                staff.clear()
                staff.update({*event.here, *event.gone} - {bot.welcome.user})
            elif isinstance(event, Message) and event.sender == event.conversation:
                tasks.create_task(serve(bot, event, buttons))


if __name__ == "__main__":
    if len(sys.argv) < 3 or "://" not in sys.argv[1]:
        sys.exit(__doc__)
    try:
        asyncio.run(main(sys.argv[1], Path(sys.argv[2]).read_text(), sys.argv[3:]))
    except (OSError, Refused, Unreachable) as failure:
        sys.exit(str(failure))
