"""Command line of ``scripts/suggestions``."""

import asyncio
import tempfile
from pathlib import Path

import click

from tests.support.model import FOLDER
from tests.tools.suggestions import cost, first_answers, quality
from zmqchat.config.sections.assist import AssistConfig
from zmqchat.config.sections.suggestions import SuggestionsConfig
from zmqchat.features.assist.failures import ModelFailure
from zmqchat.features.suggestions.examples import MAX_EXAMPLES
from zmqchat.features.suggestions.model.files import model_file


@click.group()
@click.option("--model-dir", type=Path, default=FOLDER, help="The folder with the model.")
@click.pass_context
def main(context: click.Context, model_dir: Path) -> None:
    """Measure suggested replies and first answers on nodes that run on this machine."""
    if context.invoked_subcommand != "first-answers" and not model_file(model_dir).exists():
        raise click.UsageError(f"no model in {model_dir}; `scripts/test --long` downloads it")
    context.obj = model_dir.resolve()


@main.command("quality", help=quality.__doc__)
@click.argument("path", type=click.Path(exists=True, dir_okay=False), default=quality.GYM)
@click.option("--rejections/--no-rejections", default=True, help="Also learn what does not fit.")
@click.pass_obj
def measure_quality(model_dir: Path, path: str, rejections: bool) -> None:
    config = SuggestionsConfig(enabled=True, model_dir=str(model_dir))
    asyncio.run(quality.measure(config, Path(path), rejections=rejections))


@main.command("cost", help=cost.__doc__, context_settings={"show_default": True})
@click.option("--examples", type=click.IntRange(2, MAX_EXAMPLES), default=MAX_EXAMPLES)
@click.option("--rounds", type=click.IntRange(1, 20), default=4)
@click.option("--seconds", type=click.FloatRange(0.1, 60), default=5.0, help="Of message load.")
@click.pass_obj
def measure_cost(model_dir: Path, examples: int, rounds: int, seconds: float) -> None:
    with tempfile.TemporaryDirectory() as folder:
        cost.measure(Path(folder), model_dir, examples, rounds, seconds)


@main.command("first-answers", help=first_answers.__doc__)
@click.argument("path", type=click.Path(exists=True, dir_okay=False), default=quality.GYM)
@click.option("--url", required=True, help="Of an OpenAI-compatible API.")
@click.option("--model", required=True, help="The name of the model at that address.")
@click.option("--key-file", type=click.Path(exists=True, dir_okay=False, resolve_path=True))
@click.option("--language", multiple=True, help="Ask only the questions in these languages.")
def measure_first_answers(
    path: str, url: str, model: str, key_file: str | None, language: tuple[str, ...]
) -> None:
    assist = AssistConfig(
        url=url,
        model=model,
        secret_file=key_file,
        first_answers="always",
        daily_limit=1_000_000,
        timeout_s=600,
        internal=True,
    )
    try:
        asyncio.run(first_answers.measure(assist, Path(path), language))
    except ModelFailure as failure:
        raise click.ClickException(str(failure)) from None


if __name__ == "__main__":
    main()
