"""Other agents' conversations cause few renders and requests."""

import pytest

from tests.support.browser.modules import run

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_busy_desk_pauses_except_for_keys_and_the_open_conversation(page):
    counts = run(
        page,
        "desk/render-pace.js",
        """const [real, timers, counts] = [window.setTimeout, [], []];
        performance.now = () => 0;
        window.setTimeout = (action, ms) => { if (ms < 100) timers.push(action); return -1; };
        let renders = 0;
        const pace = new m.RenderPace(() => renders++);
        const receive = (count, isUrgent) => {
            for (let i = 0; i < count; i++) {
                pace.countEvent(isUrgent);
                pace.request();
                timers.pop()?.();
            }
            counts.push(renders);
        };
        receive(30, false);
        receive(100, false);
        receive(1, true);
        receive(100, false);
        dispatchEvent(new KeyboardEvent("keydown", { key: "j" }));
        counts.push(renders);
        receive(1, false);
        window.setTimeout = real;
        delete performance.now;
        return counts;""",
    )
    assert counts == [30, 30, 31, 31, 32, 33]
