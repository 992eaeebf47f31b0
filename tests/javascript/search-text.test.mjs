import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { makeMatcher, matchRanges } from "../../zmqchat/pages/ui/search-text.js";

const EXAMPLES = new URL("../protocol/typed_examples/search.json", import.meta.url);
const { names, texts } = JSON.parse(readFileSync(EXAMPLES, "utf8"));

for (const { text, hits, misses } of [...names, ...texts]) {
  test(`${text} is found as on the server, and highlighted`, () => {
    const found = [...Object.keys(hits), ...misses].filter((query) => makeMatcher(query)(text));
    assert.deepEqual(found, Object.keys(hits));
    for (const [query, marked] of Object.entries(hits)) {
      const ranges = matchRanges(text, query).sort(([left], [right]) => left - right);
      const parts = ranges.map((range) => text.slice(...range));
      assert.deepEqual(parts, marked);
    }
  });
}
