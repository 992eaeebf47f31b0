"""What this feature adds to a node. Commands make the backups; a node only watches them."""

import asyncio
import logging
from pathlib import Path

from zmqchat.features.record import Feature
from zmqchat.store.db import backup_health, backup_identity
from zmqchat.web.rest.services import Services

log = logging.getLogger(__name__)


async def _start(services: Services) -> None:
    store = services.store
    folder = services.config.daily_backup_folder
    if folder:
        await store.write(backup_health.expect, backup_health.FILES)
    try:
        # A server's nodes cannot read its backups, so their working directory has a copy of the id.
        backed_up_id = await asyncio.to_thread(backup_identity.read_id_file, Path(folder or "."))
    except OSError as error:
        log.info("cannot compare the database with its backups: %s", error)
        return
    if backed_up_id is None:
        return
    current = await store.write(backup_identity.read)
    if not current.may_follow(backed_up_id):
        log.error("%s", backup_identity.VANISHED)
        backup = backup_health.FILES if folder else backup_health.LOCAL
        await store.write(backup_health.record, backup, backup_identity.VANISHED)
        await services.monitor.health.read()


FEATURE = Feature(start=_start)
