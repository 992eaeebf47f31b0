import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { isMostlyRightToLeft } from "../../zmqchat/pages/ui/direction.js";

const { right_to_left: rightToLeft, left_to_right: leftToRight } = JSON.parse(
  readFileSync(new URL("../protocol/typed_examples/direction.json", import.meta.url), "utf8"),
);

test("a text has the direction of most of its words", () => {
  assert.deepEqual([...rightToLeft, ...leftToRight].filter(isMostlyRightToLeft), rightToLeft);
});
