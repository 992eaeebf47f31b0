"""A real nginx before one node, with the rules that a test gives it."""

import base64
import getpass
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import mkdtemp

from tests.support.balancers import NGINX_GLOBALS, require_program
from tests.support.database_clusters import HOST, is_listening
from tests.support.ports import free_ports
from tests.support.processes import Process, wait_until

PROXY_USER = "staff"
PROXY_PASSWORD = "open-sesame"
PROXY_CREDENTIALS = "Basic " + base64.b64encode(f"{PROXY_USER}:{PROXY_PASSWORD}".encode()).decode()

REMOVE_AUTHORIZATION = 'proxy_set_header Authorization "";'
ASK_PASSWORD = 'auth_basic "Staff"; auth_basic_user_file users;'

_LOCATION = """
location {path} {{
    {rules}
    proxy_pass {node_url};
    proxy_http_version 1.1;
    proxy_set_header Host $http_host;
    proxy_set_header Upgrade $http_upgrade;
    proxy_set_header Connection $http_connection;
    proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
    proxy_set_header X-Forwarded-Proto $scheme;
}}
"""


@contextmanager
def nginx(
    parent: Path, node_url: str, locations: dict[str, str] | None = None, port: int | None = None
) -> Iterator[str]:
    """Run nginx, and yield its URL.

    ``locations`` maps a location, such as "/" or "~ ^/desk", to its additional directives.
    To change them, start another nginx on the same ``port``.
    """
    program = require_program("nginx")
    folder = Path(mkdtemp(prefix="nginx-", dir=parent))
    port = port or free_ports(1)[0]
    blocks = "".join(
        _LOCATION.format(path=path, rules=rules, node_url=node_url)
        for path, rules in ({"/": ""} | (locations or {})).items()
    )
    site = folder / "site.conf"
    site.write_text(f"server {{ listen {HOST}:{port}; client_max_body_size 0; {blocks} }}")
    (folder / "users").write_text(f"{PROXY_USER}:{{PLAIN}}{PROXY_PASSWORD}\n")
    file = folder / "nginx.conf"
    file.write_text(NGINX_GLOBALS.format(user=getpass.getuser(), site=site))
    with Process(folder / "nginx.log", (program, "-p", str(folder), "-c", str(file))) as process:
        wait_until(lambda: is_listening(port), "nginx", state=lambda: process.output_tail)
        yield f"http://{HOST}:{port}"
