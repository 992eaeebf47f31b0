"""The decisions of automatic assignment."""

from zmqchat.config import Routing
from zmqchat.features.assignment.capacity import AgentLoad
from zmqchat.features.assignment.queries import WaitingCase
from zmqchat.features.assignment.rules import Staffing, decide

MEMBERS = {"sales": {"anna"}, "closed": set()}


def case(team=None, assignee=None, **history):
    return WaitingCase("u", team, assignee, 0, **history)


def decided(queue, counts, at_s=0, *, away=(), gone=(), **settings):
    loads = {agent: AgentLoad(count) for agent, count in counts.items()}
    staffing = Staffing(loads, MEMBERS.get, away, dict.fromkeys(gone, 15_000))
    routing = Routing(max_open=3, reaction_s=60, **settings)
    return [f"{to} {reason}" for _, to, reason in decide(queue, staffing, routing, at_s * 1000)]


def test_fewest_open_cases_up_to_the_limit():
    expected = [f"{agent} available" for agent in ("ben", "ben", "anna", "ben")]
    assert decided([case()] * 9, {"anna": 2, "ben": 0, "cleo": 4}) == expected


def test_only_members_unless_the_team_has_none():
    queue = [case("sales"), case("sales"), case("deleted")]
    assert decided(queue, {"anna": 2, "ben": 0}) == ["anna available", "ben available"]


def test_a_case_stays_unassigned_if_no_account_is_responsible():
    assert decided([case("closed")], {"anna": 0}) == []


def test_live_chats_have_their_own_capacity_unless_one_limit_is_configured():
    loads = {"anna": AgentLoad(open=9, chats=3, others=5), "ben": AgentLoad(5, 5, 0)}
    staffing = Staffing(loads, lambda _: None, set(), {})

    def chosen(routing):
        return [
            one.agent
            for one in decide([case(is_live=True)] * 3 + [case()] * 9, staffing, routing, 0)
        ]

    assert chosen(Routing()) == ["anna"] * 2 + ["ben"] * 5
    assert chosen(Routing(max_open=7)) == ["ben"] * 2
    assert chosen(Routing(max_open=5)) == []


def test_known_agent():
    queue, counts = [case(previous_agent="ben")], {"anna": 0, "ben": 2}
    assert decided(queue * 2, counts) == ["ben known_agent", "anna available"]
    assert decided(queue, counts, prefer_known_agent=False) == ["anna available"]
    assert decided([case("sales", previous_agent="ben")], counts) == ["anna available"]


def test_threads_of_one_contact_go_to_one_available_agent():
    counts, thread = {"anna": 2, "ben": 2}, case(contact="a@b")
    assert decided([thread] * 2, counts) == ["anna available", "anna same_contact"]
    held = thread._replace(contact_agent="ben")
    assert decided([held], counts) == ["ben same_contact"]
    assert decided([held], {"anna": 2}) == ["anna available"]
    assert decided([held._replace(team="sales")], counts) == ["anna available"]
    assert decided([held._replace(past_assignees=["ben"])], counts) == ["anna available"]


def test_no_response():
    queue = [case(assignee="anna", past_assignees=["ben", "anna"])]
    counts = {"anna": 1, "ben": 0, "cleo": 2}
    assert decided(queue, counts, 59) == []
    assert decided(queue, counts, 60) == ["cleo no_response"]
    assert decided(queue, {"anna": 1}, 9999) == []


def test_each_round_takes_twice_as_long():
    for rounds, due_s in [(1, 120), (2, 240), (3, 480)]:
        queue = [case(assignee="anna", past_assignees=["ben", "anna"] * rounds)]
        assert decided(queue, {"anna": 1, "ben": 0}, due_s - 1) == []
        assert decided(queue, {"anna": 1, "ben": 0}, due_s) == ["ben no_response"]


def test_agent_left():
    queue = [case(assignee="anna")] * 2
    for absence, due_s in [({"gone": {"anna"}}, 15), ({"away": {"anna"}}, 60)]:
        assert decided(queue, {"ben": 2}, due_s - 1, **absence) == []
        assert decided(queue, {"ben": 2}, due_s, **absence) == ["ben agent_left", "None agent_left"]


def test_a_returned_case_does_not_bounce_back_immediately():
    queue = [case(past_assignees=["anna"], previous_agent="anna")]
    assert decided(queue, {"anna": 0, "ben": 2}) == ["ben available"]
    assert decided(queue, {"anna": 0}, 59) == []
    assert decided(queue, {"anna": 0}, 60) == ["anna available"]
    assert decided([case(past_assignees=["anna", "ben"])], {"anna": 0}) == ["anna available"]


def test_held_case_stays_even_if_its_assignee_is_absent():
    queue = [case(assignee="cleo", is_held=True)]
    for absence in ({}, {"gone": {"cleo"}}, {"away": {"cleo"}}):
        assert decided(queue, {"anna": 0}, 9999, **absence) == []


def test_taken_case_moves_only_if_its_assignee_leaves():
    queue = [case(assignee="anna", is_taken=True)]
    assert decided(queue, {"anna": 1, "ben": 0}, 9999) == []
    assert decided(queue, {"ben": 0}, 15, gone={"anna"}) == ["ben agent_left"]


def test_nobody_is_assigned_while_a_bot_is_working():
    queue, counts = [case(bot_until=30_000)], {"ben": 0}
    assert decided(queue, counts, 29) == []
    assert decided(queue, counts, 30) == ["ben available"]


def test_typing_restarts_the_timer():
    queue, counts = [case(assignee="anna", typed_at=50_000)], {"anna": 1, "ben": 0}
    assert decided(queue, counts, 109) == []
    assert decided(queue, counts, 110) == ["ben no_response"]
    assert decided([case(typed_at=0)], counts, 24) == []
    assert decided([case(typed_at=0)], counts, 25) == ["ben available"]
