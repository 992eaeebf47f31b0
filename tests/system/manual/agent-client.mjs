/** An agent's shift at the page of docs/agent-client; test_agent_client.py starts the nodes. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { setTimeout as nextPoll } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { call, openPage } from "./agent-browser.mjs";

const [origin, n2, password, patienceS] = process.argv.slice(2);
const page = await openPage(origin);
const { status, error, waiting, messages, text } = page.elements;

async function shows(read, expected) {
  const deadline = Date.now() + patienceS * 1000;
  while (!isDeepStrictEqual(read(), expected) && Date.now() < deadline) await nextPoll(10);
  assert.deepEqual(read(), expected);
}

function submit(form, values) {
  for (const [id, value] of Object.entries(values)) page.elements[id].value = value;
  return page.elements[form].onsubmit({ preventDefault() {} });
}

async function newCustomer(displayName) {
  const { token, user } = await call(`${n2}/api/identity`, null, { displayName });
  return {
    say: (msg) => call(`${n2}/api/messages`, token, { msg }),
    edit: (seq, msg) =>
      call(`${n2}/api/conversations/${user}/messages/${seq}`, token, { act: "edit", msg }),
    history: () => call(`${n2}/chatMsg/getHistoryChat/${user}`, token),
  };
}

function askPython(request) {
  const done = once(process, "SIGUSR2");
  console.log(request);
  return done;
}

/** Disturb the next request to a path. */
function interceptOnce(part, disturb) {
  const pass = page.intercept;
  page.intercept = (url, forward) => {
    if (!url.includes(part)) return forward();
    page.intercept = pass;
    return disturb(forward);
  };
}

const showsStatus = (expected) =>
  shows(() => status.textContent.replace(/n[12]$/, "NODE"), expected);
const showsWaiting = (...names) =>
  shows(() => waiting.children.flatMap((button) => button.textContent ?? []), names);
const lines = [];
const showsLines = (...added) => {
  lines.push(...added);
  return shows(() => messages.textContent, lines.join("\n"));
};

await showsStatus("signed out");
submit("sign-in", { name: "anna", password: "wrong" });
await shows(() => /wrong/.test(error.textContent), true);
submit("sign-in", { name: "anna", password });
await showsStatus("online on NODE");

const zoe = await newCustomer("Zoé");
await zoe.say("Hello");
await showsWaiting("Zoé");

// One message is both in the history and an event; another is newer than the history.
interceptOnce("getHistoryChat", async (forward) => {
  await zoe.say("Anybody?");
  const response = await forward();
  const socket = page.sockets.at(-1);
  const arrived = new Promise((resolve) => {
    socket.addEventListener("message", ({ data }) => data.includes("My parcel") && resolve());
  });
  await zoe.say("My parcel");
  await arrived;
  return response;
});
waiting.children[0].onclick();
await showsLines("Customer: Hello", "Customer: Anybody?", "Customer: My parcel");

// The answer is stored, but its response is lost.
interceptOnce("/api/messages", async (forward) => {
  await forward();
  throw new TypeError("connection reset");
});
await submit("answer", { text: "On its way" });
assert.equal(text.value, "");
await showsLines("anna: On its way");
await showsWaiting();

await submit("answer", { text: " " });
assert.equal(text.value, " ", "a refused text stays");

// Both sides write while the page is offline.
page.isOffline = true;
page.sockets.at(-1).close();
await once(page.sockets.at(-1), "close");
await zoe.edit(1, "Hello!");
await zoe.say("When?");
await (await newCustomer("Ben")).say("Hi");
const sent = submit("answer", { text: "Tomorrow" });
await showsStatus("connecting, not sent yet");
page.isOffline = false;
await sent;
lines[0] = "Customer: Hello!";
await showsLines("Customer: When?", "anna: Tomorrow");
await showsWaiting("Ben");

// The proxy's node dies. The socket may be on the other one, so it is closed too.
await askPython("kill n1");
page.sockets.at(-1).close();
await zoe.say("Thank you");
await submit("answer", { text: "Bye" });
await showsLines("Customer: Thank you", "anna: Bye");
await showsStatus("online on NODE");
assert.equal((await zoe.history()).length, lines.length);

await askPython("start n1");
page.elements["sign-out"].onclick();
await showsStatus("signed out");
assert.equal(messages.textContent, "");
await showsWaiting();
