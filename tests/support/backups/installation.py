"""A server's files below a temporary folder. Only systemd is replaced."""

import contextlib
import os
import secrets
import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path

import yaml

from tests.support.mail_servers.shop import shop_settings
from tests.support.ports import free_ports
from tests.support.processes import INSTALLED_ZMQCHAT, PATIENCE_S, ZMQCHAT, Process
from zmqchat.cli.server.layout import ServerLayout
from zmqchat.cli.server.restic.settings import ResticSettings, new_recovery_key


class FolderInstallation:
    """Its commands run as processes, with nobody as the service account."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder  # outlives `destroy`
        self.root = folder / "server"
        self.layout = ServerLayout(self.root)
        self.key = new_recovery_key()
        self.url = f"http://127.0.0.1:{free_ports(1)[0]}"
        self.add_program("systemctl", f'echo "$@" >> {folder}/systemctl.log')
        self.destroy()

    def add_program(self, name: str, script: str) -> Path:
        file = self.folder / "bin" / name
        file.parent.mkdir(exist_ok=True)
        file.write_text(f"#!/bin/sh\n{script}\n")
        file.chmod(0o755)
        return file

    def destroy(self) -> None:
        """Leave only what a new machine has after scripts/install."""
        shutil.rmtree(self.root, ignore_errors=True)
        for folder in (self.layout.release_link, self.layout.units, self.layout.data.parent):
            folder.mkdir(parents=True)
        for folder in (self.folder, self.root, *self.root.rglob("*")):
            folder.chmod(0o755)  # for the service account

    def set_up(self, *, restic: bool = True, **settings: object) -> None:
        layout, node = self.layout, {"name": "n1", "http": self.url.removeprefix("http://")}
        for folder in (layout.config.parent, layout.data, layout.backups):
            folder.mkdir(parents=True)
        config = {**shop_settings(None), "database": layout.database_url, "nodes": [node]}
        layout.config.write_text(yaml.safe_dump(config | settings))
        layout.environment.write_text(f"ZMQCHAT_SECRET={secrets.token_hex(32)}\n")
        if restic:
            ResticSettings(self.key).write(layout)

    def start(self, *arguments: object, **variables: str) -> Process:
        argv = [*INSTALLED_ZMQCHAT, *map(str, (self.root, *arguments))]
        path = f"{self.folder}/bin:{os.environ['PATH']}"
        return Process(self.folder / "commands.log", argv, env={"PATH": path, **variables})

    def run(self, *arguments: object, code: int = 0, **variables: str) -> str:
        with self.start(*arguments, **variables) as command:
            assert command.wait(5 * PATIENCE_S) == code, command.output_tail
        assert "Traceback" not in command.output, command.output_tail
        return command.output

    @contextlib.contextmanager
    def node(self) -> Iterator[None]:
        argv = (*ZMQCHAT, "node", "--config", str(self.layout.config), "--parent", str(os.getpid()))
        with Process(self.folder / "node.log", argv) as process:
            process.expect("n1 ready.*")
            yield


@contextlib.contextmanager
def temporary_installation(parent: Path | None = None) -> Iterator[FolderInstallation]:
    with tempfile.TemporaryDirectory(prefix="zmqchat-", dir=parent) as folder:
        yield FolderInstallation(Path(folder))
