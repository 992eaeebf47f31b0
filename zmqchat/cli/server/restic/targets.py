"""The places that can hold a repository: an S3 bucket, an SFTP server, or a folder."""

import os
import re
import sys
from pathlib import Path

import click
import msgspec

from zmqchat.errors import StartError

MAX_CHARS = 500
_HOST = r"(?:\w[\w.-]*|\[[0-9a-fA-F:]+\])"
_PATH = r"[\w./+=@-]"
_S3 = re.compile(rf"s3:(?:https?://)?(?P<host>{_HOST})(?::\d{{1,5}})?/\w{_PATH}*", re.ASCII)
_FOLDER = re.compile(rf"/{_PATH}+")
SFTP = re.compile(
    rf"sftp:(?P<url>//)?(?P<user>\w[\w.-]*)@(?P<host>{_HOST})"
    rf"(?(url)(?::(?P<port>\d{{1,5}}))?/|:){_PATH}+",
    re.ASCII,
)


class BackupTarget(msgspec.Struct, frozen=True, omit_defaults=True):
    """A repository's address in restic's notation, and the credentials for S3."""

    address: str
    access_key_id: str = ""
    secret_access_key: str = ""
    region: str = ""

    def __post_init__(self) -> None:
        forms = (_S3, SFTP, _FOLDER)
        if len(self.address) > MAX_CHARS or not any(form.fullmatch(self.address) for form in forms):
            raise ValueError(
                "expected a target such as s3:https://HOST/BUCKET, sftp:USER@HOST:FOLDER or"
                f" /FOLDER, without spaces or a password, of at most {MAX_CHARS} characters"
            )
        # Without credentials, restic would ask a cloud's metadata service for some.
        if self.address.startswith("s3:") and not all(
            re.fullmatch(rf"[!-~]{{1,{MAX_CHARS}}}", value)
            for value in (self.access_key_id, self.secret_access_key)
        ):
            raise ValueError(
                "S3 needs an access key ID and a secret access key,"
                f" each of 1 to {MAX_CHARS} characters without spaces"
            )
        if not re.fullmatch(r"[\w-]{0,64}", self.region):
            raise ValueError("expected a region such as eu-central-1")

    @property
    def folder(self) -> Path | None:
        return Path(self.address) if self.address.startswith("/") else None

    @property
    def s3_host(self) -> str | None:
        match = _S3.fullmatch(self.address)
        return match["host"].strip("[]") if match else None


def ask_for_target(address: str, region: str) -> BackupTarget:
    """Validate an address, and ask for the credentials that it needs."""
    key_id = secret = ""
    if _S3.fullmatch(address):
        key_id = ask_for_secret("Access key ID", "AWS_ACCESS_KEY_ID")
        secret = ask_for_secret("Secret access key", "AWS_SECRET_ACCESS_KEY")
    try:
        return BackupTarget(address.rstrip("/"), key_id, secret, region)
    except ValueError as error:
        raise StartError(str(error)) from None


def ask_for_secret(label: str, variable: str) -> str:
    if value := os.environ.get(variable, "").strip():
        return value
    if not sys.stdin.isatty():
        raise StartError(f"no terminal to prompt for the {label.lower()}; set {variable}")
    return str(click.prompt(label, hide_input=True)).strip()
