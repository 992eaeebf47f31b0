import assert from "node:assert/strict";
import { test } from "node:test";

import { findContactToBlock } from "../../zmqchat/pages/desk/conversation/block-scope.js";

test("a block covers the contact, unless another sender has only named it", () => {
  const contact = "tom+shop@home.example";
  for (const via of ["", "tom@home.example"]) {
    assert.equal(findContactToBlock({ contact, via }), contact);
  }
  for (const via of ["to@home.example", "tom@work.example", "erased-0123abce"]) {
    assert.equal(findContactToBlock({ contact, via }), "");
  }
  assert.equal(findContactToBlock({}), "");
});
