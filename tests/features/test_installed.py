"""A node starts and chats without a feature's folder and its line in the list."""

import asyncio
import shutil
from pathlib import Path

import pytest

from tests.support.client import DESK, OriginalClient, fetch, until
from tests.support.cluster_processes import ClusterProcesses
from tests.support.processes import ROOT
from zmqchat.features.installed import FEATURES, NAMES
from zmqchat.web.routes import routes_in

pytestmark = pytest.mark.cluster

# A sample, since `test_architecture.py` checks the imports of every feature.
REMOVED_SINGLY = ("search", "email", "statistics")


def with_dependents(name: str) -> list[str]:
    """Return a feature, and those that import it directly or indirectly."""
    names = [name]
    for other in NAMES[NAMES.index(name) + 1 :]:
        code = "".join(map(Path.read_text, (ROOT / "zmqchat/features" / other).rglob("*.py")))
        if any(f"from zmqchat.features.{needed}" in code for needed in names):
            names.append(other)
    return names


def copy_package_without(names: list[str], target: Path) -> None:
    shutil.copytree(ROOT / "zmqchat", target / "zmqchat")
    listing = target / "zmqchat/features/installed.py"
    for name in names:
        shutil.rmtree(target / "zmqchat/features" / name)
        listing.write_text(listing.read_text().replace(f'    "{name}",\n', ""))


def paths_to_get(names: list[str]) -> list[str]:
    features = dict(zip(NAMES, FEATURES, strict=True))
    modules = [one for name in names for part in features[name].routes.values() for one in part]
    return [route.path for route in routes_in(*modules) if "{" not in route.path]


@pytest.mark.parametrize(
    "names",
    [
        pytest.param(list(NAMES), id="all"),
        *(pytest.param(with_dependents(name), id=name) for name in REMOVED_SINGLY),
    ],
)
def test_node_chats_without_features(tmp_path, names):
    copy_package_without(names, tmp_path)

    def from_copy(_, argv):
        return ("env", f"--chdir={tmp_path}", *argv)

    with ClusterProcesses(tmp_path, nodes=1, own_argv=from_copy) as cluster:
        asyncio.run(chat(cluster.urls[0], paths_to_get(names)))
        assert "Traceback" not in cluster.log("n1")


async def chat(url: str, removed_paths: list[str]) -> None:
    desk = await OriginalClient(DESK, url).start()
    customer = await OriginalClient("ann", url).start()
    await desk.select("ann")
    await customer.say("Hello?")
    await until("the question", lambda: desk.texts() == ["Hello?"], desk.texts)
    await desk.say("Hello!")
    await until("the answer", lambda: customer.texts() == ["Hello?", "Hello!"], customer.texts)
    await customer.close()
    await desk.close()
    assert (await fetch(f"{url}/desk")).code == 200
    for path in removed_paths:
        assert (await fetch(url + path)).code == 404, path
