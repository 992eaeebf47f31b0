"""The rules of a case. `decide` is the only code that changes one; it uses no I/O and no clock.

**The invariant.** If the customer's last question has no answer that stands, the customer is in
the queue, or the case is snoozed until a set time, or a person has closed it, or the customer has
said that an article helped. An answer whose delivery is unknown counts as not delivered.

    event                        status  the customer waits              assignee
    the customer writes          open    yes                             (1)
      only thanks (2)            -       -                               -
      asks for a person          open    yes                             -
      confirms a bot's answer    done    -                               -
    the customer edits           open    yes, unless it is only thanks   (1)
    the visitor signs in         -       -                               -
    late fields choose a team    -       -                               none
    articles are offered         -       -                               -
    an article helped (7)        done    no                              -
    an agent writes              -       no                              the agent, if none
      a notice to many           -       -                               -
    a bot writes                 -       no                              -
      a notice                   -       -                               -
      a first one, `startDone`   done    -                               -
      in a person's topic (6)    -       -                               -
      quotes an older question   -       -                               -
    a bot takes or gives back    -       -                               -
    a bot hands over             open    again                           -
    an answer is withdrawn       (3)     again, if no later one stands   -
      a first one is not read    (3)     the same                        -
    an answer is not delivered   (3)     yes, if no later one stands     -
      is sent after all          -       no, if nothing else happened    -
    an edit is not delivered     open    again                           -
    a scheduled answer is sent   -       only for what came since (5)    -
      after the time for Undo    -       the same                        the agent, if none
      fails, or may have left    open    yes                             -
      may have been cancelled    -       -                               -
      is cancelled or held       (3)     again, if closed unanswered     -
    take, give back              open    again, if closed unanswered     the agent; none
    give to a colleague          open    again, unless a person answered the colleague
    give to a team               open    yes                             none
    done, block, spam, duplicate done    no                              -
    it gets a duplicate          -       yes, if that did (8)            -
      which is reopened          -       as before, if nothing happened  -
    its target is handed over    -       -                               the target's
    a chat continues by e-mail   (9)     -                               -
      the e-mail's case          -       -                               the chat's, if none
    answer somebody else         done    no                              -
      the new case               open    yes (8)                         the old one's
    an e-mail is forwarded       -       -                               -
      and that is answered       -       yes, if it was snoozed          -
      its source is handed over  -       -                               the source's
    reopen                       open    again, if unanswered            -
      after a new question       -       from the closed, unanswered one -
    unblock                      (3)     again, if blocked unanswered    -
    mark as unanswered, urgent   open    again                           -
    snooze                       open    paused (4)                      -
    unsnooze                     open    again, if unanswered            -
    a snooze runs out            open    yes                             -
    no reply to the reminder     done    no                              -
      or to a first answer       done    no                              -
    automatic assignment         -       -                               the chosen agent
    a lead distributes cases     -       -                               the chosen agent
    retention deletes messages   -       -                               -
    the assignee is disabled     -       yes, if a handover is open      none, or the successor

"-" is unchanged. "Yes" starts a wait unless there is one; "again" resumes the last one.
After "urgent" and "give", an answer stays in the statistics; see `wait_rules.requeue`.

1. With automatic assignment, a closed case loses its assignee, who may be at the limit.
   It always loses one who is not in its restricted team.
2. After "done", or during a snooze with a time; see docs/owners/closing.md.
3. Open, if the customer waits.
4. An unanswered question is snoozed for `UNANSWERED_SNOOZE_MS` if the agent sets no time.
5. A question, an undelivered edit, or a person's decision to queue the customer.
6. The message is *interim*. `turn_rules` says when a topic is a person's; no bot is its assignee.
7. Only noted if the customer waits for anything else. A topic that has an answer stays open.
8. From the earlier of both times.
9. Done, unless it is unanswered, urgent or snoozed with a time, or an agent is typing.

An open case with several e-mail threads waits, or is snoozed, while any of them is unanswered.

An action that conflicts with a colleague's, or with a newer message, raises `Refused`. A timer's
decision has no effect if the case has changed since, or while an agent is typing in it.

To add an event, declare it in `case_events`, and add its rule to the table above and to the
``RULES`` of the module for its subject.
"""

from typing import Final

from msgspec.structs import replace

from zmqchat.store.cases import (
    action_rules,
    message_rules,
    reference_rules,
    timer_rules,
    turn_rules,
)
from zmqchat.store.cases import case_events as events
from zmqchat.store.cases import wait_rules as waits
from zmqchat.store.cases.case_state import (
    CaseState,
    Change,
)
from zmqchat.store.cases.rule_steps import (
    MAX_SNOOZE_MS,
    TEMPLATE_SNOOZE_MS,
    TYPING_HOLD_MS,
    TYPING_RECORD_MS,
    UNANSWERED_SNOOZE_MS,
    is_typing,
    wants_person,
)

__all__ = [
    "MAX_SNOOZE_MS",
    "TEMPLATE_SNOOZE_MS",
    "TYPING_HOLD_MS",
    "TYPING_RECORD_MS",
    "UNANSWERED_SNOOZE_MS",
    "decide",
    "is_typing",
    "needs_answer",
    "wants_person",
]

_RULES: Final = (
    message_rules.RULES
    | action_rules.RULES
    | reference_rules.RULES
    | timer_rules.RULES
    | turn_rules.RULES
)


def decide(case: CaseState, event: events.Event, now_ms: int) -> Change:
    """Return the case after an event, with the entry and the notifications that it causes."""
    change = _apply_rule(case, event, now_ms)
    after = case if change.case is case else waits.limit_to_now(case, change.case, now_ms)
    after = turn_rules.follow(case, after, event, now_ms)
    return change if after is change.case else replace(change, case=after)


def _apply_rule(case: CaseState, event: events.Event, now_ms: int) -> Change:
    snooze = case.snooze
    if snooze is not None and snooze.asked_at is not None:
        returned_at = snooze.woken_at or case.waiting_since or now_ms
        asked_at = waits.unless_ahead(snooze.asked_at, now_ms, returned_at)
        case = replace(case, snooze=replace(snooze, asked_at=asked_at))
    settled, change = waits.settle(case), None
    if isinstance(event, events.Action) and event.by_bot:
        change = turn_rules.decide_for_bot(settled, event, now_ms)
    change = change or _RULES[type(event)](settled, event, now_ms)
    if case.snooze is not None:
        handled_at = now_ms if isinstance(event, events.Close | events.Reopen) else None
        change = replace(change, case=waits.mark_snooze_end(case, change.case, handled_at))
    is_undone = case.was_promised_until and case.is_done and not change.case.is_done
    if is_undone and not isinstance(event, events.CustomerWrote | events.CustomerEdited):
        until = case.promised_until or case.was_promised_until
        change = replace(change, case=replace(change.case, promised_until=until))
    case = change.case
    if case.open_thread_at is None or case.is_done or case.waiting_since or case.snooze:
        return change
    return replace(change, case=replace(case, waiting_since=case.open_thread_at))


def needs_answer(case: CaseState) -> bool:
    """Whether the customer waits or is snoozed for more than a reminder or their own thanks."""
    return waits.open_since(case) is not None and not case.waits_with_thanks
