"""The import rules of ARCHITECTURE.md."""

from __future__ import annotations

import ast
import configparser
import functools
import importlib
import inspect
import re
import subprocess
import sys
import textwrap
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import tornado
from packaging.requirements import Requirement

from zmqchat.features import installed
from zmqchat.store.models import tables

ROOT = Path(__file__).parents[1]


def modules(folder: str) -> dict[str, Path]:
    """The modules of a folder by their dotted names."""
    return {
        ".".join(file.relative_to(ROOT).with_suffix("").parts).removesuffix(".__init__"): file
        for file in (ROOT / folder).rglob("*.py")
    }


MODULES = modules("zmqchat")

# A package may import itself and packages on earlier lines, but none on the same line.
LAYERS = (
    ("", "errors"),  # "" is zmqchat/__init__.py
    ("file_access", "i18n", "log", "process", "tasks"),
    ("protocol",),
    ("client",),
    ("config", "mesh"),
    ("store",),
    ("cluster", "settings"),
    ("chat",),
    ("outbound",),
    ("web",),
    ("features",),
    ("running_node",),
    ("node",),
    ("cli",),
    ("__main__",),
)
RANKS = {package: rank for rank, packages in enumerate(LAYERS) for package in packages}
# Within these packages, each folder or module may import only those before it.
ORDERS = {
    "store": (
        *("models", "migrations", "db", "accounts", "notifications", "cases", "writer"),
        *("messages", "channels", "person", "declarations", "database", "jobs", "settings"),
        "outbound",
    ),
    "chat": (
        "sessions",
        "presence",
        "polls",
        "cases",
        "bell",
        "imports",
        "messages",
        "revocation",
        "chat",
    ),
    "web": (
        *("limits", "server", "certificates", "uploads", "auth", "monitoring", "rest", "api"),
        *("assets", "chat_socket", "routes", "app"),
    ),
    "features": ("record", *installed.NAMES, "installed"),
}
MAX_ENTRIES = 26  # per folder of source, not counting migrations and languages

# The rules of presence and delivery: they take the time as an argument and return the actions to
# take, so that a test or a simulation can run them at any speed.
ENGINES = {
    "zmqchat.client.ordering",
    "zmqchat.chat.sessions.hub",
    "zmqchat.chat.sessions.permissions",
    "zmqchat.chat.messages.reorder",
    "zmqchat.chat.messages.trace",
    "zmqchat.store.cases.case_rules",
    "zmqchat.store.cases.topic_rules",
    "zmqchat.store.cases.wait_rules",
    "zmqchat.cluster.deadlines",
    "zmqchat.cluster.engine",
    "zmqchat.cluster.heartbeats",
    "zmqchat.cluster.members",
    "zmqchat.cluster.online",
    "zmqchat.cluster.presence",
    "zmqchat.cluster.session_log",
    "zmqchat.cluster.sync",
    "zmqchat.web.limits.failed_sign_ins",
    "zmqchat.web.limits.half_open",
    "zmqchat.web.limits.rates",
    *(name for name in MODULES if re.fullmatch(r"zmqchat\.features\.\w+\.rules", name)),
}
# The core may import only the entry module of these packages, and its record types.
ENTRIES = {
    "chat": {"cases", "chat", "hub", "permissions", "trace"},
    "cluster": {"cluster", "members", "online"},
    "mesh": {"bus", "forwarder", "keys", "zeromq"},
    "outbound": {"outbound"},
}
CLOCKS_AND_IO = {"asyncio", "peewee", "playhouse", "socket", "time", "tornado", "zmq"}


def imported(file: Path, *, at_start: bool = False) -> Iterator[str]:
    """Yield the modules that a file imports: anywhere in its text, or only when it is loaded."""
    tree = ast.parse(file.read_text())
    for node in tree.body if at_start else ast.walk(tree):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            assert node.level == 0, f"{file}: a relative import hides its direction"
            for alias in node.names:
                deeper = f"{node.module}.{alias.name}"
                yield deeper if deeper in MODULES else str(node.module)


def package_of(module: str) -> str:
    """The package in zmqchat that a module belongs to, or its own name."""
    return module.partition(".")[2].partition(".")[0]


