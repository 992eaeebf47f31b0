"""Runs systemctl, other system programs, and the commands of an installed release."""

import contextlib
import os
import pwd
import shutil
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from zmqchat.cli.server.plan import ServerChange
from zmqchat.errors import StartError

_LOG_LINES = 15


class ProgramError(StartError):
    """A program is missing or has failed; the message is its output."""


def run(
    *command: str | Path,
    account: pwd.struct_passwd | None = None,
    environment: Mapping[str, str] | None = None,
) -> str:
    """Run a program and return its output. Raise `ProgramError` if it fails."""
    # The services don't see this shell's variables, which could name another database.
    variables = {key: value for key, value in os.environ.items() if not key.startswith("ZMQCHAT_")}
    if account:  # root's variables may hold secrets
        variables = {"LANG": "C.UTF-8"}
    variables.update(environment or {})
    variables["PATH"] = os.pathsep.join([*os.get_exec_path(), "/usr/sbin"])  # su omits it
    try:
        result = subprocess.run(  # noqa: S603
            command,
            env=variables,
            capture_output=True,
            errors="replace",
            check=False,
            user=account.pw_uid if account else None,
            group=account.pw_gid if account else None,
            extra_groups=os.getgrouplist(account.pw_name, account.pw_gid) if account else None,
            cwd="/" if account else None,
            stdin=subprocess.DEVNULL,
            start_new_session=bool(account),  # without access to root's terminal
        )
    except FileNotFoundError:
        raise ProgramError(f"{command[0]} is not installed") from None
    if result.returncode:
        lines = (result.stdout + result.stderr).splitlines()
        output = "\n".join(line.removeprefix("zmqchat: ") for line in lines)
        raise ProgramError(output or f"{command[0]} exited with {result.returncode}")
    return result.stdout.strip()


def plan_packages(packages: Mapping[str, str]) -> Iterator[ServerChange]:
    """Plan to install the package of each program that is missing."""
    if missing := [name for program, name in packages.items() if not shutil.which(program)]:
        yield ServerChange(f"install {' and '.join(missing)} with apt", lambda: _install(missing))


def _install(packages: Sequence[str]) -> None:
    with contextlib.suppress(ProgramError):  # the lists may be recent enough
        run("apt-get", "-qq", "update")
    # A new server often installs its updates right now, and holds the lock.
    command = ("apt-get", "-qq", "-oDPkg::Lock::Timeout=300", "install", "--no-install-recommends")
    try:
        run(*command, *packages, environment={"DEBIAN_FRONTEND": "noninteractive"})
    except ProgramError as error:
        raise StartError(f"{error}\ninstall {' and '.join(packages)}, and try again") from error


def run_release(release: Path, *arguments: str | Path) -> str:
    """Run the `zmqchat` command of the virtual environment ``release``."""
    return run(release / "bin/zmqchat", *arguments)


def list_services(states: str = "active,activating,reloading") -> list[str]:
    """Return this machine's nodes, then its forwarders; by default, those that should run."""
    command = ("systemctl", "list-units", "--plain", "--no-legend", "--full", f"--state={states}")
    return [
        line.split()[0].removesuffix(".service")
        for pattern in ("zmqchat@*", "zmqchat-forwarder@*")
        for line in run(*command, pattern).splitlines()
    ]


def restart(service: str) -> None:
    """Start or restart a service, and wait until it is ready. An error includes its log."""
    try:
        run("systemctl", "restart", service)
    except ProgramError as error:
        log = run("journalctl", f"--unit={service}", f"--lines={_LOG_LINES}", "--output=cat")
        raise ProgramError(
            f"{service} did not start. The end of its log (journalctl --unit {service}):\n"
            f"{log or error}"
        ) from error
