"""`zmqchat model`: the model for suggested answers."""

from pathlib import Path

import click

from zmqchat.cli.common import config_option, load_config
from zmqchat.cli.progress import Progress
from zmqchat.cli.terminal import echo


@click.group("model")
def model_commands() -> None:
    """Install the model for suggested answers."""


@model_commands.command()
@config_option
@click.option(
    "--from",
    "source",
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    metavar="FOLDER",
    help="Read model.safetensors and sentencepiece.bpe.model from FOLDER instead of downloading.",
)
@click.option(
    "--to",
    "folder",
    type=click.Path(file_okay=False, path_type=Path),
    metavar="FOLDER",
    help="Store the model in FOLDER instead of suggestions.model_dir; needs no configuration.",
)
def download(file: Path | None, source: Path | None, folder: Path | None) -> None:
    """Download the model from Hugging Face (476 MB).

    Checks its hash and converts it. Run this once on each machine. No restart is needed.
    """
    from zmqchat.features.suggestions.model.files import model_file, model_folder
    from zmqchat.features.suggestions.model.installation import install

    proxy = None
    if folder is None or file is not None:
        cfg = load_config(file, read_keys=False)
        folder, proxy = folder or model_folder(cfg), cfg.outgoing_proxy.url
    with Progress() as progress:
        is_new = install(
            folder, lambda done: progress(f"downloaded {done:.0%}"), source=source, proxy=proxy
        )
    if is_new:
        echo(f"installed {model_file(folder)}; nodes load it if suggestions are enabled")
    else:
        echo(f"{model_file(folder)} is already installed")
