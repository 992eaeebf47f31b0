"""Inputs for runs, and the command as a process."""

import contextlib
import socket
import sqlite3

from tests.support.processes import PATIENCE_S, ZMQCHAT, Process

TOKEN = "quokka-token"


def write_tutorial(path):
    with contextlib.closing(sqlite3.connect(path)) as database:
        database.executescript("""
            CREATE TABLE chat_msg (id INTEGER PRIMARY KEY, sender, receiver, msg, create_time);
            INSERT INTO chat_msg VALUES
                (1, 'mei', 'super_admin', 'Hello', '2019-05-01 10:00:00'),
                (2, 'super_admin', 'mei', 'Good day', '2019-05-02 10:00:00'),
                (3, 'mei', 'li', 'Not for the desk', '2019-05-03 10:00:00');
        """)
    return path


@contextlib.contextmanager
def silent_server():
    """Yield a socket that never responds, and its URL."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(PATIENCE_S)
        yield listener, f"http://127.0.0.1:{listener.getsockname()[1]}"


def start_import(folder, *args, db=None, **env):
    if db is not None:
        env["ZMQCHAT_DATABASE"] = db.url
    return Process(folder / "import.log", (*ZMQCHAT, "import", *args), cwd=folder, env=env)


def run_import(folder, *args, code=0, **options):
    with start_import(folder, *args, **options) as command:
        assert command.wait() == code, command.output_tail
    return command.output
