"""The measurements of a large database run, and notice a wrong search result."""

import subprocess
import sys
from pathlib import Path

import pytest

from tests.store.stores import TempSqlite
from tests.support.processes import PATIENCE_S, ROOT
from tests.tools.bench.filled import fill
from tests.tools.growth import erasure, searches


@pytest.mark.large
def test_a_missed_message_fails_its_searches_only(tmp_path: Path) -> None:
    place = TempSqlite(tmp_path)
    fill(place.path, 2000, 40)
    newest = "SELECT max(id) FROM message WHERE msg LIKE '%货%' AND msg NOT LIKE '%订单%'"
    place.run(f"DELETE FROM search_text WHERE message = ({newest})")
    failed = [result.case.q for result in searches.measure(place.url, 1) if result.failed]
    assert failed == ["货"]


@pytest.mark.large
def test_the_counted_node_stores_and_indexes_in_equal_batches(tmp_path: Path) -> None:
    place = TempSqlite(tmp_path)
    argv = (sys.executable, "-m", "tests.tools.growth.counted_node", str(place.path), "0", "100")
    output = subprocess.check_output(argv, cwd=ROOT, text=True, timeout=PATIENCE_S)
    assert output.split()[::2] == ["start", "delivery", "indexing", "periodic"]
    assert place.run("SELECT count(*) FROM search_text") == [(500,)]


@pytest.mark.large
def test_chat_messages_are_timed_beside_an_erasure(tmp_path: Path) -> None:
    fill(tmp_path / "filled.db", 2000, 10)
    result = erasure.measure(tmp_path / "filled.db", tmp_path)
    assert result.alone_s
    assert result.beside_s
