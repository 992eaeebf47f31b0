"""Uploaded files on a node's disk."""

import shutil

import pytest

from zmqchat.errors import Refused
from zmqchat.features.importing.runs.uploads import MAX_UPLOAD_BYTES, UPLOAD_TTL_S, ImportUploads
from zmqchat.features.importing.sources.request import MAX_UPLOADS


@pytest.mark.parametrize("name", ["../../a.zip", "..", "\0", "𠀀" * 255], ids=range(4))
async def test_pieces_make_a_private_file(tmp_path, name):
    uploads = ImportUploads(tmp_path, 0)
    upload = await uploads.add(name, 6)
    await uploads.write(upload.id, 0, b"ab")
    with pytest.raises(Refused, match="incomplete"):
        uploads.complete_path(upload.id)
    with pytest.raises(Refused, match="offset: expected 2"):
        await uploads.write(upload.id, 3, b"d")
    with pytest.raises(Refused, match="expected 6 bytes"):
        await uploads.write(upload.id, 2, b"cdefg")
    await uploads.write(upload.id, 1, b"bcdef")
    await uploads.write(upload.id, 0, b"XX")
    path = tmp_path / uploads.complete_path(upload.id)
    assert (path.read_bytes(), path.parents[1]) == (b"abcdef", tmp_path)
    assert path.parent.stat().st_mode & 0o077 == 0
    await uploads.delete_all()
    assert not list(tmp_path.iterdir())


async def test_limits(tmp_path):
    for unusable in (ImportUploads(tmp_path, 2**62), ImportUploads(tmp_path / "missing", 0)):
        with pytest.raises(Refused, match="no disk space"):
            await unusable.add("a", 1)
    uploads = ImportUploads(tmp_path, 0)
    for _ in range(MAX_UPLOADS):
        await uploads.add("a", 1)
        with pytest.raises(Refused, match="too large"):
            await uploads.add("a", MAX_UPLOAD_BYTES)
    with pytest.raises(Refused, match="at most 20 files"):
        await uploads.add("a", 1)
    await uploads.delete_all()


async def test_clean_up_spares_the_new_files_of_running_nodes(tmp_path):
    running = ImportUploads(tmp_path, 0)
    await running.add("a", 0)
    (folder,) = tmp_path.iterdir()
    shutil.copytree(folder, f"{folder}-of-a-crashed-node")
    ImportUploads(tmp_path, 0).delete_orphans()
    await running.delete_all(min_age_s=UPLOAD_TTL_S)
    assert list(tmp_path.iterdir()) == [folder]
    await running.delete_all()