def imported_by(package: str) -> set[str]:
    """What the modules of a package import."""
    own = (file for module, file in MODULES.items() if package_of(module) == package)
    return {name for file in own for name in imported(file)}


def part_of(module: str) -> str:
    """The folder or module directly inside a module's package; empty for the package itself."""
    return "".join(module.split(".")[2:3])


def test_every_package_and_folder_has_a_place() -> None:
    """A new one must be assigned a place explicitly: a feature in `installed.NAMES`."""
    assert {package_of(module) for module in MODULES} == RANKS.keys()
    for package, order in ORDERS.items():
        parts = {part_of(module) for module in MODULES if package_of(module) == package}
        assert parts - {""} == set(order)


@pytest.mark.parametrize("module", sorted(MODULES))
def test_imports_point_one_way(module: str) -> None:
    """Modules import only from lower layers and earlier folders."""
    package = package_of(module)
    for other in (name for name in imported(MODULES[module]) if name.startswith("zmqchat")):
        problem = f"{module} imports {other}"
        if package_of(other) != package:
            assert RANKS[package_of(other)] < RANKS[package], problem
            entries = None if package == "features" else ENTRIES.get(package_of(other))
            assert entries is None or other.rpartition(".")[2] in entries, problem
        elif order := ORDERS.get(package):
            assert order.index(part_of(other)) <= order.index(part_of(module)), problem


def test_a_node_knows_features_only_through_their_list() -> None:
    """A command may import a feature when it runs, so that the other commands work without it."""
    for module, file in MODULES.items():
        if package_of(module) != "features":
            names = imported(file, at_start=package_of(module) == "cli")
            used = {name for name in names if name.startswith("zmqchat.features")}
            assert used <= {"zmqchat.features.installed"}, module


def test_no_folder_is_crowded() -> None:
    """Group the files of a crowded folder by subject."""
    sources = [file for file in (ROOT / "zmqchat").rglob("*") if file.suffix in (".py", ".js")]
    for folder in {file.parent for file in sources}:
        entries = [path for path in folder.iterdir() if not path.name.startswith(("_", "."))]
        assert len(entries) <= MAX_ENTRIES or folder.name in ("migrations", "i18n"), folder


def test_the_client_needs_no_server() -> None:
    """Importing it loads neither server modules nor their dependencies."""
    used = {package_of(name) for name in imported_by("client") if name.startswith("zmqchat")}
    assert used == {"client", "errors", "protocol"}
    blocked = ("peewee", "tornado", "zmq", "jwt", "prometheus_client", "uvloop")
    code = f"import sys; sys.modules.update(dict.fromkeys({blocked})); import zmqchat.client"
    subprocess.run([sys.executable, "-W", "error", "-c", code], check=True, cwd=ROOT)


@pytest.mark.long
def test_a_node_loads_large_libraries_only_when_it_needs_them() -> None:
    late = {"acme", "aiohttp", "babel", "imaplib", "requests", "rich", "segno", "webauthn"}
    code = "import sys, zmqchat.node; print(*sys.modules)"
    loaded = subprocess.check_output([sys.executable, "-c", code], cwd=ROOT, text=True)
    assert not late.intersection(loaded.split())


def test_there_are_no_import_cycles() -> None:
    """This also applies within a package."""
    waiting = {
        module: {name for name in imported(file) if name in MODULES and name != module}
        for module, file in MODULES.items()
    }
    while ready := {module for module, needs in waiting.items() if not needs & waiting.keys()}:
        waiting = {module: needs for module, needs in waiting.items() if module not in ready}
    assert not waiting, f"these import each other: {', '.join(sorted(waiting))}"


@pytest.mark.parametrize("module", sorted(ENGINES))
def test_engines_use_no_clock_and_no_io(module: str) -> None:
    """An engine takes time, randomness and frames as arguments."""
    assert not CLOCKS_AND_IO & {name.partition(".")[0] for name in imported(MODULES[module])}


def test_the_test_library_imports_no_tests() -> None:
    """Tests import `tests.support` and `tests.tools`, never the other way round."""
    for module, file in (modules("tests/support") | modules("tests/tools")).items():
        if not file.name.startswith("test_"):
            used = [name for name in imported(file) if re.match(r"tests\.(?!support|tools)", name)]
            assert not used, f"{module} imports {used}"


