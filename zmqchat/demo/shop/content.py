"""The shop's names and data files. All people in them are made up."""

import functools
from pathlib import Path
from typing import Any

import yaml

DATA = Path(__file__).with_name("data")
FILES = Path(__file__).with_name("files")
ADMIN = "anna"
SITE = "alder"
DOMAIN = "alder.example"
MAILBOX = "hello"


@functools.cache
def load(name: str) -> Any:
    return yaml.safe_load((DATA / f"{name}.yaml").read_bytes())


def user_id_of(name: str) -> str:
    return name.lower().replace(" ", ".")


def address_of(name: str) -> str:
    return f"{user_id_of(name)}@post.example"


def claims_of(name: str) -> dict[str, Any]:
    """Return the claims of a customer's site token."""
    return {
        "sub": user_id_of(name),
        "name": name,
        "email": address_of(name),
        "email_verified": True,
    }
