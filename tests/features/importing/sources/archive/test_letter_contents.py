"""Tables and files of other types survive an export and an import."""

from msgspec.structs import replace

from tests.features.importing.sources.archive import archives
from tests.store.stores import TempSqlite, draft, opened, store_draft
from tests.support.template_database import copy_template
from zmqchat.protocol.client_events import File
from zmqchat.protocol.file_types import OTHER_TYPE
from zmqchat.protocol.formatted_text import strike, write_table
from zmqchat.store.messages import files

FILES = {"route.gpx": b"<gpx/>", "plan.dwg": b"AC10\0", "logo.ai": b"%PDF-1.5\n"}
TEXT = f"{strike('Ten')}\n{write_table([['Item', 'Count'], ['a|b', '2']])}\n\n{strike('Two')}"


async def test_messages_stay_the_same(tmp_path, tmp_path_factory, db):
    old = TempSqlite(tmp_path_factory.mktemp("old"))
    copy_template(old.path)
    async with opened(old) as store:
        for name, content in FILES.items():
            upload = await store.write(files.begin_upload, "mia", "mia")
            await store.add_chunk(upload, 0, content)
            file = File(upload.id, name, OTHER_TYPE.mime, len(content))
            await store.write(files.finish_upload, upload, file)
            await store_draft(store, replace(draft("mia", TEXT), file=upload.id))
    archives.import_archive(db, await archives.export_archive(old, tmp_path / "old.zip"))
    path = await archives.export_archive(db, tmp_path / "new.zip")
    messages = archives.read_datasets(path)["messages"]
    assert {one["file"]["name"]: one["file"]["id"] for one in messages} == FILES
    assert {(one["msg"], one["file"]["type"]) for one in messages} == {(TEXT, OTHER_TYPE.mime)}
