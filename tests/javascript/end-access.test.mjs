import assert from "node:assert/strict";
import { test } from "node:test";

import { Refused, Unreachable } from "../../zmqchat/pages/client/rest.js";
import { endAccess, isFromLink } from "../../zmqchat/pages/customer/end-access.js";
import { Changes } from "../../zmqchat/pages/net/changes.js";

/** An API whose attempts fail with these errors; the last one repeats. */
function failWith(...errors) {
  let now = 0;
  const sleep = async (ms) => {
    now += ms;
  };
  const clock = { now: () => now, sleep };
  const send = async () => {
    const error = errors.length > 1 ? errors.shift() : errors[0];
    if (error) throw error;
  };
  return { changes: new Changes(send, assert.fail, clock) };
}

const lost = new Unreachable("no response");
const ended = new Refused("ended", "unauthenticated");

test("a repeat after a lost response counts as done", async () => {
  assert.equal(await endAccess(failWith(lost, ended), "v-1", false), true);
  assert.equal(await endAccess(failWith(lost, null), "shop:42", false), true);
  assert.equal(await endAccess(failWith(lost, ended), "shop:42", true), true);
});

test("access that may remain is reported", async () => {
  assert.equal(await endAccess(failWith(lost), "v-1", false), false);
  assert.equal(
    await endAccess(failWith(new Refused("old node", "not_found")), "v-1", false),
    false,
  );
  assert.equal(await endAccess(failWith(ended), "shop:42", false), false); // it had expired
});

test("only the link claim marks an identity from a link", () => {
  const token = (claims) => `h.${Buffer.from(JSON.stringify(claims)).toString("base64url")}.s`;
  assert.equal(isFromLink(token({ name: "Zoë ???>>>", link: ["a", 0] })), true);
  assert.equal(isFromLink(token({ name: '"link":' })), false);
  assert.equal(isFromLink(""), false);
});
