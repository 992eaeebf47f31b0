"""The import rules of ARCHITECTURE.md."""

import ast
import configparser
import functools
import importlib
import inspect
import re
import subprocess
import sys
import textwrap
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

import pytest
import tornado
from packaging.requirements import Requirement

from zmqchat.features import installed
from zmqchat.web.rest.services import Services

ROOT = Path(__file__).parents[1]


def modules(folder: str) -> dict[str, Path]:
    """The modules of a folder by their dotted names."""
    files = list((ROOT / folder).rglob("*.py"))
    assert files, f"{folder} has no modules"
    return {
        ".".join(file.relative_to(ROOT).with_suffix("").parts).removesuffix(".__init__"): file
        for file in files
    }


MODULES = modules("zmqchat")
TESTS = modules("tests")

# A package may import itself and packages on earlier lines. On one line, only the modules of
# `TIMING` may import each other.
TIMING = {"backoff", "jobs", "tasks", "timeouts"}
LAYERS = (
    ("", "errors"),  # "" is zmqchat/__init__.py
    ("folder_snapshot", "outgoing_tls", "service_account"),
    ("file_access", "i18n", "log", "process", *TIMING),
    ("children", "protocol"),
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
    ("node_process",),
    ("demo",),
    ("cli",),
    ("__main__",),
)
RANKS = {package: rank for rank, packages in enumerate(LAYERS) for package in packages}
# Within these packages, each folder or module may import only those before it.
ORDERS = {
    "store": (
        *("models", "migrations", "db", "objects", "accounts", "notifications", "cases"),
        *("messages", "channels", "writer", "person", "declarations", "database", "jobs"),
        *("settings", "queue", "outbound"),
    ),
    "chat": (
        "sessions",
        "presence",
        "poll_position",
        "polls",
        "queue",
        "lists",
        "case_deadlines",
        "cases",
        "bell",
        "alert_pauses",
        "imports",
        "connected",
        "messages",
        "revocation",
        "replay",
        "chat",
    ),
    "web": (
        *("authorization", "limits", "server", "certificates", "uploads", "auth", "monitoring"),
        *("rest", "api", "assets", "chat_socket", "routes", "openapi", "request_metrics", "app"),
    ),
    "features": ("record", *installed.NAMES, "installed"),
}

# The rules of presence and delivery: they take the time as an argument and return the actions to
# take, so that a test or a simulation can run them at any speed.
ENGINES = {
    "zmqchat.client.ordering",
    "zmqchat.chat.sessions.hub",
    "zmqchat.chat.sessions.permissions",
    "zmqchat.chat.messages.reorder",
    "zmqchat.chat.presence.hint_log",
    "zmqchat.chat.messages.trace",
    "zmqchat.store.cases.action_rules",
    "zmqchat.store.cases.case_rules",
    "zmqchat.store.cases.message_rules",
    "zmqchat.store.cases.rule_steps",
    "zmqchat.store.cases.timer_rules",
    "zmqchat.store.cases.topic_rules",
    "zmqchat.store.cases.wait_rules",
    "zmqchat.config.targets",
    "zmqchat.store.queue.order",
    "zmqchat.cluster.admission",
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
    "mesh": {"bus", "forwarder", "keys", "peer_log", "seal", "zeromq"},
    "outbound": {"outbound"},
}
CLOCKS_AND_IO = {"asyncio", "peewee", "playhouse", "socket", "time", "tornado", "zmq"}


class Source(NamedTuple):
    """What the rules need of a file; all syntax trees together would take too much memory."""

    imports: set[str]  # anywhere in its text
    imports_at_start: set[str]  # when it is loaded
    private_imports: set[str]
    has_subclass: bool
    assigned: set[str]  # attributes, such as "self.name"


@functools.cache
def read_source(file: Path) -> Source:
    tree = ast.parse(file.read_text())
    nodes = list(statements(tree))
    return Source(
        imports=set(modules_in(nodes)),
        imports_at_start=set(modules_in(tree.body)),
        private_imports={
            f"{node.module}.{alias.name}"
            for node in nodes
            if isinstance(node, ast.ImportFrom)
            for alias in node.names
            if alias.name.startswith("_")
        },
        has_subclass=any(isinstance(node, ast.ClassDef) and node.bases for node in nodes),
        assigned={name for node in nodes for name in assigned_attributes(node)},
    )


def statements(node: ast.AST) -> Iterator[ast.AST]:
    """Walk a tree without entering its expressions."""
    for child in ast.iter_child_nodes(node):
        if not isinstance(child, ast.expr):
            yield child
            yield from statements(child)


