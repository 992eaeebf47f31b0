import assert from "node:assert/strict";
import { test } from "node:test";

import { isUnproven } from "../../zmqchat/pages/desk/conversation/channels.js";

test("a linked chat is doubtful, unless an import has given it to the same site user", () => {
  const linked = { channel: "", verified: false, address: "zoe@home.example" };
  assert.equal(isUnproven(linked, null), true);
  assert.equal(isUnproven({ ...linked, sameUser: true }, null), false);
});
