"""Runs git and the build tools, and shows their output only if they fail."""

import os
import shlex
import subprocess
import sys
from pathlib import Path

from click import ClickException


def git(*arguments: str | Path) -> str:
    return _run("git", *arguments, cwd=Path.cwd())


def python(*arguments: str | Path, cwd: Path, **env: str) -> str:
    """Run this Python as if its virtual environment were activated."""
    path = os.pathsep.join((str(Path(sys.executable).parent), *os.get_exec_path()))
    return _run(sys.executable, *arguments, cwd=cwd, PATH=path, **env)


def script(name: str, *arguments: str | Path) -> str:
    return _run(Path(__file__).parents[1] / name, *arguments, cwd=Path.cwd())


def _run(*argv: str | Path, cwd: Path, **env: str) -> str:
    try:
        done = subprocess.run(
            argv, cwd=cwd, env=os.environ | env, capture_output=True, text=True, check=True
        )
    except FileNotFoundError:
        raise ClickException(f"{argv[0]} is missing: install it") from None
    except subprocess.CalledProcessError as error:
        command = shlex.join(map(str, argv))
        raise ClickException(f"{command} failed:\n{error.stdout}{error.stderr}") from None
    return done.stdout.rstrip()
