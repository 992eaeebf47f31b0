"""What holds for every test: it leaves no thread, child process or asyncio task behind.

Tests marked ``long`` run with ``--all`` only. None fails because the machine is slow: they wait for
`PATIENCE_S`, and what is promised in seconds is measured by ``tests/tools``.

A test is skipped only where a part of the machine is missing. With ``ZMQCHAT_REQUIRE_ALL=1`` that
is a failure; with ``ZMQCHAT_SKIPPED=FILE`` the reasons are written to that file.
"""

from __future__ import annotations

import asyncio
import gc
import inspect
import itertools
import logging
import math
import os
import signal
import threading
import time
from collections.abc import Callable, Coroutine, Generator, Iterator
from pathlib import Path
from typing import Any, TypeVar

import hypothesis
import pytest

from tests.support import mysql
from tests.support.databases import MISSING, MariaServer, MysqlServer, Server, is_installed
from tests.support.processes import PATIENCE_S, read_thread_files, shared_pids

T = TypeVar("T")

PATIENT = hypothesis.settings(
    deadline=None, suppress_health_check=[hypothesis.HealthCheck.too_slow]
)
hypothesis.settings.register_profile("zmqchat", PATIENT)
hypothesis.settings.register_profile("ci", PATIENT, derandomize=True)
hypothesis.settings.register_profile("fuzz", PATIENT, max_examples=2000)
hypothesis.settings.load_profile("ci" if os.environ.get("CI") else "zmqchat")


# Where each step of a coroutine came from would cost a third of what these tests cost.
asyncio.constants.DEBUG_STACK_DEPTH = 1  # type: ignore[attr-defined]  # it is not documented

# Started in the background or under nohup the tests' children would ignore what some tests send.
signal.signal(signal.SIGHUP, signal.SIG_DFL)
signal.signal(signal.SIGINT, signal.default_int_handler)

# -- nothing is left behind ---------------------------------------------------------------------


@pytest.fixture(autouse=True)
def _leave_nothing(
    request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch
) -> Generator[None]:
    """Fail a test that leaves a thread, a child process or an asyncio task.

    Commands that run in this process set up a log; it goes with the streams that they wrote to.
    """
    monkeypatch.setattr(asyncio, "run", _run_and_check)
    handlers = logging.root.handlers.copy()
    in_this_process = not any(map(request.node.get_closest_marker, ("cluster", "browser")))
    if in_this_process and request.config.getoption("--all"):  # it costs a third
        monkeypatch.setenv("PYTHONASYNCIODEBUG", "1")
    threads, children = set(threading.enumerate()), _children()
    yield
    logging.root.handlers[:] = handlers
    assert not _left(lambda: set(threading.enumerate()) - threads), "threads were left"
    left = _left(lambda: _children() - children - shared_pids())
    assert not left, f"child processes were left: {[_command(pid) for pid in left]}"


def _left(remaining: Callable[[], set[Any]]) -> set[Any]:
    deadline = time.monotonic() + PATIENCE_S
    while (left := remaining()) and time.monotonic() < deadline:
        time.sleep(0.01)
    return left


def _children() -> set[int]:
    """Return the ids of this process's children, on Linux."""
    return {int(pid) for text in read_thread_files("self", "children") for pid in text.split()}


def _command(pid: int) -> str:
    try:
        return f"{pid}: {Path(f'/proc/{pid}/cmdline').read_text().replace(chr(0), ' ')}"
    except OSError:
        return str(pid)


_plain_run = asyncio.run


def _run_and_check(main: Coroutine[Any, Any, T], **options: Any) -> T:
    """Run as `asyncio.run` does, which would silently cancel the tasks that are left."""

    async def checked() -> T:
        # On a busy machine any step may be slow, and tests look at what is logged.
        asyncio.get_running_loop().slow_callback_duration = math.inf
        answer = await main
        deadline = time.monotonic() + PATIENCE_S
        while left := asyncio.all_tasks() - {asyncio.current_task()}:
            assert time.monotonic() < deadline, f"tasks were left: {left}"
            await asyncio.sleep(0.005)
        return answer

    answer = _plain_run(checked(), **options)
    gc.collect()  # what was not closed complains while this test runs, not during a later one
    return answer


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    """Run an ``async def`` test in a new event loop, with the check for leftover tasks."""
    test = pyfuncitem.obj
    if not inspect.iscoroutinefunction(test):
        return None
    names = inspect.signature(test).parameters
    _run_and_check(test(**{name: pyfuncitem.funcargs[name] for name in names}))
    return True


