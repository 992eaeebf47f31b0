"""Every kind of problem has an entry, which each reader shows."""

import contextlib
import re
import sqlite3

import msgspec
import pytest

from tests.support.node_statuses import HEALTHY
from zmqchat.cli.privacy import purge
from zmqchat.config import Config
from zmqchat.config.feature_modules import find_declared
from zmqchat.features.alerts.problems.notice import ProblemNotice
from zmqchat.features.assist.settings import HEALTH_KIND as ASSIST
from zmqchat.features.orders.settings import SERVICE as ORDERS
from zmqchat.i18n.catalogues import read_catalogue
from zmqchat.i18n.translator import StaffTranslator
from zmqchat.settings.services import Service
from zmqchat.store.db.health import HealthRecord, ServiceId, ServiceKind
from zmqchat.web.monitoring.cluster_status import (
    ClusterProblem,
    ClusterStatus,
    NodeReport,
    ProblemKind,
    find_problems,
    with_entries,
)
from zmqchat.web.monitoring.disk_space import DiskSpace
from zmqchat.web.monitoring.health_report import Assessed, ServiceHealth
from zmqchat.web.monitoring.problem_entries import (
    CLUSTER,
    DISK,
    SERVICES,
    for_database,
    for_service,
)

BASE_URL = "https://chat.example"


def test_every_kind_of_problem_has_an_entry():
    assert set(CLUSTER) == set(ProblemKind) - {ProblemKind.SERVICE}
    assert set(SERVICES) == {*ServiceKind, ASSIST, ORDERS.kind}
    features = {one.__module__.split(".")[2] for one in find_declared("settings", "list_services")}
    assert features == {"assist", "email", "messengers", "orders"}, "add its kinds above"
    for entry in (*CLUSTER.values(), *SERVICES.values()):
        assert entry.impact
        assert entry.advise("n1")
        assert entry.advise("n1").count("`") % 2 == 0
        assert entry.short in read_catalogue("en", "server")


@pytest.mark.parametrize(
    ("name", "code", "advice", "link"),
    [
        ("mail", None, "check the mail server", "/settings/mail"),
        ("mail", "sign_in_refused", "password", "/settings/mail"),
        ("mailbox help (sending)", "sign_in_refused", "password", "/settings/mailbox?id=help"),
        ("mail", "sending_limit", "the mail server works", "/settings/mail"),
    ],
)
def test_the_status_and_the_alert_share_an_entry(name, code, advice, link):
    """The report has only the fields that the last release sends."""
    health = ServiceHealth("mail", "help", name, "failing", True, queued=1200, cause_code=code)
    (problem,) = find_problems({"n1": msgspec.structs.replace(HEALTHY, services=[health])})
    assert advice in problem.advice
    assert problem.link == link
    assert ("1,200 queued" in problem.text) is (code == "sending_limit")
    assessed = Assessed(Service(ServiceId("mail"), name), health, HealthRecord())
    for language in ("en", "de"):
        mail = str(ProblemNotice([assessed], [], StaffTranslator(language)).as_mail(BASE_URL))
        assert problem.impact in mail
        assert f"{problem.advice} (in the browser: {BASE_URL}{link})" in mail


@pytest.mark.parametrize("state", ["slow", "behind"])
@pytest.mark.parametrize("code", ["sign_in_refused", "sending_limit"])
def test_a_failure_that_is_over_selects_no_advice(state, code):
    """A service's health names its last failure, however long ago that was."""
    health = ServiceHealth("mail", "", "mail", state, True, cause_code=code, reason=code)
    assert for_service(health) == SERVICES["mail"]


def test_a_command_with_a_wrong_password_is_not_treated_as_a_node():
    error = "Access denied for user 'chat' (1045)"
    config = Config(nodes=[], database="mysql://chat@db.example/chat")
    problems = [ClusterProblem(ProblemKind.DATABASE, one, error, error) for one in ("status", "n1")]
    cluster = ClusterStatus("c", config.database, problems, [NodeReport("n1", "", "", HEALTHY)])
    of_command, of_node = with_entries(config, cluster).problems
    assert "correct the password in ZMQCHAT_DB_PASSWORD" in of_command.advice
    assert "restart n1" in of_node.advice


def test_a_locked_file_is_not_taken_for_a_missing_one(tmp_path):
    path = tmp_path / "chat.db"
    with contextlib.ExitStack() as stack:
        holder, node = (
            stack.enter_context(contextlib.closing(sqlite3.connect(path, timeout=0)))
            for _ in range(2)
        )
        holder.execute("BEGIN IMMEDIATE")
        with pytest.raises(sqlite3.OperationalError) as error:
            node.execute("BEGIN IMMEDIATE")
    config = Config(nodes=[], database=f"sqlite:///{path}")
    entry = for_database(config, f"writes are failing: {error.value}", is_node=True)
    assert "holds the write lock" in entry.advise()


def test_a_low_disk_names_its_folder_its_goal_and_a_complete_command(tmp_path):
    for warning in ("", "the disk is full: 0.0 MB free"):
        disk = DiskSpace(0, 10**8, warning, tmp_path)
        goal = disk.warning_bytes // 10**6
        assert f"MB free in {tmp_path} (the warning ends at {goal} MB)" in disk.problem
    options = re.search("`zmqchat purge (.+)`", DISK.advise())[1].split()
    assert all(set(one.opts) & set(options) for one in purge.params if one.required)
