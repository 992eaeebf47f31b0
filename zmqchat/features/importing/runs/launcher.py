"""Runs the imports that admins start in the browser, in a child process of the node."""

import asyncio
import contextlib
import logging
import os

import msgspec
from msgspec.structs import replace

from zmqchat.children import communicate, start_child
from zmqchat.config.environment import DB_PASSWORD_VARIABLE, FILE_SUFFIX
from zmqchat.config.proxy import PROXY_VARIABLES
from zmqchat.errors import StoreUnavailable
from zmqchat.features.importing.runs import state
from zmqchat.features.importing.runs.job import ImportJob
from zmqchat.features.importing.runs.uploads import UPLOAD_TTL_S, ImportUploads
from zmqchat.features.importing.sources.request import (
    ImportRequest,
    SourceAccess,
    check_request,
    check_site,
)
from zmqchat.store.messages.spooled_bytes import get_temporary_folder
from zmqchat.web.rest.services import Services
from zmqchat.web.rest.streamed import HeldBytes

log = logging.getLogger(__name__)

_MODULE = "zmqchat.features.importing.runs.execution"
_DATABASE_VARIABLES = (DB_PASSWORD_VARIABLE, DB_PASSWORD_VARIABLE + FILE_SUFFIX, "SQLITE_TMPDIR")


class ImportLauncher:
    """Owns this node's uploads and its child process."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._tasks: set[asyncio.Task[None]] = set()
        folder = get_temporary_folder(services.config.database)
        self.uploads = ImportUploads(folder, services.config.limits.free_disk_bytes)
        self.held_bytes = HeldBytes()

    async def launch(self, request: ImportRequest, actor: str) -> state.ImportRun:
        services = self._services
        access = SourceAccess([self.uploads.complete_path(one) for one in request.uploads])
        check_request(request, access)
        check_site(request, [site.name for site in services.config.auth.sites])
        run = await services.store.write(state.begin, request, actor)
        config = replace(services.config, mesh=replace(services.config.mesh, keys=[]))
        job = ImportJob(run, request, access, config, actor)
        task = services.tasks.spawn(self._supervise(job))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return run

    async def delete_old_uploads(self) -> None:
        if not self._tasks:
            await self.uploads.delete_all(min_age_s=UPLOAD_TTL_S)

    async def stop(self) -> None:
        if tasks := [task for task in self._tasks if task.cancel()]:
            await asyncio.wait(tasks)
        await self.uploads.delete_all()

    async def _supervise(self, job: ImportJob) -> None:
        try:
            code = await _run_child(job)
            if code == 0 and not job.request.dry_run:
                await self.uploads.delete(job.request.uploads)
            elif code < 0:
                log.warning("the import was killed by signal %d; start it again to continue", -code)
        except OSError as error:
            log.warning("cannot start the import process: %s", error)
        finally:
            with contextlib.suppress(StoreUnavailable):  # the lease then expires
                await self._services.store.write(state.abandon, job.run)


async def _run_child(job: ImportJob) -> int:
    child = start_child(_MODULE, str(os.getpid()), variables=_DATABASE_VARIABLES + PROXY_VARIABLES)
    await communicate(child, msgspec.json.encode(job))
    return child.returncode
