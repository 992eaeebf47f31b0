"""An attached script arrives under a name that no system runs."""

from tests.features.email.intake.shop import open_shop
from tests.features.email.reading.mails import file, multipart, part


async def test_scripts_sent_as_text_become_text_files(tmp_path):
    names = ("repro.py", "theme.js", "shop.example.com")
    scripts = [file(b"one line", "text/plain", name) for name in names]
    program = file(b"MZ\x90\0", "text/plain", "setup.exe")
    async with open_shop(tmp_path) as shop:
        await shop.receive(multipart("mixed", part("See"), *scripts, program))
        texts = await shop.texts()
        assert {f"{name}.txt" for name in names} <= set(texts)
        (received,) = await shop.mails()
        assert [one["name"] for one in received["refusedFiles"]] == ["setup.exe"]