TORNADO_INTERNALS_PACKAGE = "zmqchat.web.server"  # the only package that may use Tornado internals


@functools.cache
def private_names(class_: type) -> set[str]:
    """The single-underscore names that a class uses or defines."""
    names = set()
    for node in ast.walk(ast.parse(textwrap.dedent(inspect.getsource(class_)))):
        if isinstance(node, ast.Attribute):
            names.add(node.attr)
        elif isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            names.add(node.name)
    return {name for name in names if name.startswith("_") and not name.startswith("__")}


@pytest.mark.parametrize(
    "module",
    sorted(
        name
        for name in MODULES
        if package_of(name) in ("web", "features", "running_node", "node")
        and not name.startswith(TORNADO_INTERNALS_PACKAGE)
    ),
)
def test_private_names_of_tornado_are_used_in_one_place(module: str) -> None:
    """Checks imports and subclass use or overrides; ruff (SLF001) covers other objects."""
    nodes = list(ast.walk(ast.parse(MODULES[module].read_text())))
    for node in nodes:
        if isinstance(node, ast.ImportFrom) and str(node.module).startswith("tornado"):
            assert not [alias.name for alias in node.names if alias.name.startswith("_")]
    if not any(isinstance(node, ast.ClassDef) and node.bases for node in nodes):
        return  # it has no subclass to check, and importing it may need an extra
    found = vars(importlib.import_module(module)).values()
    own: list[Any] = [one for one in found if inspect.isclass(one) and one.__module__ == module]
    for class_ in own:
        for base in class_.__mro__:
            if base.__module__.startswith("tornado."):
                both = private_names(class_) & private_names(base)
                assert not both, f"{class_.__name__} and Tornado's {base.__name__}: {both}"


def test_log_lines_of_tornado_are_matched_in_one_place() -> None:
    """Their text may change with any version."""
    for module, file in MODULES.items():
        if not module.startswith(TORNADO_INTERNALS_PACKAGE):
            assert "tornado.log" not in imported(file), module
            assert not re.search(r"""["']tornado\b""", file.read_text()), f"{module}: a logger"


def test_tornado_is_pinned_to_tested_versions() -> None:
    """The next minor version may change the private names that `zmqchat.web.server` uses."""
    setup = configparser.ConfigParser(interpolation=None)
    setup.read(ROOT / "setup.cfg")
    listed = map(Requirement, setup["options"]["install_requires"].split("\n")[1:])
    (allowed,) = (one.specifier for one in listed if one.name == "tornado")
    major, minor, *_ = tornado.version_info
    assert tornado.version in allowed
    assert f"{major}.{minor + 1}" not in allowed


def test_no_file_imports_a_test_file() -> None:
    """Shared helpers belong in a module whose name says what they do."""
    tests = modules("tests")
    for module, file in tests.items():
        for node in ast.walk(ast.parse(file.read_text())):
            if isinstance(node, ast.ImportFrom):
                names = {node.module, *(f"{node.module}.{alias.name}" for alias in node.names)}
                assert not [name for name in names & tests.keys() if ".test_" in name], module


def test_the_overview_names_every_feature_table_and_job() -> None:
    overview = (ROOT / "ARCHITECTURE.md").read_text()
    source = "".join(file.read_text() for file in MODULES.values())
    jobs = re.findall(r'(?:PeriodicTask|TimedJob|polls\.add)\(\s*"(.+?)"', source)
    assert len(jobs) > 20
    names = [
        *(f"| `{name}` |" for name in installed.NAMES),
        *(model._meta.table_name for model in tables()),
        *jobs,
    ]
    missing = [
        name for name in names if not re.search(rf"(?<!\w){re.escape(name)}(?!\w)", overview)
    ]
    assert not missing, "add these to ARCHITECTURE.md"


@pytest.mark.parametrize("page", ["ARCHITECTURE.md", "CONTRIBUTING.md"])
def test_paths_in_the_guides_for_contributors_exist(page: str) -> None:
    paths = re.findall(r"`([\w.-]+/[\w./-]*)`", (ROOT / page).read_text())
    roots = (ROOT, ROOT / "zmqchat", ROOT / "zmqchat/pages")
    assert not [path for path in paths if not any((root / path).exists() for root in roots)]
