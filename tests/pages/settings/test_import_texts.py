"""The import page can describe everything that a report contains."""

import re

from zmqchat.features.importing.format.report import Caution, ImportCounts, Skip
from zmqchat.features.importing.sources.request import MAX_UPLOADS
from zmqchat.i18n.catalogues import read_catalogue
from zmqchat.web.assets.bundle import PAGES_DIR

FOLDER = PAGES_DIR / "settings/import"


def test_every_reason_has_a_text():
    reasons = {*Skip, *Caution} - {Caution.RETENTION, Caution.FILE_RETENTION}
    keys = {key for key in read_catalogue("en", "settings") if key.startswith("import.problem_")}
    assert keys == {f"import.problem_{reason}" for reason in reasons}


def test_every_count_has_a_row():
    rows = re.findall(r'^  (\w+): "', (FOLDER / "summary.js").read_text("utf-8"), re.MULTILINE)
    assert {*rows, "fileBytes"} == set(ImportCounts.__struct_encode_fields__)


def test_the_file_limits_agree():
    assert f"MAX_FILES = {MAX_UPLOADS};" in (FOLDER / "source-fields.js").read_text("utf-8")
