import assert from "node:assert/strict";
import { test } from "node:test";
import { plainText } from "../../zmqchat/pages/chat/formatting/parse.js";
import { addMarks } from "../../zmqchat/pages/shell/replies/reply-text.js";
import { leaveFence, protectPasted, toggleCode } from "../../zmqchat/pages/shell/writing/code.js";

const SAMPLES = [
  "export ID=`cat id.txt`",
  "SELECT id FROM users WHERE name LIKE '_a_';",
  "exclude = **/node_modules/**",
  "- name: build\n- name: test",
  "* * * * * backup\n* 5 * * * clean",
  "/*\n * one\n * two\n */",
  "steps:\n  - name: build\n    run: make",
  'Traceback:\n  File "a.py", in __init__\n    f(*args, **kwargs)\nKeyError: _id_',
  "Error: boom\n\tat Main.run(Main.java:5) ~[app.jar:1]",
  "Run it:\n```sh\nmake _all_\n```\nDone.",
  "````\n```\n*a*\n```\n````",
  "```",
  "[docs](https://a.example/docs)",
  "curl https://a.example -d '_a_'",
  "| id | name |\n|----|------|\n| 1  | Zoe  |",
  "~~old~~",
  "rm *a*",
  "007.   x\n008. y",
  "9.  x\n10. y",
];
// The cursor is at the bar.
const PLACES = [
  "|",
  "Run |",
  "Run | and **wait**",
  "a|b",
  "`a` |",
  "it`s |",
  "- a\n|",
  "```|",
  "```\n|\n```",
  "```\na\n```\n|",
  "```\na\n```|",
  "|```\na\n```",
  "|\n```\na\n```",
];

const apply = (value, { start, end, text }) => value.slice(0, start) + text + value.slice(end);

function paste(place, pasted) {
  const [before, after] = place.split("|");
  const value = before + pasted + after;
  const change = protectPasted(value, before.length, before.length + pasted.length);
  return change ? apply(value, change) : value;
}

test("every pasted character arrives, wherever the cursor is", () => {
  for (const place of PLACES)
    for (const sample of SAMPLES) {
      const value = paste(place, sample);
      for (const msg of [value, addMarks(value)])
        assert.ok(plainText({ msg, formatted: true }).includes(sample), JSON.stringify(msg));
    }
});

test("a second paste takes nothing from the first", () => {
  for (const first of SAMPLES)
    for (const second of SAMPLES) {
      const before = `${paste("|", first)}\n`;
      const value = before + second;
      const change = protectPasted(value, before.length, value.length);
      const shown = plainText({ msg: change ? apply(value, change) : value, formatted: true });
      assert.ok(shown.includes(first) && shown.includes(second), JSON.stringify(value));
    }
});

test("text that arrives anyway is pasted as it is", () => {
  for (const [place, pasted] of [
    ["|", "Dear Zoe,\n\nmy_file.txt costs 2*3 € - really."],
    ["|", "1. Open it\n2. Close it"],
    ["|", "01. März 2027"],
    ["Am |", "01. März 2027"],
    ["[form](|)", "https://a.example/_x_/a-b"],
    ["**|**", "order-12"],
    ["`|`", "_a_"],
    ["```\n|\n```", "a:\n  - _b_"],
  ])
    assert.equal(paste(place, pasted), place.replace("|", pasted));
});

test("pasted code becomes one block, with fences that it does not contain", () => {
  assert.equal(paste("Run | now", "rm *a*"), "Run \n```\nrm *a*\n```\n now");
  assert.equal(paste("|", "01. a\n02. b"), "```\n01. a\n02. b\n```\n");
  assert.equal(paste("Run |", "a=`b`\n"), "Run \n```\na=`b`\n```\n");
  assert.equal(paste("```|", "a\n_b_"), "```\na\n_b_\n```\n");
  assert.equal(paste("```\n|", "```\n_a_"), "````\n```\n_a_\n````\n");
  assert.equal(paste("```\na\n|\n```", "```"), "````\na\n```\n````");
});

test("the agent closes the code that she has opened", () => {
  for (const [place, pasted, typed, expected] of [
    ["Run `|", "ls *a* __b__", "` now", "Run ls *a* __b__ now"],
    ["`a` or `ls |", "*a*  b", "`", "a or ls *a*  b"],
    ["```\n|", "a:\n  - _b_", "\n```", "a:\n  - _b_"],
    ["```sh\ncd\n|", "a=`b`", "\n```", "cd\na=`b`"],
  ])
    assert.equal(plainText({ msg: paste(place, pasted) + typed, formatted: true }), expected);
  for (const pasted of ["a=`b`", "_a_\n_b_"])
    assert.ok(plainText({ msg: paste("Run `|", pasted), formatted: true }).includes(pasted));
});

test("sentences stay as they are, also in a list", () => {
  for (const pasted of [
    "Please try:\n- restart the app\n- clear the cache",
    "* Restart\n* Sign in",
    "Colours:\n- red\n- green",
    "- 再起動\n- ログイン",
    'It works.  Really?  "Yes."  Good.  \nBye',
  ])
    assert.equal(paste("|", pasted), pasted);
});

test("columns, and lists that are not sentences, become code", () => {
  for (const pasted of [
    "acme  --name  x",
    "find .  -name x",
    "NAME      READY\nweb-1     1/1",
    "Done.   3 s",
    "> npm run build\n> tsc -p .\n1. step\n1. step",
    "script:\n- npm install\n- npm test",
    "- name: build it\n- name: test it",
    "- curl\n- git",
    "- old line\n- older line\n+ new line",
    "- let a = 1\n- let b = 2",
    "* 5 * * * run it\n* 6 * * * run it",
    "Please try:\n- delete the _cache_\n- restart the app",
  ])
    assert.equal(paste("|", pasted), ["```", pasted, "```\n"].join("\n"));
});

test("the button adds the marks of code, and removes them again", () => {
  for (const [marked, expected] of [
    ["a |b| c", "a `b` c"],
    ["a `|b|` c", "a b c"],
    ["a |`b`| c", "a b c"],
    ["|a\nb|\nc", "```\na\nb\n```\nc"],
    ["```\n|a|\nb\n```\nc", "a\nb\nc"],
    ["|```\na\n```\n|", "a\n"],
    ["|\n```\na\n```\n\n|", "\na\n\n"],
    ["||", "```\n\n```\n"],
  ]) {
    const [before, selected, after] = marked.split("|");
    const value = before + selected + after;
    const change = toggleCode(value, before.length, before.length + selected.length);
    assert.equal(apply(value, change), expected);
  }
});

test("typing beside a fence begins a new line", () => {
  const value = "```\na\n```";
  assert.deepEqual(leaveFence(value, 0), { start: 0, end: 0, text: "\n", select: [0, 0] });
  assert.deepEqual(leaveFence(value, 9), { start: 9, end: 9, text: "\n", select: [1, 1] });
  assert.deepEqual(leaveFence(value, 3), { start: 3, end: 3, text: "\n", select: [1, 1] });
  assert.equal(leaveFence(value, 5), null);
});
