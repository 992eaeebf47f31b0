import assert from "node:assert/strict";
import { test } from "node:test";
import { readQuotePrefix, splitByDepth } from "../../zmqchat/pages/desk/mail/quote-levels.js";

test("quoted lines lose their signs, and are grouped by depth", () => {
  assert.deepEqual(splitByDepth("Bo wrote:\n> Tent\n>\n>   Cap\n> > Old\n>> Older\n>5 kg"), [
    { depth: 0, text: "Bo wrote:" },
    { depth: 1, text: "Tent\n\n  Cap" },
    { depth: 2, text: "Old\nOlder" },
    { depth: 0, text: ">5 kg" },
  ]);
});

test("the depth is limited", () => {
  assert.deepEqual(readQuotePrefix(`${"> ".repeat(50)}Tent`), { length: 100, depth: 8 });
});
