"""FrameTracker: detection of missed chat frames."""

import math
import random

import pytest

from zmqchat.chat.messages.frame_tracker import WINDOW_S, FrameTracker

LATER = WINDOW_S + 0.001


def tracker_after(*oseqs: int) -> FrameTracker:
    """A tracker that already knows node 1, after these frames."""
    tracker = FrameTracker(lambda: None)
    tracker.on_heartbeat(1, 7, 0, now=-10.0)
    assert tracker.check_for_missed(0.0)
    for oseq in oseqs:
        tracker.on_frame(1, 7, oseq, now=0.0)
    return tracker


@pytest.mark.parametrize(
    ("oseqs", "told", "missed"),
    [
        ((1, 2, 3), 3, False),
        ((1, 2, 3), 4, True),  # the last one is lost
        ((1, 3), 3, True),  # one in between is lost
        ((2, 1, 3), 3, False),  # out of order
        ((1, 3, 2, 2, 1, 3), 3, False),  # and duplicated by two forwarders
        ((1, 2, 3), 2, False),  # a beat that is older than the frame
        ((), 1, True),
        ((), 0, False),
    ],
)
def test_frame_missing_after_the_window_is_reported_once(
    oseqs: tuple[int, ...], told: int, missed: bool
) -> None:
    tracker = tracker_after(*oseqs)
    tracker.on_heartbeat(1, 7, told, now=0.0)
    assert not tracker.check_for_missed(WINDOW_S / 2)
    assert tracker.check_for_missed(LATER) is missed
    assert not tracker.check_for_missed(2 * LATER)
    assert tracker.next_due == math.inf


def test_tracking_continues_after_a_loss() -> None:
    tracker = tracker_after(1, 4)
    assert tracker.check_for_missed(LATER)
    tracker.on_frame(1, 7, 3, now=LATER)  # late
    tracker.on_frame(1, 7, 5, now=LATER)
    tracker.on_heartbeat(1, 7, 5, now=LATER)
    assert not tracker.check_for_missed(3 * LATER)
    tracker.on_frame(1, 7, 7, now=3 * LATER)
    assert tracker.check_for_missed(4 * LATER)


def test_each_gap_gets_a_full_window() -> None:
    tracker = tracker_after(2)
    tracker.on_frame(1, 7, 1, now=WINDOW_S / 2)
    tracker.on_frame(1, 7, 4, now=WINDOW_S / 2)
    assert not tracker.check_for_missed(LATER)
    assert tracker.next_due == pytest.approx(1.5 * WINDOW_S)
    assert tracker.check_for_missed(1.5 * WINDOW_S)


def test_gap_keeps_its_window_whatever_happens_to_other_nodes() -> None:
    tracker = tracker_after()
    tracker.on_heartbeat(2, 7, 0, now=-10.0)
    assert tracker.check_for_missed(0.0)
    tracker.on_frame(2, 7, 2, now=0.0)
    tracker.on_frame(1, 7, 2, now=WINDOW_S / 2)
    assert tracker.check_for_missed(LATER)
    tracker.forget(2)
    assert tracker.next_due == pytest.approx(1.5 * WINDOW_S)
    assert tracker.check_for_missed(2 * WINDOW_S)


def test_new_node_or_incarnation_triggers_a_recheck() -> None:
    """It may have published before. An older incarnation triggers none."""
    tracker = tracker_after(1)
    tracker.on_frame(2, 1, 50, now=0.0)
    tracker.on_frame(2, 1, 51, now=0.0)
    assert tracker.check_for_missed(LATER)
    tracker.on_heartbeat(1, 8, 0, now=LATER)
    assert tracker.check_for_missed(2 * LATER)
    tracker.on_frame(1, 7, 9, now=2 * LATER)
    tracker.on_heartbeat(1, 7, 12, now=2 * LATER)
    assert not tracker.check_for_missed(4 * LATER)


def test_forgotten_node_is_new_again() -> None:
    tracker = tracker_after(1)
    tracker.forget(1)
    tracker.forget(5)
    tracker.on_frame(1, 7, 2, now=0.0)
    assert tracker.check_for_missed(LATER)


def test_loss_is_detected_despite_reordering_and_duplicates() -> None:
    for seed in range(300):
        rng = random.Random(seed)
        told = rng.randint(1, 12)
        lost = set(rng.sample(range(1, told + 1), rng.choice([0, 0, 1, 2])) if told > 1 else [])
        frames = [oseq for oseq in range(1, told + 1) if oseq not in lost] * rng.randint(1, 2)
        rng.shuffle(frames)
        tracker = tracker_after(*frames)
        tracker.on_heartbeat(1, 7, told, now=0.0)
        assert tracker.check_for_missed(LATER) is bool(lost), seed
