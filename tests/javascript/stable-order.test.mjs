import assert from "node:assert/strict";
import { test } from "node:test";

import { StableOrder } from "../../zmqchat/pages/desk/lists/stable-order.js";

test("a pointer freezes the order until it has rested for ten minutes", (context) => {
  let minutes = 60;
  context.mock.method(performance, "now", () => minutes * 60_000);
  const panel = Object.assign(new EventTarget(), { querySelector: () => null });
  const order = new StableOrder(panel, () => {});
  order.arrange(["old"]);
  panel.dispatchEvent(new Event("pointermove"));
  minutes += 9;
  assert.deepEqual(order.arrange(["new", "old"]), ["old", "new"]);
  minutes += 1;
  assert.deepEqual(order.arrange(["new", "old"]), ["new", "old"]);
  panel.dispatchEvent(new Event("pointermove"));
  assert.deepEqual(order.arrange(["newest", "new", "old"]), ["new", "old", "newest"]);
});
