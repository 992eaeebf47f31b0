"""Release 0.5 rejects a report token, and does not take its row for an account."""

import asyncio

import pytest

from tests.compat.releases import V0_5, by_release, run, unpack
from tests.support.accounts import ask, bearer, error_of
from tests.support.cluster_processes import ClusterProcesses
from tests.support.commands import run_command

pytestmark = [pytest.mark.cluster, pytest.mark.long]


def get(url, token):
    return asyncio.run(ask(url, bearer("weekly", token)))


def test_only_new_nodes_accept_a_report_token(tmp_path):
    source = tmp_path / "source"
    unpack(V0_5, source)
    own_argv = by_release(source, ["n2"])
    with ClusterProcesses(tmp_path, own_argv=own_argv, auth={"mode": "accounts"}) as cluster:

        def run_old(*args):
            return run(source, "-m", "zmqchat", *args, "--config", str(cluster.config_file))

        old, new = cluster.urls
        token = max(run_command(cluster, "token", "create", "weekly", "--reports").split(), key=len)
        assert get(f"{new}/api/numbers", token).code == 200
        assert "weekly" not in run_old("user", "list")

        # Not even a bot of the same name lends it any rights.
        bot_token = run_old("token", "create", "weekly").strip()
        assert get(f"{old}/api/me", bot_token).code == 200
        assert get(f"{new}/api/me", token).code == 403
        for path in ("/api/me", "/api/numbers", "/chatMsg/getWebSocketAddress/weekly"):
            assert error_of(get(old + path, token)) == (401, "unauthenticated")

        run_command(cluster, "token", "revoke", "weekly")
        assert get(f"{new}/api/numbers", token).code == 401
        assert error_of(get(f"{old}/api/me", bot_token)) == (403, "disabled")
