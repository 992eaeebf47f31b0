"""Release 0.4 runs beside the stored cards of Assist and Orders, and leaves them intact."""

import pytest

from tests.compat.releases import V0_4, by_release, unpack
from tests.support.accounts import ask, data_of, sign_in, visitor
from tests.support.cluster_processes import ClusterProcesses
from tests.support.language_models.mock import MockModel
from tests.support.order_server import order_server
from tests.web.world import add_people

pytestmark = [pytest.mark.cluster, pytest.mark.long]


@pytest.fixture
def cluster(tmp_path):
    """n1 runs release 0.4, and n2 this version."""
    unpack(V0_4, source := tmp_path / "source")
    additions = {"n1": {}, "n2": {"assist": {"internal": True}, "orders": {"internal": True}}}
    with ClusterProcesses(
        tmp_path,
        own_argv=by_release(source, {"n2"}),
        own_config=lambda name, config: config | additions[name],
        auth={"mode": "accounts"},
    ) as started:
        add_people(f"sqlite:///{started.database}")
        yield started


async def test_old_node_starts_and_saves_settings(cluster, tmp_path):
    async def call(url, path, body=None):
        return data_of(await ask(f"{url}/api/{path}", admin, body, **{"X-XSRF-Token": admin.xsrf}))

    async def use_both():
        assert (await call(new, "orders/test", {}))["ok"]
        assert await call(new, "assist/translation", {"text": "Hallo", "language": "en"})

    new = cluster.urls[1]
    admin = await sign_in(new, "root")
    with MockModel(key="the-key") as model, order_server(tmp_path) as shop:
        await call(new, "settings/assist/-", {"changes": {"url": model.url, "model": "mock"}})
        await call(new, "settings/assist/-/secret", {"value": model.key})
        await call(new, "settings/orders/-", {"changes": {"url": shop.url}})
        shop.secret = (await call(new, "settings/orders/-/secret", {}))["secret"]
        await use_both()

        cluster.stop("n1")
        cluster.start("n1")
        old = cluster.urls[0]
        for path in ("settings", "services", "setup"):
            await call(old, path)
        await call(old, "settings/read_log/-", {"changes": {"enabled": True}})
        data_of(await ask(f"{old}/api/messages", await visitor(old), {"msg": "Hello"}))
        await use_both()
    assert "Traceback" not in cluster.log("n1")
