"""The model in running nodes: switching it on, downloading it, and reporting its problems."""

import filecmp
import math

import pytest

from tests.settings.admin import admin_node
from tests.support.accounts import ask, data_of, error_of
from tests.support.jobs import keep_running
from tests.support.model import model_ready
from zmqchat.config import Node
from zmqchat.config.sections.suggestions import SuggestionsConfig
from zmqchat.features.suggestions.model import files, manager, states
from zmqchat.features.suggestions.model.embedder import ModelUnavailable
from zmqchat.features.suggestions.model.states import ModelState, NodeModelStatus
from zmqchat.store.db import key_values

PATH = "/api/suggestions/model"
ON = SuggestionsConfig(enabled=True)
SECOND = [Node("n2", "127.0.0.1:0")]


@pytest.fixture(autouse=True)
def _check_often():
    keep_running("check the suggestion model")


async def reaches(admin, *wanted):
    return await admin.poll(PATH, lambda data: [n["state"] for n in data["nodes"]] == [*wanted])


async def download(admin):
    return await ask(admin.url + PATH, admin.person, {})


async def test_a_missing_extra_is_a_problem_only_while_the_model_is_on(tmp_path, monkeypatch):
    monkeypatch.setattr(files, "has_extra", lambda: False)
    async with admin_node(tmp_path) as admin:
        await reaches(admin, "off")
        assert error_of(await download(admin)) == (400, "bad_argument")
        assert not await admin.store.read(key_values.with_prefix, "model_")
        await admin.change("suggestions/-", {"enabled": True})
        assert data_of(await download(admin))["state"] == "no_extra"
        (service,) = await admin.poll("/api/services", bool)
        assert (service["state"], service["cause"]) == ("failing", files.NO_EXTRA)
        await admin.change("suggestions/-", {"enabled": False})
        await admin.poll("/api/services", lambda services: not services)


@pytest.mark.usefixtures("model_dir")
async def test_a_download_can_fail_be_retried_and_be_cancelled(tmp_path, hub):
    hub.faults = [403, None, "stall"]
    async with admin_node(tmp_path) as admin:
        await admin.change("suggestions/-", {"enabled": True})
        await download(admin)
        assert "HTTP status 403" in (await reaches(admin, "failed"))["detail"]
        assert data_of(await download(admin))["state"] == "downloading"
        await admin.poll(PATH, lambda data: data["progress"] == 0.05)
        await admin.change("suggestions/-", {"enabled": False})
        await admin.node.services.component(manager.ModelManager).check()
        await admin.change("suggestions/-", {"enabled": True})
        await reaches(admin, "no_model")


@pytest.mark.long
async def test_the_nodes_of_a_machine_share_one_download(tmp_path, hub, model_dir):
    async with admin_node(tmp_path) as first, admin_node(tmp_path, nodes=SECOND) as second:
        await first.change("suggestions/-", {"enabled": True})
        await reaches(first, "no_model", "no_model")
        assert not hub.requests
        await download(second)
        await reaches(first, "ready", "ready")
        assert len(hub.requests) == len(files.PUBLISHED)
        await first.change("suggestions/-", {"enabled": False})
        await reaches(first, "off", "off")
    (converted,) = (tmp_path / "models").iterdir()
    assert filecmp.cmp(converted, files.model_file(model_dir)), "new output needs a new MODEL_ID"
    converted.unlink()


@pytest.mark.long
async def test_the_node_that_lacks_the_model_is_named(tmp_path, hub, with_model, model_dir):
    async with (
        admin_node(tmp_path, suggestions=with_model) as first,
        admin_node(tmp_path, suggestions=ON, nodes=SECOND),
    ):
        status = await reaches(first, "ready", "no_model")
        assert (status["state"], status["detail"]) == ("no_model", f"n2: {manager.NO_MODEL}")
        (service,) = await first.poll("/api/services", bool)
        assert service["name"] == "suggestion model on n2"
        hub.faults = [404]
        await download(first)
        await reaches(first, "ready", "failed")

        path = files.model_file(tmp_path / "models")
        path.write_bytes(b"damaged")
        await first.poll(PATH, lambda data: data["detail"].startswith("n2: cannot load"))
        path.unlink()
        path.symlink_to(files.model_file(model_dir))
        await reaches(first, "ready", "ready")
        await first.poll("/api/services", lambda services: not services)


@pytest.mark.long
async def test_a_model_that_fails_is_reported_and_loaded_again(tmp_path, with_model):
    async with admin_node(tmp_path, suggestions=with_model) as admin:
        embedder = await model_ready(admin.node)
        embedder._encoder._session = None
        with pytest.raises(ModelUnavailable):
            await embedder.embed(["hello"])
        await admin.poll("/api/services", lambda found: "model" in [s["kind"] for s in found])
        admin.node.services.component(manager.ModelManager)._reload_at = -math.inf
        await reaches(admin, "ready")


def test_the_progress_is_that_of_the_slowest_running_download():
    nodes = [NodeModelStatus("n", ModelState.DOWNLOADING, done) for done in (0, 0.7, 0.4)]
    assert states.summarize([NodeModelStatus("old"), *nodes]).progress == 0.4
