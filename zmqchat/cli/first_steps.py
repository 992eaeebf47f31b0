"""What `zmqchat node` logs for a new installation."""

import contextlib
import logging
import os
import shlex
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import TYPE_CHECKING

from zmqchat.cli import config_file
from zmqchat.config import Config, sqlite_path
from zmqchat.errors import StoreUnavailable

if TYPE_CHECKING:
    from zmqchat.store.database import Store

log = logging.getLogger("zmqchat.config")


def plan_first_steps(
    config: Config, file: Path | None, *, explains_sign_in: bool
) -> Callable[[Store], Awaitable[None]]:
    """Return a function to call once the node has started. It logs no link: others read logs."""
    path = sqlite_path(config.database)
    is_new = path is not None and not os.path.exists(path)  # noqa: PTH110 - never raises
    source = config_file.describe_source(file)
    command = ["zmqchat", "user", "link", config.support.account]
    if file is not None and file != config_file.find_file():
        command += ["--config", str(file)]

    async def log_first_steps(store: Store) -> None:
        from zmqchat.store.accounts import first_sign_in

        if is_new:
            log.info("created a new database, %s (%s)", path, source)
        if explains_sign_in and config.auth.mode == "accounts":
            with contextlib.suppress(StoreUnavailable):
                if not await store.read(first_sign_in.is_known):
                    log.info("no admin has signed in yet; for a link, run: %s", shlex.join(command))

    return log_first_steps
