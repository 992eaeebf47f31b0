"""Reports what a container without a configuration lacks."""

from collections.abc import Iterator

from zmqchat.cli.diagnosis.checks import Finding, warning_finding
from zmqchat.config import Config, image
from zmqchat.config.environment import URL_VARIABLE


def check_image_defaults(config: Config) -> Iterator[Finding]:
    if image.lacks_url(config):
        advice = f"recreate the container with {URL_VARIABLE} set to the address that people open"
        yield warning_finding("url", image.describe_missing_url(config), advice)
    if config.daily_backup_folder is None:
        advice = "run zmqchat backup yourself, or move to Compose; see docs/operators/containers.md"
        yield warning_finding("backups", "this container makes no daily backups", advice)