def assigned_attributes(node: ast.AST) -> Iterator[str]:
    if isinstance(node, ast.Assign | ast.AnnAssign | ast.AugAssign):
        for target in node.targets if isinstance(node, ast.Assign) else [node.target]:
            for part in ast.walk(target):
                if isinstance(part, ast.Attribute) and isinstance(part.ctx, ast.Store):
                    yield ast.unparse(part)


def modules_in(nodes: Iterable[ast.AST]) -> Iterator[str]:
    """Yield the modules that the statements import."""
    for node in nodes:
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            assert node.level == 0, f"{ast.unparse(node)}: a relative import hides its direction"
            for alias in node.names:
                deeper = f"{node.module}.{alias.name}"
                yield deeper if deeper in MODULES or deeper in TESTS else str(node.module)


def imports(files: dict[str, Path], prefix: str = "") -> Iterator[tuple[str, str]]:
    """Yield each module with each of its imports that starts with ``prefix``."""
    for module, file in files.items():
        yield from ((module, name) for name in read_source(file).imports if name.startswith(prefix))


def forbid(violations: Iterable[tuple[str, str]]) -> None:
    """Fail with a line for each module and the thing that it must not use."""
    lines = sorted(f"{module}: {thing}" for module, thing in violations)
    assert not lines, "\n".join(lines)


def package_of(module: str) -> str:
    """The package in zmqchat that a module belongs to, or its own name."""
    return module.partition(".")[2].partition(".")[0]


def part_of(module: str) -> str:
    """The folder or module directly inside a module's package; empty for the package itself."""
    return "".join(module.split(".")[2:3])


def test_every_package_and_folder_has_a_place() -> None:
    """A new one must be assigned a place explicitly: a feature in `installed.NAMES`."""
    assert {package_of(module) for module in MODULES} == RANKS.keys()
    for package, order in ORDERS.items():
        parts = {part_of(module) for module in MODULES if package_of(module) == package}
        assert parts - {""} == set(order)


def test_packages_import_only_lower_layers() -> None:
    forbid(
        (module, other)
        for module, other in imports(MODULES, "zmqchat")
        if (own := package_of(module)) != (used := package_of(other))
        and RANKS[used] >= RANKS[own]
        and not {own, used} <= TIMING
    )


def test_folders_import_only_earlier_ones() -> None:
    forbid(
        (module, other)
        for package, order in ORDERS.items()
        for module, other in imports(MODULES, f"zmqchat.{package}")
        if package_of(module) == package
        and order.index(part_of(other)) > order.index(part_of(module))
    )


def test_the_core_imports_only_entry_modules() -> None:
    forbid(
        (module, other)
        for package, entries in ENTRIES.items()
        for module, other in imports(MODULES, f"zmqchat.{package}")
        if package_of(module) not in (package, "features")
        and other.rpartition(".")[2] not in entries
    )


def test_a_node_knows_features_only_through_their_list() -> None:
    """A command may import a feature when it runs, so that the other commands work without it."""
    forbid(
        (module, other)
        for module, other in imports(MODULES, "zmqchat.features")
        if package_of(module) != "features"
        and other != "zmqchat.features.installed"
        and (package_of(module) != "cli" or other in read_source(MODULES[module]).imports_at_start)
    )


def test_features_do_not_assign_to_core_objects() -> None:
    """A second feature would overwrite the value: register a hook instead.

    Core objects are recognised by their names in `Services`.
    """
    core = {"services", *Services._fields}
    forbid(
        (module, target)
        for module, file in modules("zmqchat/features").items()
        for target in read_source(file).assigned
        if core & {name.lstrip("_") for name in target.split(".")[:-1]}
    )


def test_the_demo_uses_only_public_interfaces() -> None:
    """The product has no demo mode: only the demo's command knows about it."""
    forbid(
        (module, other)
        for module, other in imports(modules("zmqchat/demo"), "zmqchat")
        if package_of(other) not in ("client", "demo", "errors", "protocol")
    )
    forbid(
        (module, other)
        for module, other in imports(MODULES, "zmqchat.demo")
        if not module.startswith(("zmqchat.demo", "zmqchat.cli.demo"))
    )


def test_the_client_needs_no_server() -> None:
    """Importing it loads neither server modules nor their dependencies."""
    forbid(
        (module, other)
        for module, other in imports(modules("zmqchat/client"), "zmqchat")
        if package_of(other) not in ("client", "errors", "outgoing_tls", "protocol")
    )
    blocked = ("peewee", "tornado", "zmq", "jwt", "prometheus_client", "uvloop")
    code = f"import sys; sys.modules.update(dict.fromkeys({blocked})); import zmqchat.client"
    subprocess.run([sys.executable, "-W", "error", "-c", code], check=True, cwd=ROOT)


