"""`zmqchat doctor` checks the login to the database server, TLS, and the connection limit."""

import pytest

from tests.store.stores import opened
from tests.support.certificates import make_certificates
from tests.support.databases import USER
from tests.support.ports import free_ports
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


def get_advice(url):
    (finding,) = check_database(Config(nodes=[], database=url))
    assert finding.verdict is Verdict.ERROR
    return finding.advice


def test_advice_for_a_wrong_address_names_its_wrong_part(server, tmp_path):
    url = server.fresh()
    (tmp_path / "text.pem").write_text("no certificate")
    for wrong, expected in {
        f"{url}?ssl_ca={tmp_path}/missing.pem": "correct the path in ssl_ca",
        f"{url}?ssl_ca={tmp_path}/text.pem": "must be a PEM file",
        server.url("foreign"): "grant the account access to this database",
        server.url("chat_missing"): "correct its name",
        url.replace(f":{server.port}/", f":{free_ports(1)[0]}/"): "the network",
    }.items():
        assert expected in get_advice(wrong), wrong


@pytest.mark.parametrize(
    ("restriction", "expected"),
    [
        ("REVOKE SELECT ON {database}.* FROM {account}", "grant the account the privileges"),
        ("ALTER USER {account} PASSWORD EXPIRE", "the password has expired"),
        ("ALTER USER {account} WITH MAX_QUERIES_PER_HOUR 1", "raise the limit"),
    ],
)
def test_advice_for_a_restricted_account_names_the_restriction(reused_mysql, restriction, expected):
    db = reused_mysql.emptied()
    database, account = db.url.rpartition("/")[2], "restricted@'127.0.0.1'"
    db.run(f"CREATE USER {account}")
    try:
        db.run(f"GRANT SELECT, INSERT ON {database}.* TO {account}")
        db.run(restriction.format(database=database, account=account))
        assert expected in get_advice(db.url.replace(f"{USER}@", "restricted@"))
    finally:
        db.run(f"DROP USER {account}")


def test_advice_for_a_damaged_sqlite_file_is_not_about_access(tmp_path):
    (tmp_path / "chat.db").write_text("some text " * 100)
    assert "the file is damaged" in get_advice(f"sqlite:///{tmp_path}/chat.db")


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
