"""Asks the questions of a test set through the REST API.

In a test set, a line ``= name | text`` starts a reply, and ``= -`` the questions that nothing
answers. Each following line is ``language: question | question …``. A question's position in its
line is its fold, so translations at the same position are never examples for each other.
"""

import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

import msgspec

from tests.support.cluster_processes import DEFAULTS
from tests.support.model import model_ready
from tests.tools.suggestions.desk import RestDesk
from zmqchat.config import Config
from zmqchat.config.sections.suggestions import SuggestionsConfig
from zmqchat.node import running

FOLDS = 4
GYM = Path(__file__).with_name("gym.txt")


class Sample(NamedTuple):
    """A question, and the name of the reply that answers it."""

    reply: str | None
    language: str
    fold: int
    text: str


Results = list[tuple[Sample, list[str]]]


def read_set(path: Path) -> tuple[dict[str, str], list[Sample]]:
    replies, samples, name = {}, [], None
    for line in path.read_text(encoding="utf-8").splitlines():
        if line.startswith("= "):
            name, _, text = line[2:].partition(" | ")
            if name != "-":
                replies[name] = text
        elif line and not line.startswith("#"):
            language, _, texts = line.partition(": ")
            for place, text in enumerate(texts.split(" | ")):
                reply = name if name in replies else None
                samples.append(Sample(reply, language, place % FOLDS, text))
    return replies, samples


async def ask_all(
    config: SuggestionsConfig,
    replies: dict[str, str],
    asked: Sequence[Sample],
    known: Sequence[Sample] = (),
) -> Results:
    with tempfile.TemporaryDirectory() as folder:
        nodes, database = [{"name": "n1", "http": "127.0.0.1:0"}], f"sqlite:///{folder}/chat.db"
        file = {**DEFAULTS, "nodes": nodes, "database": database, "suggestions": config}
        cluster = msgspec.convert(file, Config)
        async with running(cluster, cluster.nodes[0], None) as node:
            await node.join()
            desk = RestDesk(node.record.url)
            if config.enabled:
                await model_ready(node)
            for name, text in replies.items():
                await desk.save(name, text)
            for sample in known:
                await desk.teach(sample.text, sample.reply)
            return [(sample, await desk.ask(sample.text)) for sample in asked]


def shares(results: Results) -> tuple[float, float]:
    """Return how often the right reply is shown, and how often one is shown if none is right."""
    right = [sample.reply in shown for sample, shown in results if sample.reply]
    needless = [bool(shown) for sample, shown in results if not sample.reply]
    return sum(right) / max(len(right), 1), sum(needless) / max(len(needless), 1)


async def measure(config: SuggestionsConfig, path: Path, *, rejections: bool) -> None:
    replies, samples = read_set(path)
    print(f"{len(replies)} replies, {len(samples)} questions")
    print("right reply shown / something shown although no reply fits")
    _report("by words", await ask_all(SuggestionsConfig(), replies, samples))
    _report("first day", await ask_all(config, replies, samples))
    results = []
    for fold in range(FOLDS):
        known = [one for one in samples if one.fold != fold and (one.reply or rejections)]
        asked = [one for one in samples if one.fold == fold]
        results += await ask_all(config, replies, asked, known)
    _report("with examples", results)


def _report(title: str, results: Results) -> None:
    groups = {"all": results}
    for result in results:
        groups.setdefault(result[0].language, []).append(result)
    cells = ("{} {:5.1%} / {:5.1%}".format(name, *shares(rows)) for name, rows in groups.items())
    print(f"{title:14}", *cells, sep="   ", flush=True)
