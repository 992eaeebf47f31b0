import assert from "node:assert/strict";
import { test } from "node:test";

import { listBlockEffects } from "../../zmqchat/pages/desk/conversation/block-scope.js";

const ID = "0123456789abcdef";

test("a block covers a visitor's browser, or an account, and discards a messenger's messages", () => {
  for (const [customer, text] of [
    [`v-${ID}`, "details.block_browser"],
    [`v-${ID}@shop`, "details.block_browser"],
    ["shop:42", "details.block_account"],
    [`v-telegram-${ID}`, "details.block_messenger"],
  ]) {
    assert.deepEqual(listBlockEffects(customer, {}), [text]);
  }
});

test("a block covers the contact, unless another sender has only named it", () => {
  const contact = "tom+shop@home.example";
  const list = (thread) => listBlockEffects(`v-email-${ID}`, thread);
  for (const via of ["", "tom@home.example"]) {
    assert.deepEqual(list({ contact, via }), ["details.block_contact", "details.block_mail"]);
  }
  for (const via of ["to@home.example", "tom@work.example", "erased-0123abce"]) {
    assert.deepEqual(list({ contact, via }), ["details.block_thread", "details.block_mail"]);
  }
  assert.equal(list({})[0], "details.block_thread");
});
