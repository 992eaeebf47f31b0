import assert from "node:assert/strict";
import { test } from "node:test";
import { TeamDirectory } from "../../zmqchat/pages/desk/state/team-directory.js";

test("a deleted team is marked as deleted", async () => {
  const teams = [{ id: "sales", name: "Sales", members: [] }];
  const api = { teams: async () => ({ teams, restricted: true, deleted: ["legal"] }) };
  const translate = (key, { id }) => `${key} ${id}`;
  const directory = new TeamDirectory("tom", api, () => {}, translate);
  await directory.reload();
  const names = directory.withDeleted.map(({ name }) => name);
  assert.deepEqual(names, ["Sales", "routing.deleted legal"]);
  assert.equal(directory.getName("legal"), "routing.deleted legal");
});
