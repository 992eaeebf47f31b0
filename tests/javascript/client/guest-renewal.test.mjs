import assert from "node:assert/strict";
import { test } from "node:test";

import { World } from "./world.mjs";

const MINUTE = 60_000;
const DAY = 24 * 60 * MINUTE;

test("a guest who stays connected outlives one token after another", async () => {
  const world = new World();
  const tab = await world.openTab();
  await tab.send("Hello");
  await world.run(MINUTE);
  const { user } = tab.state;
  const { cluster } = world;
  for (const days of [200, 400]) {
    const expiring = [...cluster.usersByToken.keys()];
    Date.now = () => world.now + days * DAY;
    await world.run(61 * MINUTE);
    for (const token of expiring) cluster.usersByToken.delete(token);
    cluster.closeSockets(1012);
    await world.run(MINUTE);
    assert.deepEqual([tab.state.status, tab.state.user, tab.texts], ["online", user, ["Hello"]]);
  }
  await tab.act((client) => client.stop());
  await world.run(MINUTE);
  assert.ok(world.isIdle);
});
