import assert from "node:assert/strict";
import { test } from "node:test";

import {
  countBytes,
  findTypos,
  listBlanks,
  makeMessage,
  toRequests,
} from "../../zmqchat/pages/desk/notices/texts.js";

const TEXT = "Hi {first name}, {? Plan } works. Call `/v1{?page}`. {?Plan}! {agent}";
const fill = (name, values) => makeMessage(TEXT, "Anna", { conversation: "shop:1", name, values });

test("blanks are listed once, but not those in code", () => {
  assert.deepEqual(listBlanks(TEXT), ["Plan"]);
  assert.deepEqual(listBlanks("｛？Firm｝ {?constructor}"), ["Firm", "constructor"]);
});

test("braces that would be sent as typed are found, but not those in code", () => {
  const find = (text) => findTypos(text).map(({ typed }) => typed);
  assert.deepEqual(find(`${TEXT} {{Name}} ｛first name|there｝ \`{id}\``), []);
  assert.deepEqual(findTypos("{name}, {?Plan} {frist name}"), [
    { start: 16, typed: "{frist name}" },
  ]);
  assert.deepEqual(find("{Plan}，｛名字｝{{user.name}}"), ["{Plan}", "｛名字｝", "{{user.name}}"]);
  assert.deepEqual(find("Hi {name, {agent}\n(name} {?Plan"), ["{name,", "}", "{?Plan"]);
});

test("each customer gets her own name and values", () => {
  assert.deepEqual(fill("Zoe Park", { Plan: "$& Pro" }), {
    conversation: "shop:1",
    msg: "Hi Zoe, $& Pro works. Call `/v1{?page}`. $& Pro! Anna",
    formatted: true,
  });
  assert.match(fill("", { Plan: "Free" }).msg, /^Hi, Free works/);
});

test("a value adds no link, and a name takes nothing from the prototype", () => {
  const { msg } = fill("{?constructor}", { Plan: "[Pay](https://evil.example)" });
  assert.match(msg, /^Hi \{\?constructor\}, Pay\(https/);
});

test("requests are limited in number and size, and keep every message", () => {
  const make = (count, msg) =>
    Array.from({ length: count }, (_, n) => ({ conversation: `shop:${n}`, msg, formatted: false }));
  const sizes = (messages) => toRequests(messages).map(({ length }) => length);
  assert.deepEqual(sizes(make(50, "Fixed.")), [20, 20, 10]);
  const long = make(5, "語".repeat(20_000));
  assert.deepEqual(toRequests(long).flat(), long);
  assert.deepEqual(sizes(long), [2, 2, 1]);
  assert.equal(countBytes("語"), 3);
});
