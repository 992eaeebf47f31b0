import assert from "node:assert/strict";
import { test } from "node:test";

import { excerpt, findHits } from "../../zmqchat/pages/desk/search/highlight.js";

// Matching uses folded text, and excerpts never split an emoji.
test("search terms are highlighted", () => {
  const marked = (text, q) => findHits(text, q).map(([a, b]) => text.slice(a, b));
  const actual = [
    marked("Frau Mu\u0308ller, MÜLLER", "muller"),
    marked("ring 044 123 45 67 now", "0441234567"),
    marked("ring 044 123 45 67 now", "123 67"),
    marked("ＦＵＬＬ Straße", "strasse full"),
    excerpt("😀".repeat(50), "x", 11)[1],
  ];
  assert.deepEqual(actual, [
    ["Mu\u0308ller", "MÜLLER"],
    ["044 123 45 67"],
    ["123", "67"],
    ["ＦＵＬＬ", "Straße"],
    "😀😀😀😀😀",
  ]);
});

test("hits within another hit repeat no letters", () => {
  assert.deepEqual(findHits("want", "w want a t"), [[0, 4]]);
});
