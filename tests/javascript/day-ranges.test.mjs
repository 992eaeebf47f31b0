import assert from "node:assert/strict";
import { test } from "node:test";
import { formatRange, listDays, toRanges } from "../../zmqchat/pages/settings/hours/day-ranges.js";

const yearly = (first, last = first) => listDays(first, last, true).sort();

test("only days that repeat lose their year", () => {
  assert.deepEqual(listDays("2027-02-28", "2027-03-01", false), ["2027-02-28", "2027-03-01"]);
  assert.deepEqual(yearly("2027-12-31", "2028-01-01"), ["01-01", "12-31"]);
});

test("a yearly range has the leap day only if it spans it", () => {
  assert.deepEqual(yearly("2027-02-28", "2027-03-01"), ["02-28", "02-29", "03-01"]);
  assert.deepEqual(yearly("2028-02-28", "2028-03-01"), ["02-28", "02-29", "03-01"]);
  assert.deepEqual(yearly("2027-02-28"), ["02-28"]);
  assert.deepEqual(yearly("2027-03-01"), ["03-01"]);
  assert.deepEqual(yearly("2028-02-29"), ["02-29"]);
});

test("a range is neither reversed nor longer than a year", () => {
  assert.deepEqual(yearly("2027-05-02", "2027-05-01"), []);
  assert.deepEqual(yearly("2027-01-01", "2028-01-02"), []);
  const year = yearly("2027-01-01", "2028-01-01");
  assert.equal(year.length, 366);
  assert.deepEqual(toRanges(year), [year]);
});

test("a yearly range continues over New Year, but never into a single date", () => {
  assert.deepEqual(toRanges(["2001-01-01", "01-01", "12-31", "05-01", "01-02"]), [
    ["05-01"],
    ["12-31", "01-01", "01-02"],
    ["2001-01-01"],
  ]);
  assert.deepEqual(toRanges(["01-01", "12-30"]), [["01-01"], ["12-30"]]);
  assert.deepEqual(toRanges([]), []);
});

test("yearly days are shown without a year", () => {
  assert.equal(formatRange(["12-31", "01-01"], "en-GB"), "31 December – 1 January");
  assert.equal(formatRange(["02-29"], "en-GB"), "29 February");
  assert.equal(formatRange(["2027-05-01"], "en-GB"), "1 May 2027");
});
