"""The ring buffer of delivery steps."""

from zmqchat.chat.messages import trace
from zmqchat.chat.messages.trace import Step, StepRecord


def test_ring_keeps_the_newest_steps_of_each_conversation_through_several_turns(monkeypatch):
    monkeypatch.setattr(trace, "MAX_STEPS", 4)
    ring = trace.Trace()
    for seq in range(1, 7):
        for node, name in enumerate(("u1", "u2"), 1):
            ring.record((float(seq), Step.RECEIVED_FROM_NODE, name, seq, seq, node))
        assert ring.since == (seq - 1 or None)
        assert ring.get_steps("u1", seq) == [StepRecord(seq, Step.RECEIVED_FROM_NODE, node=1)]
        assert ring.get_steps("u1", seq - 2) == []
