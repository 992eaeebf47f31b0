"""Loads configurations from text, and the common error messages."""

import json
import re
import textwrap
from pathlib import Path
from typing import Any

import pytest

from zmqchat.config import Config, load
from zmqchat.errors import ConfigError

GOOD: dict[str, Any] = {
    "auth": {},
    "support": {},
    "sessions": {},
    "allowed_origins": ["http://shop.example.com"],
    "limits": {"customer": {}, "agent": {}},
    "tls": {},
    "log": {},
    "trusted_proxies": ["127.0.0.1"],
    "operators": ["127.0.0.1"],
    "mesh": {"topology": "forwarder"},
    "forwarders": [{"name": "f1", "xsub": "tcp://127.0.0.1:5559", "xpub": "tcp://127.0.0.1:5560"}],
    "nodes": [
        {"name": "n1", "http": "127.0.0.1:8001", "mesh": "tcp://127.0.0.1:7001"},
        {"name": "n2", "http": "127.0.0.1:8002", "mesh": "tcp://127.0.0.1:7002"},
    ],
}


def load_text(folder: Path, text: str, **environ: str) -> Config:
    """Load a file with this text, written into a folder."""
    file = folder / "nodes.yaml"
    file.write_text(textwrap.dedent(text))
    return load(file, environ)


def load_errors(folder: Path, text: str, **environ: str) -> list[str]:
    """Load an invalid text, and return the error lines."""
    with pytest.raises(ConfigError) as caught:
        load_text(folder, text, **environ)
    return str(caught.value).splitlines()


def config_with(path: str, value: object) -> str:
    """Write the good configuration with one value replaced, as in ``nodes[1].http``."""
    changed = json.loads(json.dumps(GOOD))
    *way, last = [int(step) if step.isdigit() else step for step in re.findall(r"\w+", path)]
    part: Any = changed
    for step in way:
        part = part[step]
    part[last] = value
    return json.dumps(changed)  # JSON is YAML


ADDRESS = "expected host:port"
ENDPOINT = "expected tcp://host:port"
IDENTIFIER = (
    "expected 1 to 64 letters, digits, dots, dashes or underscores, starting with a letter or digit"
)
ORIGIN = "expected http://host[:port] or https://host[:port], without a path"
SERVER = "mysql://user@host[:port]/name[?option=value]"
DATABASE = f"expected sqlite:///path or {SERVER}"
EXPOSED = "would expose unencrypted frames to the network; use a loopback address"
UNLESS = "or set mesh.keys or mesh.insecure: true"
