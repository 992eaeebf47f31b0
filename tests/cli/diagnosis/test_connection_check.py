"""`zmqchat doctor` checks the login to the database server, TLS, and the connection limit."""

import pytest

from tests.store.stores import opened
from tests.support.certificates import make_certificates
from tests.support.databases import USER
from zmqchat.cli.diagnosis.checks import Verdict, check_database
from zmqchat.config import Config
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.migrate import migrate


async def test_warning_if_the_nodes_need_more_than_the_server_allows(reused_mysql):
    db = reused_mysql.emptied()
    ((limit,),) = db.run("SELECT @@max_connections")

    async def check_with(number):
        await store.register(f"n{number}", http="127.0.0.1:1", url="", mesh="")
        findings = list(check_database(Config(nodes=[], database=db.url)))
        return next(one for one in findings if "max_connections" in one.text)

    async with opened(db) as store:
        db.run("SET GLOBAL max_connections = 36")
        try:
            enough, too_few = await check_with(2), await check_with(3)
        finally:
            db.run(f"SET GLOBAL max_connections = {limit}")
    assert (enough.verdict, too_few.verdict) == (Verdict.OK, Verdict.WARNING)
    assert too_few.text == "up to 54 connections for 3 nodes; max_connections is 36"


def test_advice_for_a_refused_login_names_the_password(server, monkeypatch):
    config = Config(nodes=[], database=server.fresh())
    monkeypatch.setenv("ZMQCHAT_DB_PASSWORD", "a wrong one")
    (finding,) = check_database(config)
    assert finding.advice.startswith("correct the password in ZMQCHAT_DB_PASSWORD")


@pytest.mark.long
def test_protection_is_described_and_refusals_get_their_own_advice(tmp_path, server_type):
    def check(url):
        findings = check_database(Config(nodes=[], database=url))
        return "\n".join(f"{one.text} -> {one.advice}" for one in findings)

    make_certificates(tmp_path)
    options = (f"--ssl-cert={tmp_path}/server.pem", f"--ssl-key={tmp_path}/server.key")
    with server_type(tmp_path / "server", *options) as server:
        url = server.fresh()
        migrate(dialect_from_url(url))
        with_ca = f"{url}?ssl_ca={tmp_path}/ca.pem"
        assert "is not encrypted" in check(url)
        assert "and the server is verified" in check(with_ca.replace("127.0.0.1", "localhost"))
        assert "but not its name" in check(f"{with_ca}&ssl_verify_identity=false")
        assert check(with_ca).endswith("keep ssl_ca and add ssl_verify_identity=false")
        assert "-> set ssl_ca to" in check(f"{url}?ssl_ca={tmp_path}/stranger.pem")
        server.run(f"ALTER USER '{USER}'@'127.0.0.1' REQUIRE SSL")
        assert "encrypted, but the server is not verified" in check(url)
        server.run(f"ALTER USER '{USER}'@'127.0.0.1' ACCOUNT LOCK")
        assert "-> unlock the account" in check(url)
