"""Frame delivery and timers for the engines of simulated nodes."""

import math
import random
from collections.abc import Iterable, Sequence

from tests.tools.simulation.network import HIGH_WATER_MARK, Network, Pipe, Source
from tests.tools.simulation.timeline import FRAME, Host, Timeline, Watcher
from zmqchat.cluster.engine import Effect, Publish
from zmqchat.cluster.members import MemberEvent
from zmqchat.cluster.online import OnlineChange
from zmqchat.protocol.mesh_frames import (
    ChatFrame,
    Control,
    Header,
    Heartbeat,
)

TIMER_LATE_S = 0.000001


class Transport(Timeline):
    """Applies the effects of each host's engine: delivers its frames, and schedules its timer."""

    def __init__(
        self, seed: int, forwarders: Iterable[str], *, loss: float, decode_each: bool
    ) -> None:
        super().__init__(seed)
        self.loss = loss
        self.rng = random.Random(seed)
        self.network = Network(forwarders, random.Random(seed + 1))
        self.hosts: dict[int, Host] = {}
        self.watchers: list[Watcher] = []
        self.frames = 0  # received by all nodes together
        self.bytes = 0
        self._decode_each = decode_each

    def clock(self, host: Host) -> float:
        return self.now + host.clock_ahead_s

    def _publish(self, host: Host, publish: Publish) -> None:
        control = publish.control
        frame = host.codec.encode_control(control, publish.to_node)
        self._trace.update(b"%.6f %d" % (self.now, host.number))
        self._trace.update(frame)
        header = Header(host.number, host.codec.incarnation, host.codec.control_oseq)
        for source in self.network.sources(host.number):
            if publish.to_node is not None:
                self._send_one(source, publish.to_node, (header, control, frame))
                continue
            for delay, numbers in self.network.routes(source):
                if numbers:
                    self.at(self.now + delay, self._arrive, numbers, header, control, frame)
            for number, pipe in self.network.impaired(source):
                self._send_impaired(pipe, number, (header, control, frame))

    def _send_one(self, source: Source, number: int, frame: FRAME) -> None:
        if number not in self.hosts:
            return
        pipe = self.network.find(source, number)
        if pipe is None:
            self.at(self.now + self.network.delay(number), self._arrive, (number,), *frame)
        else:
            self._send_impaired(pipe, number, frame)

    def _send_impaired(self, pipe: Pipe, number: int, frame: FRAME) -> None:
        if not pipe.carries or (pipe.loss and self.rng.random() < pipe.loss):
            return
        if pipe.queue is None:
            self.at(self.now + self.network.delay(number), self._arrive, (number,), *frame)
        elif len(pipe.queue) < HIGH_WATER_MARK:
            pipe.queue.append(frame)

    def _release(self, pipe: Pipe, number: int) -> None:
        queue, pipe.queue = pipe.queue, None
        self.network.changed()
        for frame in queue or ():
            self.at(self.now + self.network.delay(number), self._arrive, (number,), *frame)

    def _arrive(
        self, numbers: Sequence[int], header: Header, control: Control, frame: bytes
    ) -> None:
        hosts, loss, random_ = self.hosts, self.loss, self.rng.random
        origin, size, now = header.node, len(frame), self.now
        plain = type(control) is Heartbeat and not self._decode_each
        received = 0
        for number in numbers:
            if loss and random_() < loss:
                continue
            host = hosts[number]
            if not host.listens:
                if host.running and len(host.backlog) < HIGH_WATER_MARK:
                    host.backlog.append((header, control, frame))
                continue
            if number == origin:
                continue
            received += 1
            if not plain:
                self._take(host, header, control, frame)
                continue
            engine = host.engine
            effects = engine.on_frame(header, control, now + host.clock_ahead_s)
            if effects:
                self._apply(host, effects)
            if engine.next_wakeup - host.clock_ahead_s < host.wake_at:
                self._schedule_wake(host)
        self.frames += received
        self.bytes += received * size

    def _take(self, host: Host, header: Header, control: Control, frame: bytes) -> None:
        if header.node == host.number:
            return
        if self._decode_each:
            decoded = host.codec.decode(frame)
            if decoded is None or isinstance(decoded[1], ChatFrame):
                self.fail(f"a frame was decoded as {decoded}")
                return
            header, control = decoded[0], decoded[1]
        self._call(host, host.engine.on_frame(header, control, self.clock(host)))
        if type(control) is not Heartbeat:
            for watcher in self.watchers:
                watcher.on_log(host, header.node)

    def _call(self, host: Host, effects: Sequence[Effect]) -> None:
        self._apply(host, effects)
        self._schedule_wake(host)

    def _apply(self, host: Host, effects: Sequence[Effect]) -> None:
        for effect in effects:
            if type(effect) is Publish:
                self._publish(host, effect)
            elif type(effect) is MemberEvent:
                self.note(f"{host.number}: {effect.node} {effect.transition.value}")
                for watcher in self.watchers:
                    watcher.on_member_event(host, effect)
            elif type(effect) is OnlineChange:
                self.note(f"{host.number} reports {effect}")
                for watcher in self.watchers:
                    watcher.on_online_change(host, effect)

    def _schedule_wake(self, host: Host) -> None:
        # Without the margin, float rounding could make a timer fire early in an endless loop.
        wake_at = max(self.now, host.engine.next_wakeup - host.clock_ahead_s + TIMER_LATE_S)
        if wake_at < host.wake_at and host.listens:
            host.wake_at = wake_at
            self.at(wake_at, self._wake, host, wake_at)

    def _wake(self, host: Host, wake_at: float) -> None:
        if host.wake_at != wake_at:
            return
        host.wake_at = math.inf
        if not host.listens:
            return
        engine, clock = host.engine, self.clock(host)
        if engine.next_wakeup <= clock:
            self._apply(host, engine.on_tick(clock))
        self._schedule_wake(host)
