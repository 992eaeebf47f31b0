"""`zmqchat doctor` checks the login to the database server, and its connection limit."""

from tests.store.stores import opened
from zmqchat.cli.diagnosis.checks import Verdict, check_database
from zmqchat.config import Config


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
