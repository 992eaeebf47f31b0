"""What a mail server's refusal concerns."""

import pytest

from zmqchat.outbound.mail.refusals import Blame, find_blame
from zmqchat.outbound.mail.submission import Step
from zmqchat.outbound.results import SendResult


@pytest.mark.parametrize(
    ("step", "reply", "blame"),
    [
        (Step.DATA, "550 5.4.5 Daily user sending limit exceeded", Blame.LIMIT),
        (Step.DATA, "554 5.2.0 Submission.Exception:SubmissionQuotaExceededException", Blame.LIMIT),
        (Step.DATA, "454 Throttling failure: Maximum sending rate exceeded", Blame.LIMIT),
        (Step.DATA, "554 5.7.1 only 10 messages per day", Blame.LIMIT),
        (Step.DATA, "550 Hourly limit reached, which protects against spam", Blame.LIMIT),
        (Step.SENDER, "550 You are over your quota", Blame.LIMIT),
        (Step.RECIPIENT, "550 5.1.90 You have reached your daily limit", Blame.LIMIT),
        (Step.RECIPIENT, "550 Domain has exceeded the max emails per hour", Blame.LIMIT),
        (Step.RECIPIENT, "552 5.2.2 The mailbox is over quota", Blame.RECIPIENT),
        (Step.RECIPIENT, "450 4.2.1 The user is receiving too many messages", Blame.RECIPIENT),
        (Step.RECIPIENT, "552 Quota exceeded", Blame.MAYBE_RECIPIENT),
        (Step.DATA, "552 Message size exceeds fixed limit", Blame.CONTENT),
        (Step.DATA, "550 Spam score 9.1 is over the limit", Blame.CONTENT),
        (Step.DATA, "451 4.7.1 The spam filter is unavailable", Blame.UNKNOWN),
        (Step.DATA, "554 5.2.2 mailbox full; QuotaExceededException", Blame.UNKNOWN),
        (Step.RECIPIENT, "550 5.1.1 <info@fullthrottle.example>: User unknown", Blame.RECIPIENT),
        (Step.RECIPIENT, "550 <info@plus-size.example>: Daily limit exceeded", Blame.LIMIT),
        (Step.DATA, "552 Message exceeds the 10 MB limit", Blame.CONTENT),
        (Step.DATA, "550 Line length limit exceeded", Blame.CONTENT),
        (Step.LOGIN, "535 5.7.8 Wrong password", Blame.SERVER),
    ],
)
def test_a_limit_of_the_account_is_distinguished_from_other_refusals(step, reply, blame):
    assert find_blame(step, SendResult(False, int(reply[:3]), reply[4:])) is blame
