import assert from "node:assert/strict";
import { test } from "node:test";

import {
  filterReplies,
  findSlash,
  isReplySearch,
  startsWithSlash,
} from "../../zmqchat/pages/desk/writing/slash.js";

const REPLIES = [
  { name: "terms", titles: {}, texts: { en: "No refund without a receipt." } },
  { name: "refund", titles: { ar: "استرداد" }, texts: { en: "It is on its way." } },
  { name: "发票", titles: {}, texts: { zh: "请提供抬头和税号。" } },
  { name: "微信", titles: {}, texts: { zh: "请扫码。" } },
  { name: "14 days", titles: {}, texts: { en: "You have two weeks." } },
  { name: "shipping", titles: { en: "Delivery within 3 days", ja: "配送 日数" }, texts: {} },
];

// The text, the picker's search in it, and whether the guard holds it back.
const EXAMPLES = [
  ["/unknown words", "/unknown words", true],
  ["／发票", "／发票", true],
  ["、发票", "、发票", true],
  ["/no/refund", "/no/refund", true],
  ["/etc/hosts", "/etc/hosts", false],
  ["／ｅｔｃ／ｈｏｓｔｓ", "／ｅｔｃ／ｈｏｓｔｓ", false],
  ["Yes. /ref", "/ref", true],
  ["Yes. /ref \n", null, true],
  ["Yes,/ref", "/ref", true],
  ["Yes!/14", "/14", true],
  ["Ｙｅｓ！／１４", "／１４", true],
  ["Yes. /", "/", true],
  ["您好，/发票", "/发票", true],
  ["请看：/发票", "/发票", true],
  ["订单123。／发", "／发", true],
  ["😀　/天，/发票", "/发票", true],
  ["见https://shop.example，/发票", "/发票", true],
  ["مرحبا،/استرداد", "/استرداد", true],
  ["نعم؟/١٤", "/١٤", true],
  ["Yes. /DÉLI", "/DÉLI", true],
  ["はい。/配送日", "/配送日", true],
  ["/day", "/day", true],
  ["5 € /del", null, false],
  ["€5 /del", null, false],
  ["5,- /del", null, false],
  ["5 EUR /day", null, false],
  ["$1,200.50 /del", null, false],
  ["Order 4711 /ship", "/ship", true],
  ["Order 4711 shipped /ref", "/ref", true],
  ["Order 4711 too /ref", "/ref", true],
  ["订单4711已发货 /发票", "/发票", true],
  ["5 euros /month", "/month", false],
  ["１０ GB　／del", null, false],
  ["5元 /发票", null, false],
  ["It costs 5 €. /del", "/del", true],
  ["It costs 5 €\n/del", "/del", true],
  ["Order 17 has left /del", "/del", true],
  ["Write <br />", "/>", false],
  ["Open /terms.", "/terms.", false],
  ["A /fund", "/fund", false],
  ["5元，/票", "/票", false],
  ["Per /month", "/month", false],
  ["Keep the /receipt", "/receipt", false],
  ["Yes. /ref is a word", null, false],
  ["支付宝/微信", null, false],
  ["支付宝／微信", null, false],
  ["支付宝、微信", null, false],
  ["支付宝（推荐）/微信", null, false],
  ["Sorry :/", null, false],
  ["C:/refund", null, false],
  ["https：//refund", null, false],
  ["exchange/refund", null, false],
  ["exchange / refund", null, false],
  ["1/14 ١/١٤", null, false],
  ["Dear Mr./Ms", null, false],
  ["https://shop.example/refund", null, false],
  ["https://shop.example/?/refund", null, false],
];

test("the picker and the guard find the same search", () => {
  for (const [text, search, isHeld] of EXAMPLES) {
    const slash = startsWithSlash(text) ? 0 : findSlash(text);
    assert.equal(slash < 0 ? null : text.slice(slash), search, text);
    assert.equal(isReplySearch(text, REPLIES), isHeld, text);
  }
});

test("the spaces that an input method shows don't count", () => {
  assert.deepEqual(filterReplies(REPLIES, "/r e ", true), [REPLIES[1]]);
});

test("names come first, and only they count within a text", () => {
  const find = (isInText) => filterReplies(REPLIES, "／ref", isInText).map(({ name }) => name);
  assert.deepEqual([find(false), find(true)], [["refund", "terms"], ["refund"]]);
});
