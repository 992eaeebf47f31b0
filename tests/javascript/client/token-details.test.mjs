import assert from "node:assert/strict";
import { test } from "node:test";

import { World } from "./world.mjs";

const MINUTE = 60_000;
const BUSY = { status: 503, code: 0, error: "busy" };
const TOKEN = makeToken({ email: "ada@home.example" });

function makeToken(details, encoding = "base64url") {
  const claims = JSON.stringify({ sub: "ada", name: "Ada 王 ???>>>", ...details });
  return `ada.${Buffer.from(claims).toString(encoding)}.signature`;
}

async function signIn(detailsResponse, token = TOKEN) {
  const world = new World();
  world.cluster.detailsResponse = detailsResponse;
  const tab = await world.openTab({ getToken: () => token });
  await world.run(MINUTE);
  assert.deepEqual([tab.state.status, tab.state.error], ["online", null]);
  return { world, tab, cluster: world.cluster };
}

test("details are sent until a node has them, and again with a new identity", async () => {
  const { world, cluster } = await signIn(BUSY);
  cluster.detailsResponse = null;
  await world.run(MINUTE);
  assert.deepEqual(cluster.details, [{ user: "shop:ada", token: TOKEN }]);
  cluster.usersByToken.clear();
  cluster.closeSockets(1012);
  await world.run(MINUTE);
  assert.equal(cluster.details.length, 2);
});

test("a guest sends no details", async () => {
  const { cluster } = await signIn(null, null);
  assert.deepEqual(cluster.details, []);
});

for (const [details, isSent] of [
  [{}, false],
  [{ email: null, fields: null }, false],
  [{ name: "email", other: { fields: {} } }, false],
  [{ fields: { Plan: "gold" } }, true],
  [{ fields: {} }, true],
]) {
  test(`a token with ${JSON.stringify(details)} is ${isSent ? "sent" : "not sent"}`, async () => {
    for (const encoding of ["base64url", "base64"]) {
      const { cluster } = await signIn(null, makeToken(details, encoding));
      assert.equal(cluster.details.length, Number(isSent));
    }
  });
}

test("stopping ends the retries", async () => {
  const { world, tab } = await signIn(BUSY);
  await tab.act((client) => client.stop());
  await world.run(MINUTE);
  assert.ok(world.isIdle);
});

for (const [kind, response] of Object.entries({
  refused: { status: 403, code: 0, error: "forbidden", msg: "the reason" },
  ignored: { code: 1, data: { ignored: ["the reason"] } },
})) {
  test(`${kind} details are logged once`, async (context) => {
    const { mock } = context.mock.method(console, "warn", () => {});
    await signIn(response);
    assert.equal(mock.calls.length, 1);
    assert.match(mock.calls[0].arguments[0], /the reason/);
  });
}

test("the details of an erased user are sent again after her first message", async () => {
  const { world, tab, cluster } = await signIn({ code: 1, data: { deferred: true } });
  cluster.detailsResponse = null;
  await world.run(MINUTE);
  assert.deepEqual(cluster.details, []);
  for (const text of ["one", "two"]) {
    await tab.act((client) => client.send(text));
    await world.run(MINUTE);
  }
  assert.deepEqual(cluster.details, [{ user: "shop:ada", token: TOKEN }]);
});
