import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as drainPromises } from "node:timers/promises";

import { ChatApi } from "../../zmqchat/pages/client/chat-api.js";
import { Api } from "../../zmqchat/pages/net/api.js";

/** The node responds to a history with `respond`, and to the read marks with "own". */
function connect(context, respond) {
  context.mock.method(ChatApi.prototype, "request", async ({ path }) =>
    path.includes("History") ? respond() : { data: "own" },
  );
  return new Api();
}

function open(api, name) {
  api.history(name).catch(() => {});
  return api.getReadState(name);
}

test("the read marks come with the history that has just been requested", async (context) => {
  const api = connect(context, () => ({ marks: "included" }));
  assert.equal(await open(api, "ann"), "included");
  assert.equal(await api.getReadState("ann"), "own");
});

test("a history that is already under way may have outdated marks", async (context) => {
  const history = Promise.withResolvers();
  const api = connect(context, () => history.promise);
  api.history("ann");
  await drainPromises();
  const marks = api.getReadState("ann");
  history.resolve({ marks: "included" });
  assert.equal(await marks, "own");
});

test("an older node is asked for them", async (context) => {
  const api = connect(context, () => ({}));
  assert.equal(await open(api, "ann"), "own");
});

test("a failed history does not fail them", async (context) => {
  const api = connect(context, () => Promise.reject(new Error("lost")));
  assert.equal(await open(api, "ann"), "own");
});

test("a slow history does not hold them once another conversation opens", async (context) => {
  const api = connect(context, () => new Promise(() => {}));
  const marks = open(api, "ann");
  api.history("ben");
  assert.equal(await marks, "own");
});
