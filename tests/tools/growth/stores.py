"""Generates each large database once, and keeps it for later runs."""

import contextlib
from collections.abc import Callable, Iterator
from pathlib import Path

import click

from tests.support.databases import MariaServer
from tests.tools.growth.history import fill_history
from tests.tools.growth.queries import copy_to_server

_SERVER_OPTIONS = (
    "--innodb-buffer-pool-size=4G",
    "--innodb-log-file-size=1G",
    "--innodb-sort-buffer-size=64M",
)


def history_file(folder: Path, conversations: int) -> Path:
    path = folder.resolve() / f"history-{conversations}.db"
    fill_once(path, lambda new: fill_history(new, conversations))
    return path


def history_server(file: Path) -> contextlib.AbstractContextManager[str]:
    """Run MariaDB with the data of `history_file` that queries read, and yield its URL."""
    return filled_server(file.with_suffix(".mariadb"), lambda url: copy_to_server(file, url))


def fill_once(path: Path, write: Callable[[Path], object]) -> None:
    if not path.exists():
        path.parent.mkdir(parents=True, exist_ok=True)
        partial = path.with_suffix(".partial")
        partial.unlink(missing_ok=True)
        write(partial)
        partial.rename(path)


@contextlib.contextmanager
def filled_server(folder: Path, write: Callable[[str], object]) -> Iterator[str]:
    server = MariaServer(folder.resolve(), *_SERVER_OPTIONS)
    is_new = not server.folder.exists()
    complete = server.folder / "database-name"
    if is_new:
        server.install()
    elif not complete.exists():
        raise click.ClickException(f"{server.folder} was not filled completely; delete it")
    server.start()
    try:
        if is_new:
            server.add_user()
            url = server.fresh()
            write(url)
            complete.write_text(url.rpartition("/")[2])
        yield server.url(complete.read_text())
    finally:
        server.stop()
