"""The libraries still have what we override or set.

mypy skips several of them, and Python accepts a method or an attribute that nothing uses any more.
"""

import ast
import importlib
from pathlib import Path

import pymysql

import zmqchat

PACKAGE = Path(zmqchat.__file__).parent


def find_overrides():
    """Yield each marked method's class, name and base classes, also for classes in functions."""
    for file in sorted(PACKAGE.rglob("*.py")):
        if "@override" not in (source := file.read_text(encoding="utf-8")):
            continue
        name = ".".join(file.relative_to(PACKAGE.parent).with_suffix("").parts)
        module = importlib.import_module(name.removesuffix(".__init__"))
        for owner in ast.walk(ast.parse(source)):
            for method in owner.body if isinstance(owner, ast.ClassDef) else ():
                if "override" in map(ast.unparse, getattr(method, "decorator_list", ())):
                    bases = [eval(ast.unparse(base), vars(module)) for base in owner.bases]
                    yield f"{name}.{owner.name}", method.name, bases


def test_each_overridden_method_exists():
    overrides = list(find_overrides())
    assert "_create_ssl_ctx" in {name for _, name, _ in overrides}
    gone = [
        f"{owner}.{name}"
        for owner, name, bases in overrides
        if not any(hasattr(base, name) for base in bases)
    ]
    assert not gone


def test_pymysql_keeps_its_timeouts_where_the_watchdog_clears_them():
    connection = pymysql.Connection(defer_connect=True, read_timeout=3, write_timeout=4)
    assert (connection._read_timeout, connection._write_timeout) == (3, 4)
