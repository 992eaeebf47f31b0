import assert from "node:assert/strict";
import { test } from "node:test";

import { getDayOfWeek } from "../../zmqchat/pages/shell/week-start.js";

test("days are counted from the shop's first weekday", () => {
  const fromMonday = [4, 5, 6, 7, 8, 9, 10].map((day) => new Date(2027, 0, day, 23));
  const count = (first) => fromMonday.map((date) => getDayOfWeek(date, first)).join("");
  assert.deepEqual([0, 5, 6].map(count), ["1234567", "3456712", "2345671"]);
});
