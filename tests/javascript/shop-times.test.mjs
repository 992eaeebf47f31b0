import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import {
  isRange,
  parseDay,
  toDisplayTimes,
} from "../../zmqchat/pages/settings/hours/shop-times.js";

const EXAMPLES = new URL("../protocol/typed_examples/hours.json", import.meta.url);

test("hours are read as on the server, with the digits and signs of any keyboard", () => {
  for (const [typed, hours] of Object.entries(JSON.parse(readFileSync(EXAMPLES, "utf8")))) {
    assert.equal(parseDay(typed).hours, hours);
    assert.ok(isRange(typed), typed);
  }
  assert.ok(!isRange("٨:٣٠"));
});

test("a complete period is shown on the user's clock, and an incomplete one as typed", () => {
  assert.deepEqual(toDisplayTimes("٨:٣٠－١٧", "en-US"), ["8:30 AM", "5:00 PM"]);
  assert.deepEqual(toDisplayTimes("٨:٣٠ – ", "en-US"), ["٨:٣٠", ""]);
});
