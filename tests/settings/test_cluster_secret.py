"""Nodes with a missing, wrong, replaced or rotated ``ZMQCHAT_SECRET``."""

import pytest

from tests.settings.admin import admin_node
from tests.support.accounts import ask, bearer, data_of, visitor
from tests.support.template_database import copy_template
from tests.web.one_node import GENEROUS, config_of, one_node
from zmqchat.config import Auth, Node
from zmqchat.config.environment import PREVIOUS_SECRET_VARIABLE, SECRET_VARIABLE
from zmqchat.config.secrets import check_secrets
from zmqchat.errors import ConfigError, StartError
from zmqchat.features.alerts.delivery import AlertDelivery
from zmqchat.settings.encryption import SecretCipher
from zmqchat.store.db import key_values, nodes, secret_fingerprints
from zmqchat.store.db.health import ServiceKind
from zmqchat.store.models import NodeTable, SettingTable
from zmqchat.web.monitoring.cluster_status import find_problems
from zmqchat.web.monitoring.secret_check import SecretCheck

pytestmark = pytest.mark.long

OLD, NEW, WRONG = "o" * 32, "n" * 32, "w" * 32


@pytest.fixture
def use(monkeypatch):
    """Set the variables for the next node that starts."""

    def set_variables(secret, previous=None):
        monkeypatch.setenv(SECRET_VARIABLE, secret or "")
        monkeypatch.setenv(PREVIOUS_SECRET_VARIABLE, previous or "")

    return set_variables


@pytest.fixture
def start(tmp_path, use):
    copy_template(tmp_path / "chat.db")
    file = {"auth": Auth(), "limits": GENEROUS, "database": f"sqlite:///{tmp_path}/chat.db"}

    def start_node(name, *secrets):
        use(*secrets)
        return one_node(tmp_path, nodes=[Node(name=name, http="127.0.0.1:0")], **file)

    return start_node


async def is_known(node, person):
    return (await ask(f"{node.record.url}/api/me", person)).code == 200


async def problem_kinds(node):
    await node.services.monitor.health.read()
    found = find_problems({"n1": await node.services.monitor.status()})
    return [problem.kind for problem in found if problem.kind in ("secret", "setting", "receiver")]


async def run_query(node, query):
    def run(transactions):
        with transactions.write():
            query.execute(transactions.database)

    await node.services.store.write(run)


@pytest.mark.parametrize(
    ("running", "starting", "message"),
    [
        ([OLD], [WRONG], "differs from the secret of"),
        ([OLD], [None], "is not set, but is set on"),
        ([None], [OLD], "differs from the secret of"),
        ([OLD], [NEW, OLD], "differs from the secret of"),  # n1 would refuse the tokens of n2
        ([OLD, NEW], [NEW], "differs from the secret of"),  # n2 would refuse the tokens of n1
    ],
)
async def test_node_with_another_secret_refuses_to_start(start, running, starting, message):
    async with start("n1", *running) as first:
        with pytest.raises(
            StartError, match=rf"n2: ZMQCHAT_SECRET {message} the running nodes \(n1"
        ):
            async with start("n2", *starting):
                pass
        store = first.services.store
        assert [node.name for node in await store.read(nodes.list_registered)] == ["n1"]
        assert bool(await store.read(key_values.get, key_values.CLUSTER_SECRET)) == (
            running == [None]
        )
        assert await problem_kinds(first) == []


async def test_node_without_a_fingerprint_is_asked(start):
    """Nodes of release 0.3 store none."""
    async with start("n1", OLD) as first:
        await run_query(first, SettingTable.delete().where(SettingTable.key.startswith("secret_")))
        with pytest.raises(StartError, match="differs"):
            async with start("n2", WRONG):
                pass
        async with start("n2", OLD):
            pass


async def test_crashed_node_does_not_prevent_a_start(start):
    async with start("n1", OLD) as first:
        pass
    async with start("n2", OLD) as second:
        await run_query(second, NodeTable.update(http=first.record.http))
    async with start("n2", NEW) as second:
        assert await problem_kinds(second) == ["secret"]


