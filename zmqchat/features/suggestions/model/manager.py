"""Downloads, loads and unloads a node's model as the settings require, and reports its state."""

import asyncio
import logging
import math
import time

from zmqchat.features.suggestions.model import files, install_process, states
from zmqchat.features.suggestions.model.embedder import Embedder
from zmqchat.features.suggestions.model.states import ModelState, ModelStatus, NodeModelStatus
from zmqchat.store.db.health import ServiceKind
from zmqchat.tasks import PeriodicTask, Tasks
from zmqchat.web.rest.services import Services

log = logging.getLogger(__name__)

CHECK_INTERVAL_S = 2.0
RELOAD_AFTER_S = 300.0  # a model that fails is loaded at most this often
HEALTH_INTERVAL_S = 300.0  # a problem that is not recorded again expires
REQUEST_TTL_MS = 60_000  # an older request, such as one in a backup, starts no download
NO_MODEL = "the model is not on this node's machine; run there: zmqchat model download"


class ModelManager:
    """Runs one job at a time, a download or a load, without delaying the node's start."""

    def __init__(self, services: Services, embedder: Embedder) -> None:
        self._services = services
        self._embedder = embedder
        self._node = services.cluster.peers.own
        self._tasks = Tasks()
        self._lock = asyncio.Lock()
        self._job: asyncio.Task[None] | None = None
        self._job_state = ModelState.LOADING
        self._progress = 0.0
        self._handled_request = 0
        self._tried_version: int | None = None  # see `_file_version`
        self._reload_at = -math.inf
        self._saved = NodeModelStatus(self._node.name)
        self._problem: str | None = None
        self._problem_recorded_at = -math.inf
        self.check_task = PeriodicTask(
            "check the suggestion model",
            self.check,
            lambda: CHECK_INTERVAL_S,
            is_needed=self._is_needed,
        )
        self.check_task.run_soon()
        services.settings.on_change(self.check_task.run_soon)

    @property
    def _is_enabled(self) -> bool:
        return self._services.config.suggestions.enabled

    @property
    def _is_busy(self) -> bool:
        return self._job is not None and not self._job.done()

    def _is_needed(self) -> bool:
        is_off = self._saved.state is ModelState.OFF and self._problem == "" and not self._is_busy
        return self._is_enabled or self._embedder.is_ready or not is_off

    async def read_status(self) -> ModelStatus:
        records = self._services.cluster.peers.live_records()
        stored, own = await self._services.store.read(states.read, records), self._own_status()
        return states.summarize([own if node.name == own.name else node for node in stored])

    async def request_download(self) -> None:
        """Make every node without a working model download it."""
        await self._services.store.write(states.request_download)
        await self.check()

    async def check(self) -> None:
        async with self._lock:
            if not self._is_enabled:
                await self._switch_off()
            elif not self._embedder.is_ready:
                await self._start_next_job()
            status = self._own_status()
            if status.state is not ModelState.LOADING:  # a retry does not end a problem yet
                self._record_health(status.detail)
            if status != self._saved:
                await self._services.store.write(states.save, self._node, status)
                self._saved = status

    async def stop(self) -> None:
        await self._tasks.cancel()
        await self._embedder.close()

    async def _switch_off(self) -> None:
        if self._job is not None and self._job.cancel():
            await asyncio.wait([self._job])
        self._embedder.unload()
        self._tried_version = None

    async def _start_next_job(self) -> None:
        requested_at = await self._services.store.read(states.read_requested_at)
        expired_at = self._services.clock.now_ms() - REQUEST_TTL_MS
        is_requested = requested_at > expired_at and requested_at != self._handled_request
        self._handled_request = requested_at
        if self._is_busy or self._embedder.is_ready or not files.has_extra():
            return
        if is_requested:
            self._job_state, work = ModelState.DOWNLOADING, self._download()
        elif self._is_load_due():
            self._job_state, work = ModelState.LOADING, self._load()
        else:
            return
        self._job = self._tasks.spawn(work)
        self._job.add_done_callback(lambda _: self.check_task.run_soon())

    def _is_load_due(self) -> bool:
        if (version := self._file_version()) is None:
            return False
        return version != self._tried_version or time.monotonic() >= self._reload_at

    def _file_version(self) -> int | None:
        """Return a number that changes with the model's file, or None if there is no file."""
        try:
            return files.model_file(files.model_folder(self._services.config)).stat().st_ctime_ns
        except FileNotFoundError:
            return None
        except OSError:
            return 0  # loading reports the cause

    async def _download(self) -> None:
        config = self._services.config
        folder = files.model_folder(config)
        log.info("downloading the suggestion model to %s", folder)
        try:
            await install_process.install(folder, config.outgoing_proxy.url, self._set_progress)
        except (files.ModelError, OSError) as error:
            self._embedder.unload(str(error))
        else:
            self._job_state = ModelState.LOADING
            await self._load()
        finally:
            self._progress = 0

    def _set_progress(self, progress: float) -> None:
        self._progress = progress

    async def _load(self) -> None:
        self._tried_version = self._file_version()
        self._reload_at = time.monotonic() + RELOAD_AFTER_S
        await self._embedder.load(files.model_file(files.model_folder(self._services.config)))
        if self._embedder.is_ready:
            log.info("loaded the suggestion model")

    def _own_status(self) -> NodeModelStatus:
        state, detail = ModelState.LOADING, ""
        if not self._is_enabled:
            state = ModelState.OFF
        elif self._embedder.is_ready:
            state = ModelState.READY
        elif self._is_busy:
            state = self._job_state
        elif not files.has_extra():
            state, detail = ModelState.NO_EXTRA, files.NO_EXTRA
        elif self._embedder.failure:
            state, detail = ModelState.FAILED, self._embedder.failure
        elif self._file_version() is None:
            state, detail = ModelState.NO_MODEL, NO_MODEL
        return NodeModelStatus(self._node.name, state, self._progress, detail)

    def _record_health(self, problem: str) -> None:
        now, is_new = time.monotonic(), problem != self._problem
        if not (is_new or (problem and now >= self._problem_recorded_at + HEALTH_INTERVAL_S)):
            return
        self._problem, self._problem_recorded_at = problem, now
        attempt = self._services.store.health.begin(ServiceKind.MODEL, self._node.name)
        if not problem:
            attempt.succeeded()
            return
        attempt.failed(problem)
        if is_new:
            log.warning("the suggestion model is unavailable, matching by words: %s", problem)
