import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import {
  fillPlaceholders,
  firstName,
  ownName,
} from "../../zmqchat/pages/desk/writing/placeholders.js";

// Covers spelling variants, special characters in names, and unnamed customers.
test("saved reply placeholders are filled", () => {
  const replies = {
    "Hi {Name}, I am { agent }.": ["Hi $& $1a, I am Anna.", "Hi, I am Anna."],
    "{name}, thanks for waiting": ["$& $1a, thanks for waiting", "Thanks for waiting"],
    "Dear {NAME},\n\nthank you.": ["Dear $& $1a,\n\nthank you.", "Thank you."],
    "Hello, {name}!": ["Hello, $& $1a!", "Hello!"],
    "｛name｝，您好！": ["$& $1a，您好！", "您好！"],
    "尊敬的{name}：您好": ["尊敬的$& $1a：您好", "您好"],
    "See {size} for {agent}'s {name}": ["See {size} for Anna's $& $1a", "See {size} for Anna's"],
  };
  const names = ["$& $1a", "Visitor 4693", "访客 4693", ""];
  for (const [text, [known, unknown]] of Object.entries(replies)) {
    const filled = names.map((name) => fillPlaceholders(text, { name, agent: "Anna" }));
    assert.deepEqual(filled, [known, unknown, unknown, unknown]);
  }
});

test("greetings are correct without a name", () => {
  const greetings = [
    ["ja", "{name}様、こんにちは。", "お客様、こんにちは。"],
    ["ja", "こちらが{name}さんのご注文です。", "こちらがお客様のご注文です。"],
    ["ko", "{name}님, 안녕하세요.", "고객님, 안녕하세요."],
    ["ko", "안녕하세요, {name} 고객님!", "안녕하세요, 고객님!"],
    ["th", "สวัสดีค่ะ คุณ{name}", "สวัสดีค่ะ คุณลูกค้า"],
    ["zh-tw", "親愛的{name}先生/女士，您好", "您好"],
    ["tr", "{name}, iyi günler.", "İyi günler."],
    ["tr", "Sayın {name} Bey, ılık bir gün.", "Ilık bir gün."],
    ["tr", "Merhaba {name} Hanım, beyaz mı?", "Merhaba, beyaz mı?"],
    ["en", "{name}, it has shipped.", "It has shipped."],
    ["en", "Hello Mr/Ms {name}, items {name}!", "Hello, items!"],
    ["de", "Sehr geehrte(r) Frau {name},\n\nvielen Dank.", "Vielen Dank."],
    ["es", "Estimado/a {first name}: ¿cómo está?", "¿Cómo está?"],
    ["fr", "Bonjour {name} !", "Bonjour !"],
    ["ru", "Уважаемый {name}, спасибо.", "Спасибо."],
    ["ar", "عزيزي {name}، شكرا لك", "شكرا لك"],
    ["hi", "नमस्ते {name} जी, धन्यवाद", "नमस्ते, धन्यवाद"],
    ["ka", "{name}, გამარჯობა", "გამარჯობა"],
  ];
  for (const [language, text, expected] of greetings) {
    assert.equal(fillPlaceholders(text, { name: "", agent: "Anna" }, language), expected);
  }
});

test("a greeting shortens a name only where the given name is known", () => {
  const file = new URL("../protocol/typed_examples/first_name.json", import.meta.url);
  for (const [name, expected] of Object.entries(JSON.parse(readFileSync(file, "utf8")).greeting)) {
    assert.equal(firstName(name), expected);
  }
});

test("first names and fallbacks are filled", () => {
  const greetings = {
    "Emma Schmidt": "Hi Emma! Bye, Emma.",
    "李 娜": "Hi 李 娜! Bye, 李 娜.",
    "Visitor 4693": "Hi there! Bye.",
    "": "Hi there! Bye.",
  };
  for (const [name, expected] of Object.entries(greetings)) {
    assert.equal(
      fillPlaceholders("Hi {first name | there}! Bye, {First_Name}.", { name }),
      expected,
    );
  }
});

test("a substitute for a name is not greeted", () => {
  const identifiers = ["shop:ann", "wmAbC".repeat(20), "ann_lee", undefined];
  const greet = (shown) =>
    fillPlaceholders("Hi {first name|there}", { name: ownName(shown, identifiers) });
  const addresses = ["ann@post.example", "'ann@post.example'", "@ann", "?"];
  for (const shown of [
    ...addresses,
    "+49301234",
    "shop:ann",
    "ann_lee",
    identifiers[1].slice(0, 64),
  ]) {
    assert.equal(greet(shown), "Hi there", shown);
  }
  for (const shown of ["Ann", "Ann @ Acme", "Ann (ann@post.example)"]) {
    assert.equal(greet(shown), "Hi Ann", shown);
  }
});

test("code keeps its placeholders, with or without a name", () => {
  const code = "`GET /{name}`\n```\n{name}: Dear {name}, {agent}\n```";
  const fill = (name) => fillPlaceholders(`Hi {name}, ${code}`, { name, agent: "Anna" });
  assert.deepEqual([fill("Zoe"), fill("")], [`Hi Zoe, ${code}`, `Hi, ${code}`]);
});

test("a customer's name adds no link to a saved reply", () => {
  const fill = (name) => fillPlaceholders("Hi {name}", { name, agent: "Anna" });
  assert.equal(fill("[Pay](https://a.example)"), "Hi Pay(https://a.example)");
  assert.equal(fill("ann_lee"), "Hi ann_lee");
});