async def test_nodes_that_start_together_are_compared(start):
    async with start("n1", OLD) as first:
        store = first.services.store
        check = SecretCheck(store, first.services.config, "n2", OLD.encode(), None)
        await check.before_registering()
        await store.write(
            nodes.register, "n3", http=first.record.http, url="", mesh="", fingerprints=["0badf00d"]
        )
        with pytest.raises(StartError, match=r"\(n3\)"):
            await check.after_registering(SecretCipher(OLD.encode()).fingerprints)


@pytest.mark.parametrize("remedy", [[OLD], [NEW, OLD]])
async def test_replaced_secret_is_reported_until_it_is_undone(tmp_path, use, remedy):
    use(OLD)
    async with admin_node(tmp_path) as admin:
        await admin.change("webhook/crm", {"url": "https://crm.invalid/"})
        await admin.secret("webhook/crm")
    for secret in (WRONG, NEW):
        use(secret)
        async with admin_node(tmp_path) as admin:
            assert sorted(await problem_kinds(admin.node)) == ["receiver", "secret", "setting"]
            metrics = (await ask(f"{admin.url}/metrics")).body.decode()
            assert "zmqchat_secret_changed 1.0" in metrics
            assert "zmqchat_unusable_settings 1.0" in metrics
            tomorrow_ms = await admin.store.time_ms() + secret_fingerprints.CHANGE_REPORTED_MS
            assert await admin.store.read(secret_fingerprints.changed_at, tomorrow_ms) is None
    use(*remedy)
    async with admin_node(tmp_path) as admin:
        assert await problem_kinds(admin.node) == []


async def test_rotation_keeps_secrets_and_sign_ins(tmp_path, use):
    use(OLD)
    async with admin_node(tmp_path) as before:
        site_secret = await before.secret("site/shop")
        push_key = await before.node.services.component(AlertDelivery).push_key()
        zoe = await visitor(before.url)
    use(NEW, OLD)
    async with admin_node(tmp_path) as admin:
        renewed = data_of(await ask(f"{admin.url}/api/identity", zoe, {}))
        assert renewed["user"] == zoe.user
        data_of(
            await ask(f"{admin.url}/api/setup/finish", before.person, {})
        )  # with its XSRF token
    use(NEW)
    async with admin_node(tmp_path) as admin:
        assert admin.settings.site_secrets == {"shop": site_secret.encode()}
        assert await admin.node.services.component(AlertDelivery).push_key() == push_key
        assert await problem_kinds(admin.node) == []
        assert await is_known(admin.node, bearer(zoe.user, renewed["token"]))
        assert not await is_known(admin.node, zoe)


@pytest.mark.parametrize(
    ("earlier", "later"), [([OLD], [OLD, NEW]), ([OLD, NEW], [NEW, OLD]), ([NEW, OLD], [NEW])]
)
async def test_nodes_in_consecutive_rotation_steps_share_visitors(start, earlier, later):
    async with start("n1", *earlier) as first, start("n2", *later) as second:
        assert await is_known(first, await visitor(second.record.url))
        assert await is_known(second, await visitor(first.record.url))


def test_short_previous_secret_is_an_error(tmp_path, use):
    use(NEW, "short")
    with pytest.raises(ConfigError, match="ZMQCHAT_PREVIOUS_SECRET: expected at least 32 bytes"):
        check_secrets(config_of(tmp_path))


async def test_first_secret_is_reported_since_visitors_lose_their_identity(start):
    async with start("n1", None) as node:
        zoe = await visitor(node.record.url)
    async with start("n1", NEW) as node:
        assert (await is_known(node, zoe), await problem_kinds(node)) == (False, ["secret"])


async def test_rotation_keeps_a_recorded_failure(tmp_path, use):
    use(OLD)
    async with admin_node(tmp_path) as admin:
        await admin.change("webhook/crm", {"url": "https://crm.invalid/", "paused": True})
        await admin.secret("webhook/crm")
        (service,) = admin.store.health.fingerprints
        admin.store.health.begin(ServiceKind.WEBHOOK, service.item).failed("500")
    use(NEW, OLD)
    async with admin_node(tmp_path) as admin:
        report = await admin.node.services.monitor.health.read()
    assert [service.cause for service in report.health] == ["500"]
