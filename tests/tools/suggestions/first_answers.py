"""Measures how well a language model chooses first answers, and lets it take the exam.

The test set has the format that `quality --help` describes. Each reply becomes an article.
"""

import statistics
import tempfile
import time
from collections import Counter
from collections.abc import Collection
from pathlib import Path

import msgspec

from tests.support.cluster_processes import DEFAULTS
from tests.tools.suggestions.quality import Sample, read_set
from zmqchat.config import Config
from zmqchat.config.sections.assist import AssistConfig
from zmqchat.features.assist.endpoint import Charge, LanguageModel
from zmqchat.features.assist.failures import ModelFailure
from zmqchat.features.first_answers.choosing import Chooser
from zmqchat.features.first_answers.exam import JOB_NAME, Exam
from zmqchat.features.help_centre.centres import site_of_chat
from zmqchat.features.replies import queries
from zmqchat.node import running
from zmqchat.web.rest.services import Services


async def measure(assist: AssistConfig, path: Path, languages: Collection[str]) -> None:
    replies, samples = read_set(path)
    samples = [one for one in samples if not languages or one.language in languages]
    with tempfile.TemporaryDirectory() as folder:
        nodes, database = [{"name": "n1", "http": "127.0.0.1:0"}], f"sqlite:///{folder}/chat.db"
        file = {**DEFAULTS, "nodes": nodes, "database": database, "assist": assist}
        cluster = msgspec.convert(file, Config)
        async with running(cluster, cluster.nodes[0], None) as node:
            await node.join()
            await node.jobs.run(JOB_NAME)
            exam = await node.services.component(Exam).read()
            print(f"exam: {exam.state} {exam.cause}".rstrip())
            for one in exam.failed:
                print(f"  {one.question!r}: expected {one.expected}, chose {one.chosen}")
            async with node.services.component(LanguageModel).session(Charge.OWNER) as model:
                print(f"{len(replies)} articles, {model.max_prompt_tokens} tokens per prompt")
            for name, text in replies.items():
                await node.services.store.write(queries.save, name, {"en": text}, public=True)
            _report([(one, *await _ask(node.services, one)) for one in samples])


async def _ask(services: Services, sample: Sample) -> tuple[str, float]:
    """Return the outcome, and the seconds that it took."""
    site, started = site_of_chat(services.config, ""), time.monotonic()
    try:
        passage = await services.component(Chooser).choose(
            site, [sample.language], [sample.text], charge=Charge.OWNER
        )
    except ModelFailure as failure:
        outcome = f"error ({failure.data['reason']})"
    else:
        outcome = "none" if not passage else "right" if passage.title == sample.reply else "wrong"
    return outcome, time.monotonic() - started


def _report(results: list[tuple[Sample, str, float]]) -> None:
    for title, has_answer in (("with an answer", True), ("without one", False)):
        counts = Counter(outcome for one, outcome, _ in results if bool(one.reply) == has_answer)
        cells = (f"{count} {outcome}" for outcome, count in sorted(counts.items()))
        print(f"{counts.total()} questions {title}: {', '.join(cells)}")
    if results:
        print(f"median time: {statistics.median(seconds for *_, seconds in results):.1f} s")