@pytest.mark.long
def test_a_node_loads_large_libraries_only_when_it_needs_them() -> None:
    late = {"acme", "aiohttp", "babel", "imaplib", "requests", "rich", "segno", "webauthn"}
    late |= {"obstore", "zxcvbn", "cryptography.hazmat.primitives.ciphers.aead"}
    late.add("zmqchat.features.file_store.mover")
    code = "import sys, zmqchat.node_process; print(*sys.modules)"
    loaded = subprocess.check_output([sys.executable, "-c", code], cwd=ROOT, text=True)
    assert not late.intersection(loaded.split())


def test_there_are_no_import_cycles() -> None:
    """This also applies within a package."""
    waiting = {
        module: {name for name in read_source(file).imports if name in MODULES and name != module}
        for module, file in MODULES.items()
    }
    while ready := {module for module, needs in waiting.items() if not needs & waiting.keys()}:
        waiting = {module: needs for module, needs in waiting.items() if module not in ready}
    assert not waiting, f"these import each other: {', '.join(sorted(waiting))}"


def test_engines_use_no_clock_and_no_io() -> None:
    """An engine takes time, randomness and frames as arguments."""
    forbid(
        (module, other)
        for module, other in imports({name: MODULES[name] for name in ENGINES})
        if other.partition(".")[0] in CLOCKS_AND_IO
    )


def test_timeouts_have_one_form() -> None:
    """Use `asyncio.timeout`, which `wait_for` only wraps."""
    calls = [
        (module, name)
        for module, file in MODULES.items()
        for name in re.findall(r"asyncio\.(timeout|wait_for)\(", file.read_text())
    ]
    assert calls
    forbid((module, name) for module, name in calls if name == "wait_for")


def test_tls_client_contexts_are_created_in_one_place() -> None:
    """Only the database has rules of its own."""
    pattern = re.compile(r"create_default_context|PROTOCOL_TLS_CLIENT|SSLContext\(\)")
    found = {module for module, file in MODULES.items() if pattern.search(file.read_text())}
    assert found == {"zmqchat.outgoing_tls", "zmqchat.store.db.dialects.mysql_tls"}


def test_the_test_library_imports_no_tests() -> None:
    """Tests import `tests.support` and `tests.tools`, never the other way round."""
    library = ("tests.support", "tests.tools")
    forbid(
        (module, other)
        for module, other in imports(TESTS, "tests.")
        if module.startswith(library) and ".test_" not in module and not other.startswith(library)
    )


TORNADO_INTERNALS_PACKAGE = "zmqchat.web.server"  # the only package that may use Tornado internals
OTHER_MODULES = {
    name: file for name, file in MODULES.items() if not name.startswith(TORNADO_INTERNALS_PACKAGE)
}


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


def tornado_internals_in(module: str) -> Iterator[str]:
    source = read_source(MODULES[module])
    yield from (name for name in source.private_imports if name.startswith("tornado"))
    if not source.has_subclass:
        return  # importing it may need an extra
    found = vars(importlib.import_module(module)).values()
    own: list[Any] = [one for one in found if inspect.isclass(one) and one.__module__ == module]
    for class_ in own:
        for base in class_.__mro__:
            if base.__module__.startswith("tornado."):
                both = private_names(class_) & private_names(base)
                yield from (f"{base.__name__}.{name} in {class_.__name__}" for name in both)


def test_private_names_of_tornado_are_used_in_one_place() -> None:
    """Checks imports and subclass use or overrides; ruff (SLF001) covers other objects."""
    allowed = MODULES.keys() - OTHER_MODULES.keys()
    assert any(name for module in allowed for name in tornado_internals_in(module))
    forbid((module, name) for module in OTHER_MODULES for name in tornado_internals_in(module))


def test_log_lines_of_tornado_are_matched_in_one_place() -> None:
    """Their text may change with any version."""
    loggers = [
        (module, name)
        for module, file in OTHER_MODULES.items()
        for name in re.findall(r"""["'](tornado\b[\w.]*)""", file.read_text())
    ]
    forbid([*imports(OTHER_MODULES, "tornado.log"), *loggers])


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
    forbid((module, other) for module, other in imports(TESTS, "tests.") if ".test_" in other)


def test_paths_in_the_guides_for_contributors_exist() -> None:
    pages = [ROOT / "ARCHITECTURE.md", ROOT / "CONTRIBUTING.md", *ROOT.glob("docs/contributing/*")]
    roots = (ROOT, ROOT / "zmqchat", ROOT / "zmqchat/pages")
    named = [
        (page.name, path)
        for page in pages
        for path in re.findall(r"`([\w.-]+/[\w./-]*)`", page.read_text())
    ]
    assert named
    forbid((page, path) for page, path in named if not any((one / path).exists() for one in roots))
