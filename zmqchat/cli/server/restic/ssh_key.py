"""Creates the key for an SFTP target, and ensures what OpenSSH requires to use it."""

import os
import pwd
import stat

from zmqchat.cli.server.layout import BackupLayout
from zmqchat.cli.server.programs import run
from zmqchat.config import image
from zmqchat.errors import StartError
from zmqchat.service_account import rights_for


def create_ssh_key(layout: BackupLayout) -> None:
    _require_user_name()
    key = layout.ssh_folder / "key"
    key.parent.mkdir(mode=0o700, exist_ok=True)
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "zmqchat-backup", "-f", key)


def prepare_ssh_key(layout: BackupLayout) -> None:
    """Make the key private again: Kubernetes adds a group's rights whenever it mounts a volume.

    ssh accepts any mode for another user's key, such as a mounted secret.
    """
    _require_user_name()
    key = layout.ssh_folder / "key"
    try:
        status = key.stat()
    except OSError:
        return  # ssh reports it
    if status.st_uid != os.geteuid() or not status.st_mode & 0o077:
        return
    try:
        with rights_for(key):
            key.chmod(status.st_mode & 0o700)
    except OSError as error:
        raise StartError(
            f"ssh refuses {key} with the mode {stat.S_IMODE(status.st_mode):o}, which cannot be"
            f" changed: {error.strerror}; provide the file with the mode 600"
        ) from error


def _require_user_name() -> None:
    try:
        pwd.getpwuid(os.getuid())
    except KeyError:
        raise StartError(
            f"SFTP needs a user with a name, but /etc/passwd lacks the user id {os.getuid()};"
            f" add it, or run the container as the user {image.USER_ID}"
        ) from None
