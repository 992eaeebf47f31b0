// A program that was written for the JavaScript client of release ad0efe93.
//
//     node program_ad0efe93.mjs CLIENT NODE AGENT_HEADERS STORAGE_FILE
//
// Its first run chats, and leaves a message unsent. The second continues from the stored data.
// It must not be changed: programs like it are out there.
import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";

const [module, url, agentHeaders, storageFile] = process.argv.slice(2);
const { Client } = await import(module);
const isReturning = existsSync(storageFile);
const items = new Map(isReturning ? JSON.parse(readFileSync(storageFile)) : []);
const storage = {
  get length() {
    return items.size;
  },
  key: (index) => [...items.keys()][index] ?? null,
  getItem: (key) => items.get(key) ?? null,
  setItem: (key, value) => items.set(key, value),
  removeItem: (key) => items.delete(key),
};
const chat = new Client({ url, site: "shop", name: "Eva", storage });

function until(isReached) {
  console.error(`waiting for ${isReached}`);
  return new Promise((resolve) => chat.subscribe((state) => isReached(state) && resolve(state)));
}

async function postAsAgent(path, body) {
  const headers = JSON.parse(agentHeaders);
  const response = await fetch(url + path, { method: "POST", headers, body: JSON.stringify(body) });
  assert.equal(response.status, 200, await response.text());
}

async function visit() {
  chat.start();
  assert.throws(() => chat.send(""), { code: "empty_message" });
  chat.typing();
  const clientId = chat.send("My list", { file: new File(["tent"], "list.txt") });
  await until((state) => state.isLoaded);
  const { user, messages } = await until((state) => state.messages.length === 1);
  assert.deepEqual([messages[0].seq, messages[0].clientId, messages[0].agent], [1, clientId, null]);

  await postAsAgent("/api/messages", {
    receiver: user,
    msg: "Which one?",
    buttons: ["Red", "Blue"],
  });
  const answered = await until((state) => state.unreadCount === 1);
  assert.deepEqual([answered.status, answered.buttons], ["online", ["Red", "Blue"]]);
  chat.markRead();
  await until((state) => state.unreadCount === 0);

  await postAsAgent(`/api/conversations/${user}/case`, { act: "done" });
  await until((state) => state.mayRate);
  await chat.rate("good", "Quick");
  await until((state) => state.rating === "good");

  chat.stop();
  chat.start();
  assert.equal((await until((state) => state.user)).status, "connecting");
  chat.send("Blue", { replyTo: 2 });
  chat.stop();
  writeFileSync(storageFile, JSON.stringify([...items]));
}

async function comeBack() {
  chat.start();
  const { messages } = await until((state) => state.messages.length >= 3 && !state.unsent.length);
  assert.deepEqual(
    messages.map(({ msg }) => msg),
    ["My list", "Which one?", "Blue"],
  );
  assert.equal(messages[2].replyTo, 2);
  assert.equal(await (await chat.download(messages[0].file)).text(), "tent");
  chat.signOut();
  assert.deepEqual([chat.getState().status, chat.getState().user], ["closed", null]);
}

await (isReturning ? comeBack() : visit());
