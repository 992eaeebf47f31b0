// Each rule about typed text gives one result for a text in ASCII, full-width and Arabic forms.
// tests/protocol/test_keyboard_forms.py does the same for the server.

import assert from "node:assert/strict";
import { test } from "node:test";
import { findMentionQuery, hasMention } from "../../zmqchat/pages/desk/writing/mention-text.js";
import { firstName } from "../../zmqchat/pages/desk/writing/placeholders.js";
import { findSlash, isReplySearch } from "../../zmqchat/pages/desk/writing/slash.js";
import { parseDay } from "../../zmqchat/pages/settings/hours/shop-times.js";
import { findBlank } from "../../zmqchat/pages/shell/replies/reply-text.js";
import { isQuestion } from "../../zmqchat/pages/ui/question.js";
import { makeMatcher } from "../../zmqchat/pages/ui/search-text.js";

const SAMPLES = 300;
// These are independent of `foldSigns`, so that a sign which it lacks fails the test.
const toFullWidth = (char) =>
  char === " " ? "\u3000" : char.replace(/[!-~]/, String.fromCharCode(char.charCodeAt(0) + 0xfee0));
const toArabic = (char) => "٠١٢٣٤٥٦٧٨٩،؛؟٪٫"["0123456789,;?%.".indexOf(char)] ?? char;

function makeChooser(seed) {
  let state = seed;
  return (options) => {
    state = (state * 48271) % 0x7fffffff;
    return options[state % options.length];
  };
}

/** Return the text in each keyboard's forms, and in a mixture. */
function retype(text, choose) {
  const mix = (char) => choose([char, toFullWidth(char), toArabic(char)]);
  return [toFullWidth, toArabic, mix].map((keyboard) => [...text].map(keyboard).join(""));
}

/** Choose one option of each `<a|b>`, and a digit for each `#`. */
function generate(template, choose) {
  return template
    .replace(/<(.*?)>/gs, (_, options) => choose(options.split("|")))
    .replace(/#/g, () => choose("0123456789"));
}

function readDay(text) {
  const day = parseDay(text);
  return day.hours !== text && day;
}

const TEXTS = [
  "订单 66321 refund",
  "Order B-17, 50% off?",
  "鈴木 一郎",
  "طلب 4821",
  "0171 2345678",
];
const REPLIES = [{ name: "refund", titles: { zh: "退款 30" }, texts: { en: "We pay it back." } }];
const MENTIONABLE = {
  colleagues: [
    { user: "anna.roy", displayName: "Tom Berg" },
    { user: "u1", displayName: "山田 太郎" },
    { user: "u2", displayName: "أحمد علي" },
  ],
  teams: [{ name: "Sales 2" }],
};
const TIME = "<#|1#|2#><|:00|:3#|.15|h|:7#><|| am|pm| p.m.>";
const SLASH = "<||Yes. |好的,|ok?|نعم;|Mr.|支付宝|#|# >/<ref|退款|3#|back|微信|><||| now|?|/#>";
const MENTION =
  "<|Done.|ok, |请|li|#|a/|و>@<Tom|anna.roy|Sales #|山田|أحمد|Tomas|##| >" +
  "<|, look|?|;|.example|-x|#|さん|\n>";
const RULES = {
  "opening hours": [readDay, `${TIME}<-| - | to >${TIME}<||, 22:00-23:30|; 23-24| and 22-23|,>`],
  search: [
    (query) => TEXTS.filter((text) => makeMatcher(query)(text)).join(),
    "<订单6632#|order b-1#|鈴木一郎|طلب 482#|01712345678|#0%|refund><|||?|, off| ##>",
  ],
  question: [
    isQuestion,
    "<Order ##|Is it 5%|可以退货吗|هل وصل|届きますか|谢谢><||?|!|.|? |, ok?><|| Thanks>",
  ],
  "first name": [
    (name) => firstName(name) !== name && firstName(name).length,
    "<|||Dr. |Mrs |J. |## ><Ana|Ruiz,|Jean-Luc|Иван|山田|عبد>< Berg| الله| #|>",
  ],
  "slash in the picker": [(text) => Math.max(0, findSlash(text)), SLASH],
  "slash in the guard": [(text) => isReplySearch(text, REPLIES), SLASH],
  "mention in the picker": [(text) => findMentionQuery(text)?.length, MENTION],
  "mention in the guard": [(text) => hasMention(text, MENTIONABLE), MENTION],
  blank: [findBlank, "<Hi |订单|><{|{|{{|(><?|?|| ><name|order ##|><||\n><}|}|}}|><, ok?|>"],
};

for (const [name, [read, template]] of Object.entries(RULES)) {
  test(`${name}: every keyboard is read alike`, () => {
    const choose = makeChooser(1);
    let recognised = 0;
    for (let sample = 0; sample < SAMPLES; sample++) {
      const text = generate(template, choose);
      const expected = read(text);
      if (expected) recognised++;
      for (const typed of retype(text, choose)) {
        assert.deepEqual(read(typed), expected, `${text} as ${typed}`);
      }
    }
    assert.ok(recognised >= 10 && recognised <= SAMPLES - 10, `${recognised} were recognised`);
  });
}
