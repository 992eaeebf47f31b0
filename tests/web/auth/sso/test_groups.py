"""Roles and teams, when the provider's groups change or are missing."""

import itertools

import pytest

from tests.support.accounts import PASSWORD, data_of, error_of
from tests.support.oidc import MIA
from tests.web.auth.sso.company import Browser, audited, check_after, company, failure
from zmqchat.config.sections.sso import SsoConfig
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.web.auth.sso.claims import read_user

RIGHTS = {
    None: set(),
    "auditor": {"read", "read all"},
    "agent": {"read", "write"},
    "admin": {"read", "read all", "write", "manage"},
}
OVERAGE = {"_claim_names": {"groups": "src1"}}
WITHOUT_GROUPS = {"u1": MIA | {"groups": None}}


def subsets(items):
    return [
        frozenset(subset)
        for size in range(len(items) + 1)
        for subset in itertools.combinations(items, size)
    ]


def test_losing_a_group_never_adds_rights():
    keys = ["admin_groups", "auditor_groups", "agent_groups"]
    for configured, groups, start in itertools.product(subsets(keys), subsets(keys), RIGHTS):
        config = SsoConfig(**{key: [key] for key in configured})
        if start and (before := config.role_for(groups, start)):
            for remaining in subsets(groups):
                assert RIGHTS[config.role_for(remaining, before)] <= RIGHTS[before]


def test_empty_agent_groups_admit_all_linked_accounts_and_cause_a_warning():
    active = {"enabled": True, "issuer": "https://id.example", "client_id": "chat"}
    assert SsoConfig(**active).role_for(frozenset(), "agent") == "agent"
    (warning,) = SsoConfig(**active, create_accounts=True).warnings()
    assert "sso.agent_groups is empty: every user that the provider accepts keeps a" in warning
    assert not [*SsoConfig(**active, agent_groups=["support"]).warnings(), *SsoConfig().warnings()]


@pytest.mark.parametrize(
    ("verified", "is_used"),
    [(True, True), ("true", True), (None, True), (False, False), ("false", False), (0, False)],
)
def test_only_an_unverified_address_is_ignored(verified, is_used):
    assert bool(read_user("", "", MIA | {"email_verified": verified}, "groups").email) == is_used


@pytest.mark.parametrize(
    ("claims", "path", "is_overage"),
    [
        (OVERAGE, "groups", True),
        ({"hasgroups": True}, "groups", True),
        ({"_claim_names": {"roles": "src1"}}, "roles", True),
        (OVERAGE | {"roles": ["boss"]}, "roles", False),
        ({"_claim_names": {"address": "src1"}}, "groups", False),
        ({"_claim_names": 1}, "groups", False),
    ],
)
def test_overage(claims, path, is_overage):
    assert bool(read_user("", "", claims, path).groups_problem) == is_overage


async def signed_in_admin(admin):
    """Sign Mia in as an admin who is not the last one."""
    await admin.store.write(accounts.add_user, "root", role=Role.ADMIN, password=PASSWORD)
    await admin.change("sso/-", {"admin_groups": ["sales"]})
    browser = Browser(admin.url)
    data_of(await browser.sign_in())
    assert await rights(browser) == ("admin", ["sales"])
    return browser


async def rights(browser):
    me = await browser.me()
    return me and (me["role"], me["teams"])


@pytest.mark.long
async def test_an_auditor_who_loses_the_group_does_not_become_an_agent(tmp_path, provider):
    async with company(tmp_path, provider) as admin:
        for agent_groups in ([], ["sales"]):
            await admin.change("sso/-", {"auditor_groups": ["legal"], "agent_groups": agent_groups})
            provider.set(users={"u1": MIA | {"groups": ["legal", "sales"]}})
            browser = Browser(admin.url)
            assert data_of(await browser.sign_in())["auditor"]
            provider.set(users={"u1": MIA})
            await check_after(16, admin)
            assert await browser.me() is None
            assert error_of(await browser.sign_in()) == (403, "sso_denied")
        await admin.store.write(accounts.set_role, "mia", Role.AGENT)
        assert not data_of(await browser.sign_in())["auditor"]


@pytest.mark.long
async def test_a_refresh_asks_for_an_id_token(tmp_path, provider):
    async with company(tmp_path, provider) as admin:
        browser = await signed_in_admin(admin)
        # As at Entra ID: only the ID token has the groups, and it omits an empty list.
        provider.set(users=WITHOUT_GROUPS, refreshedIdToken="if requested", token=MIA)
        await check_after(56, admin)
        assert await rights(browser) == ("admin", ["sales"])
        provider.set(token={"name": "Mia"})
        await check_after(16, admin)
        assert await rights(browser) == ("agent", [])


@pytest.mark.long
async def test_a_scope_that_was_added_later_does_not_end_sessions(tmp_path, provider):
    async with company(tmp_path, provider) as admin:
        browser = await signed_in_admin(admin)
        await admin.change("sso/-", {"scopes": "openid profile email offline_access phone"})
        await check_after(56, admin)
        assert await rights(browser) == ("admin", ["sales"])


@pytest.mark.long
@pytest.mark.parametrize(
    ("state", "reason"),
    [
        ({"refreshedIdToken": "never"}, "after a refresh"),
        ({}, "after a refresh"),  # the test provider's ID tokens are minimal
        ({"token": OVERAGE | {"name": "Mia"}}, "too many groups"),
    ],
)
async def test_unknown_groups_change_nothing(tmp_path, provider, state, reason):
    async with company(tmp_path, provider) as admin:
        browser = await signed_in_admin(admin)
        provider.set(users=WITHOUT_GROUPS, **state)
        await check_after(16, admin)
        assert await rights(browser) == ("admin", ["sales"])
        await check_after(40, admin)  # rights that cannot be confirmed do not last
        assert await browser.me() is None
        assert reason in (await audited(admin, "sso_sign_out"))[0]
        assert (await admin.store.read(accounts.get, "mia")).role is Role.ADMIN


@pytest.mark.long
async def test_overage_prevents_a_sign_in_only_if_groups_are_used(tmp_path, provider):
    async with company(tmp_path, provider) as admin:
        data_of(await Browser(admin.url).sign_in())  # only a group member gets an account
        provider.set(users=WITHOUT_GROUPS, token=OVERAGE)
        assert "too many groups" in failure(await Browser(admin.url).sign_in())
        await admin.change("team/sales", {"sso_groups": []})
        data_of(await Browser(admin.url).sign_in())


@pytest.mark.long
async def test_unknown_groups_are_a_failure_of_the_provider(tmp_path, provider):
    async with company(tmp_path, provider) as admin:
        await signed_in_admin(admin)
        provider.set(users=WITHOUT_GROUPS)
        await check_after(56, admin)
        await admin.store.health.flush()
        (health,) = (await admin.node.services.monitor.health.read()).health
    assert (health.state, health.cause.partition(":")[0]) == ("failing", "unknown groups")
