"""`zmqchat model download` with a small file, and without the conversion, which needs the extra."""

import base64
import hashlib
import zipfile
from pathlib import Path

import pytest

from tests.cli.runner import NODES
from zmqchat.config.sections.outbound import PROXY_PASSWORD_VARIABLE
from zmqchat.features.suggestions.model import files, installation

CONTENT = bytes(range(250)) * 4
MODEL = files.model_file(Path("models"))


@pytest.fixture(autouse=True)
def _small_model(tmp_path, hub, monkeypatch):
    def convert(source, target):
        with zipfile.ZipFile(target, "x") as archive:
            archive.write(source / "weights", "weights")

    hub.folder = tmp_path
    (tmp_path / "weights").write_bytes(CONTENT)
    (tmp_path / "nodes.yaml").write_text(NODES)
    published = files.PublishedFile("weights", len(CONTENT), hashlib.sha256(CONTENT).hexdigest())
    monkeypatch.setattr(files, "PUBLISHED", [published])
    monkeypatch.setattr(files, "has_extra", lambda: True)
    monkeypatch.setattr(installation, "_convert", convert)


def failure(run, *options):
    result = run("model", "download", *options)
    assert (result.code, len(result.err), list(MODEL.parent.glob("*"))) == (1, 1, [])
    return result.err[0]


@pytest.mark.parametrize("last", [None, "no ranges"])
def test_a_broken_download_is_resumed(run, hub, last):
    hub.faults = ["cut", 503, "cut", last]
    assert run("model", "download").code == 0
    ranges = [headers["Range"] for headers in hub.requests]
    assert ranges == [None, "bytes=100-", "bytes=100-", "bytes=200-"]


def test_only_a_damaged_model_is_downloaded_again(run, hub):
    (MODEL.parent / installation.WORK_FOLDER / "left").mkdir(parents=True)
    run("model", "download")
    assert "already installed" in run("model", "download").out
    MODEL.write_bytes(MODEL.read_bytes().replace(CONTENT, CONTENT[::-1]))
    assert run("model", "download").out.startswith("installed")
    assert (len(hub.requests), list(MODEL.parent.iterdir())) == (2, [MODEL])


@pytest.mark.parametrize(
    ("faults", "message"),
    [([404], "status 404"), ([500] * 5, "status 500"), (["cut"] * 5, "only 500 of 1,000 bytes")],
)
def test_a_failed_download_leaves_nothing(run, hub, faults, message):
    hub.faults = list(faults)
    assert message in failure(run)


@pytest.mark.parametrize("options", [(), ("--from", ".")])
def test_a_different_file_is_rejected(run, options):
    Path("weights").write_bytes(b"x" * 5000)
    assert "not the published file" in failure(run, *options)


def test_a_folder_needs_no_network_and_no_configuration(run, hub):
    Path("nodes.yaml").unlink()
    assert run("model", "download", "--from", ".", "--to", "a/b").code == 0
    assert files.model_file(Path("a/b")).exists()
    assert "expected the file weights" in failure(run, "--from", "a", "--to", "models")
    assert not hub.requests


def test_missing_requirements_are_named_before_the_download(run, hub, monkeypatch):
    monkeypatch.setenv("HF_ENDPOINT", hub.address)
    assert "HF_ENDPOINT: expected" in failure(run)
    monkeypatch.setattr(installation, "CONVERTED_BYTES", 10**20)
    assert "MB of free space" in failure(run)
    monkeypatch.setattr(files, "has_extra", lambda: False)
    assert "zmqchat[suggest]" in failure(run)


def test_the_folder_and_the_proxy_come_from_the_configuration(run, hub, monkeypatch):
    monkeypatch.setenv(PROXY_PASSWORD_VARIABLE, "p@ss/:")
    Path("etc").mkdir()
    Path("etc/nodes.yaml").write_text(
        f"{NODES}suggestions: {{model_dir: m}}\noutgoing_proxy: {{url: 'http://ann@{hub.address}'}}"
    )
    assert run("model", "download", "--config", "etc/nodes.yaml").code == 0
    assert files.model_file(Path("etc/m")).exists()
    assert base64.b64decode(hub.requests[0]["Proxy-Authorization"].split()[1]) == b"ann:p@ss/:"
