"""Alerts beside a node of the last release."""

import pytest

from tests.compat.releases import by_release
from tests.support.accounts import ask, data_of, sign_in, visitor
from tests.support.client import until
from tests.support.processes import ClusterProcesses
from tests.support.push_service import PushService
from tests.web.auth.test_rights import add_people

pytestmark = [pytest.mark.cluster, pytest.mark.long]


@pytest.fixture
def cluster(tmp_path, last_release):
    additions = {"n1": {}, "n2": {"alerts": {"internal_push": True, "show_content": True}}}
    with ClusterProcesses(
        tmp_path,
        own_argv=by_release(last_release, {"n2"}),
        own_config=lambda name, config: config | additions[name],
        auth={"mode": "accounts"},
    ) as started:
        add_people(f"sqlite:///{started.database}")
        yield started


async def test_customer_on_an_old_node_causes_a_push(cluster):
    old, new = cluster.urls
    with PushService() as service:
        phone, anna = service.subscribe(), await sign_in(new, "anna")
        xsrf = {"X-XSRF-Token": anna.xsrf}
        data_of(await ask(f"{new}/api/push/subscribe", anna, phone.subscription, **xsrf))
        data_of(await ask(f"{old}/api/messages", await visitor(old), {"msg": "Anybody there?"}))
        await until("a push notification", lambda: phone.messages, lambda: cluster.log("n2"))
    assert "Anybody there?" in phone.messages[0]["body"]
