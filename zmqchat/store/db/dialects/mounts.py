"""Detects network file systems, on which SQLite is unsafe."""

import re
from pathlib import Path

MOUNTS = Path("/proc/self/mountinfo")  # Linux only; elsewhere the check is skipped

_NETWORK_FS_TYPES = re.compile(
    r"9p|acfs|afs|beegfs|ceph|cifs|coda|davfs|gfs2|glusterfs|gpfs|lustre|ncpfs|nfs4?|ocfs2"
    r"|orangefs|panfs|prl_fs|pvfs2|smb[23]|smbfs|vboxsf|vmhgfs"
    # Most FUSE file systems are remote, so only those known to be local are exempt.
    r"|fuse(?!\.(bindfs|encfs|exfat|ext[234]|fuse2fs|fuse-overlayfs|gocryptfs|mergerfs|ntfs|ntfs-3g"
    r"|unionfs|unionfs-fuse|zfs-fuse)$)(\..*)?"
)


def network_file_system(path: Path, mounts: str) -> str | None:
    """Return the type of the network file system containing ``path``, or None if it is local.

    ``mounts`` has the format of /proc/self/mountinfo. Later mounts hide earlier ones.
    """
    max_depth, fs_type = -1, ""
    for line in mounts.splitlines():
        mount, separator, source = line.partition(" - ")
        fields = mount.split(" ")
        if not separator or len(fields) < 5:
            continue
        mount_point = Path(_unescape(fields[4]))
        if path.is_relative_to(mount_point) and len(mount_point.parts) >= max_depth:
            max_depth, fs_type = len(mount_point.parts), source.split(" ")[0]
    return fs_type if _NETWORK_FS_TYPES.fullmatch(fs_type) else None


def _unescape(mount_point: str) -> str:
    r"""Decode a path in which the kernel has escaped whitespace and backslashes in octal."""
    for char in (" ", "\t", "\n", "\\"):
        mount_point = mount_point.replace(f"\\{ord(char):03o}", char)
    return mount_point


def read_mounts() -> str:
    try:
        return MOUNTS.read_text(errors="surrogateescape")
    except OSError:
        return ""