# -- which, and in which order --------------------------------------------------------------------


def pytest_addoption(parser: pytest.Parser) -> None:
    """Let whoever has time ask for everything."""
    parser.addoption("--all", action="store_true", help="run what is marked as long, too")
    parser.addoption(
        "--mysql",
        action="store_true",
        help="run what needs a database server, on MySQL instead of MariaDB; it is fetched",
    )


def pytest_configure(config: pytest.Config) -> None:
    """Fetch MySQL once, not in each of the processes that run tests."""
    if config.getoption("--mysql") and not hasattr(config, "workerinput"):
        try:
            mysql.fetch()
        except mysql.FetchError as error:
            raise pytest.UsageError(str(error)) from None


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Leave out what is long, and put the files, which are shuffled, in an order that is quick.

    Those of the pages come first and together, since they share a browser. Those of whole clusters,
    which wait much, take turns with all others, which compute.
    """
    if not config.getoption("--all"):
        _leave_out(config, items, _is_long)
    if config.getoption("--mysql"):
        _leave_out(config, items, lambda item: not _needs_server(item))
    folders: dict[str, dict[Path, list[pytest.Item]]] = {"pages": {}, "system": {}, "other": {}}
    for item in items:
        name = item.path.parent.name
        folder = folders[name if name in folders else "other"]
        folder.setdefault(item.path, []).append(item)
    pages, clusters, others = (files.values() for files in folders.values())
    turns = itertools.chain(*itertools.zip_longest(clusters, others, fillvalue=[]))
    items[:] = itertools.chain(*pages, *turns)


def _leave_out(
    config: pytest.Config, items: list[pytest.Item], which: Callable[[pytest.Item], bool]
) -> None:
    config.hook.pytest_deselected(items=[item for item in items if which(item)])
    items[:] = [item for item in items if not which(item)]


def _is_long(item: pytest.Item) -> bool:
    return item.get_closest_marker("long") is not None


def _needs_server(item: pytest.Item) -> bool:
    """Whether a test uses a database server, by itself or because it runs on every database."""
    assert isinstance(item, pytest.Function)
    params = item.callspec.params if hasattr(item, "callspec") else {}
    return "server_type" in item.fixturenames or params.get("make_db") == "server"


def pytest_collection_finish() -> None:
    """Let the garbage collector, which every test calls, pass over what is there before them."""
    gc.collect()
    gc.freeze()


# -- parts of the machine -----------------------------------------------------------------------


@pytest.fixture(scope="session")
def server_type(request: pytest.FixtureRequest) -> type[Server]:
    """The kind of database server that is tested: MariaDB or, with ``--mysql``, MySQL."""
    if request.config.getoption("--mysql"):
        return MysqlServer
    if not is_installed():
        pytest.skip(MISSING)
    return MariaServer


@pytest.fixture(scope="session")
def server(server_type: type[Server], tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    """Start a database server that all tests share which do no harm to it."""
    with server_type(tmp_path_factory.mktemp("server")) as running:
        yield running


_skipped: set[str] = set()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,  # noqa: ARG001 - the hook's signature
    call: pytest.CallInfo[None],  # noqa: ARG001
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Note why a test is skipped, and fail it where nothing may be."""
    report = yield
    if report.skipped and not hasattr(report, "wasxfail"):
        reason = report.longrepr[2] if isinstance(report.longrepr, tuple) else str(report.longrepr)
        _skipped.add(reason.removeprefix("Skipped: "))
        if os.environ.get("ZMQCHAT_REQUIRE_ALL"):
            report.outcome = "failed"
            report.longrepr = f"{reason}, and nothing may be skipped here"
    return report


def pytest_sessionfinish() -> None:
    """Tell whoever asked what was skipped."""
    if file := os.environ.get("ZMQCHAT_SKIPPED"):
        with Path(file).open("a") as notes:  # each of the processes that run tests has its own
            notes.writelines(f"{reason}\n" for reason in sorted(_skipped))
