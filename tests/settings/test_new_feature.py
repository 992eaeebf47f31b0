"""A feature with cards, secrets and a job needs no change in the settings' own modules."""

import asyncio
import contextlib
import json
import shutil
import sqlite3
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from tests.support.accounts import Person, ask, cookie_of, data_of
from tests.support.client import DESK
from tests.support.processes import PATIENCE_S, ROOT, ZMQCHAT, Process, wait_until
from zmqchat.cli.common import ERROR, USAGE
from zmqchat.config.environment import PREVIOUS_SECRET_VARIABLE
from zmqchat.store.accounts import accounts
from zmqchat.store.db.transactions import open_database

VALUES = {"url": "https://weather.invalid/v1", "city": "Bern"}
KEY, OLD_SECRET, NEW_SECRET = "the-api-key", "o" * 32, "n" * 32


def insert_before(file, marker, line):
    text = file.read_text()
    assert marker in text
    file.write_text(text.replace(marker, f"{line}\n{marker}", 1))


class WeatherInstallation:
    """A copy of the package with the feature in ``weather``, and one node."""

    def __init__(self, folder):
        self.folder, self.env = folder, {"ZMQCHAT_SECRET": OLD_SECRET}
        package = shutil.copytree(ROOT / "zmqchat", folder / "zmqchat")
        feature = shutil.copytree(Path(__file__).with_name("weather"), package / "features/weather")
        (feature / "keys.py").rename(package / "config/sections/weather.py")
        insert_before(package / "features/installed.py", '    "search",', '    "weather",')
        entry = '    "weather": Entry("they get no forecast", "look outside"),'
        insert_before(package / "web/monitoring/problem_entries.py", '    "mail": _in_set', entry)
        schema = package / "config/schema.py"
        insert_before(
            schema, "class Config(", "from zmqchat.config.sections import weather as keys"
        )
        insert_before(
            schema, "    log: Log", "    weather: keys.WeatherConfig = keys.WeatherConfig()"
        )
        self.write_file()

    def write_file(self, **keys):
        nodes = [{"name": "n1", "http": "127.0.0.1:0"}]
        (self.folder / "nodes.yaml").write_text(yaml.safe_dump({"nodes": nodes, **keys}))

    def _start(self, *args):
        argv = ("env", *ZMQCHAT, *args)  # not forked from a process with the original package
        return Process(self.folder / f"{args[0]}.log", argv, env=self.env, cwd=self.folder)

    def run(self, *args, code=0):
        with self._start(*args) as process:
            assert process.wait() == code, process.output
            return process.output

    @contextlib.contextmanager
    def node(self):
        (self.folder / "forecast").write_text("")
        with self._start("node", "--name", "n1") as process:
            self._url = process.expect(r"n1 ready: (\S+) mesh .+")[1]
            with open_database(f"sqlite:///{self.folder}/zmqchat.db") as transactions:
                link = accounts.create_link(transactions, DESK)
            response = asyncio.run(ask(f"{self._url}/api/sign-in", body={"link": link}))
            headers = {"Cookie": cookie_of(response), "X-XSRF-Token": data_of(response)["xsrf"]}
            self._admin = Person(DESK, headers)
            yield
            assert "Traceback" not in process.output

    def ask(self, path, body=None):
        response = asyncio.run(ask(f"{self._url}/api/settings{path}", self._admin, body))
        assert KEY.encode() not in response.body
        return response

    def post(self, path, **body):
        return data_of(self.ask(path, body))

    def refusal(self, path, **changes):
        (problem,) = json.loads(self.ask(path, {"changes": changes}).body)["data"]["problems"]
        return problem["path"], problem["reason"]

    def wait_for_job(self, text):
        read = (self.folder / "forecast").read_text
        wait_until(lambda: read() == text, f"the job to see {text!r}", state=read)

    def connect(self):
        return contextlib.closing(sqlite3.connect(self.folder / "zmqchat.db", timeout=PATIENCE_S))

    def dump(self):
        with self.connect() as connection:
            return "\n".join(connection.iterdump())


@pytest.mark.long
@pytest.mark.cluster
def test_stored_cards(tmp_path):
    shop = WeatherInstallation(tmp_path)
    with shop.node():
        assert shop.refusal("/weather/-", url=VALUES["url"]) == ("city", "required")
        assert shop.refusal("/weather/-", url="http://localhost/") == ("url", "internal_address")
        assert shop.refusal("/station/roof") == ("name", "required")
        shop.post("/weather/-", changes=VALUES)
        shop.post("/weather/-/secret", value=KEY)
        shop.post("/station/roof", changes={"name": "Roof"})
        generated = shop.post("/station/roof/secret")["secret"]
        shop.wait_for_job(f"Bern, {KEY}")
        cards = {card["section"]: card for card in data_of(shop.ask(""))["cards"]}
        assert (cards["weather"]["values"], cards["weather"]["secret"]) == (VALUES, "stored")
        dump = shop.dump()
        assert [text in dump for text in ("Bern", KEY, generated)] == [True, False, False]

    exported = shop.run("settings", "export")
    assert yaml.safe_load(exported) == {
        "weather": VALUES,
        "stations": [{"id": "roof", "name": "Roof"}],
    }

    shop.env = {"ZMQCHAT_SECRET": NEW_SECRET, PREVIOUS_SECRET_VARIABLE: OLD_SECRET}
    with shop.node():
        del shop.env[PREVIOUS_SECRET_VARIABLE]
    with shop.connect() as connection, connection:
        connection.execute("INSERT INTO setting (key, value) VALUES ('reading roof', 'sunny')")
    with shop.node():
        shop.wait_for_job(f"Bern, {KEY}")
        shop.post("/weather/-", changes={"url": "https://other.invalid/"})
        shop.wait_for_job("Bern, no secret")
        assert "reading roof" in shop.dump()
        shop.post("/weather/-/delete")
        shop.post("/station/roof/delete")
        shop.wait_for_job("None, no secret")
        assert "reading roof" not in shop.dump()

        (tmp_path / "export.yaml").write_text(exported)
        shop.run("settings", "import", "export.yaml")
        shop.wait_for_job("Bern, no secret")
        (station,) = (one for one in data_of(shop.ask(""))["cards"] if one["section"] == "station")
        assert (station["values"], station["secret"]) == ({"name": "Roof"}, "none")


@pytest.mark.long
@pytest.mark.cluster
def test_card_in_the_file_and_its_service(tmp_path):
    shop = WeatherInstallation(tmp_path)
    shop.write_file(weather=VALUES | {"secret_file": "key"})
    assert "weather.secret_file" in shop.run("config", "check", code=USAGE)
    (tmp_path / "key").write_text(f"{KEY}\n")
    with shop.node():
        shop.wait_for_job(f"Bern, {KEY}")
        assert shop.refusal("/weather/-", url="https://other.invalid/") == ("url", "locked")
        findings = shop.run("doctor", code=ERROR)
    assert "no forecast for Bern" in findings
    assert "look outside" in findings


@pytest.mark.long
def test_declarations_load_neither_features_nor_the_web_server():
    code = (
        "import sys; from zmqchat.settings.sections import all_sections, find_declared;"
        " all_sections(); find_declared('message_hooks', 'on_edit'); print(*sys.modules)"
    )
    loaded = set(subprocess.check_output([sys.executable, "-c", code], cwd=ROOT, text=True).split())
    assert "zmqchat.features.email.settings" in loaded
    assert not loaded & {"zmqchat.features.record", "zmqchat.web", "tornado"}
