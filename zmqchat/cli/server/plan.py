"""A plan is a list of changes, which the operator sees before any of them is made."""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from zmqchat.cli.terminal import echo


class ServerChange(NamedTuple):
    """One step of a plan. The description continues the sentence "This will"."""

    description: str
    apply: Callable[[], object]


def print_plan(plan: Sequence[ServerChange]) -> None:
    echo("This will:")
    for number, change in enumerate(plan, 1):
        echo(f"  {number}. {change.description}")


def apply_plan(plan: Sequence[ServerChange]) -> None:
    for number, change in enumerate(plan, 1):
        echo(f"[{number}/{len(plan)}] {change.description}")
        change.apply()
