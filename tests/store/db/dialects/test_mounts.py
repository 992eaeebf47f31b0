"""SQLite files on network file systems are refused."""

from pathlib import Path

import pytest

from zmqchat.errors import StartError
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.dialects.mounts import network_file_system
from zmqchat.store.db.migrate import migrate

MOUNTS = r"""
22 1 254:0 / / rw,relatime - ext4 /dev/vda rw
30 22 0:40 / /mnt/shared rw,relatime shared:1 master:2 - nfs4 server:/export rw,vers=4.2
31 30 8:1 / /mnt/shared/local rw - xfs /dev/sda1 rw
32 22 0:41 / /mnt/two\040words rw - cifs //server/share rw
33 22 0:42 / /home/me/far rw,nosuid - fuse.sshfs me@server:/ rw
34 22 0:43 / /covered rw - nfs server:/old rw
35 22 8:2 / /covered rw - ext4 /dev/sdb rw
a line that no parser understands
"""


@pytest.mark.parametrize(
    ("path", "kind"),
    [
        ("/var/lib/chat.db", None),
        ("/mnt/shared/chat.db", "nfs4"),
        ("/mnt/shared", "nfs4"),
        ("/mnt/sharedness/chat.db", None),
        ("/mnt/shared/local/chat.db", None),
        ("/mnt/two words/chat.db", "cifs"),
        ("/home/me/far/away/chat.db", "fuse.sshfs"),
        ("/covered/chat.db", None),
    ],
)
def test_deepest_and_latest_mount_determines_file_system(path: str, kind: str | None) -> None:
    assert network_file_system(Path(path), MOUNTS) == kind


@pytest.mark.parametrize(
    ("kind", "refused"),
    [
        ("9p", True),
        ("gpfs", True),
        ("fuse.ceph-fuse", True),
        ("fuse.anything", True),
        ("fuse", True),
        ("fuse.fuse-overlayfs", False),
        ("fuse.ext4", False),
        ("fuseblk", False),
        ("overlay", False),
        ("btrfs", False),
    ],
)
def test_fuse_is_refused_unless_known_to_be_local(kind: str, refused: bool) -> None:
    found = network_file_system(Path("/data/chat.db"), f"30 22 0:40 / /data rw - {kind} x rw")
    assert found == (kind if refused else None)


def test_missing_mount_table_is_accepted() -> None:
    assert network_file_system(Path("/chat.db"), "") is None


def test_network_file_is_refused_even_through_symlink(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    far = tmp_path / "far"
    far.mkdir()
    (tmp_path / "link").symlink_to(far)
    mounts = tmp_path / "mounts"
    mounts.write_text(f"30 22 0:40 / {far.resolve()} rw - nfs4 server:/export rw\n")
    monkeypatch.setattr("zmqchat.store.db.dialects.mounts.MOUNTS", mounts)
    with pytest.raises(StartError, match=r"is on a network file system \(nfs4\).* a local disk"):
        migrate(dialect_from_url(f"sqlite:///{tmp_path}/link/chat.db"))
    assert list(far.iterdir()) == []
    assert migrate(dialect_from_url(f"sqlite:///{tmp_path}/chat.db")) != []
