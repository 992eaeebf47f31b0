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

test("opening times are read as a shop means them, and again from their display", () => {
  const expected = {
    "8.30-6": "8:30-18:00",
    "9-1:00": "9:00-13:00",
    "2-6": "14:00-18:00",
    "5-12": "5:00-12:00",
    "8-9pm": "8:00-21:00",
    "8:30-12.30, 2-6": "8:30-12:30, 14:00-18:00",
    "22-6": "22:00-6:00",
    "9-01:00": "09:00-01:00",
    "9-1am": "09:00-01:00",
    "9:00-5:00": "9:00-17:00",
    "11am-10am": "11:00am-10:00am",
    "02:00-06:00": "2:00-6:00",
    "20:00-10:00": "20:00-10:00",
    "0-24": "0:00-24:00",
    "8:30-18:00, 12.30-14": "8:30-12:30, 14:00-18:00",
    "9-6, 1-2": "9:00-13:00, 14:00-18:00",
    "9-14, 12-18": "9:00-18:00",
    "9-25": "9-25",
    "9-": "9-",
  };
  for (const [typed, hours] of Object.entries(expected)) {
    assert.equal(parseDay(typed).hours, hours);
    const shown = hours.split(",").map((period) => toDisplayTimes(period, "en-US").join("-"));
    assert.equal(parseDay(shown.join()).hours, hours);
  }
});
