import assert from "node:assert/strict";
import test from "node:test";

import { fetchPage } from "../../zmqchat/pages/desk/state/list-requests.js";

const COLLEAGUES = Array.from({ length: 500 }, (_, number) => `agent${number}`);
const FILTERS = [...COLLEAGUES.map((user) => `-assignee:${user}`), "-team:sales"];
const WITHOUT_RESERVED = "/api/conversations?list=waiting&reserved=exclude&filter=-team%3Asales";

async function listPaths(available) {
  const paths = [];
  const request = async ({ path }) => {
    paths.push(path);
    return { data: [], excludedAssignees: path.includes("reserved") ? available : [] };
  };
  await fetchPage({ request }, { list: "waiting", filters: FILTERS }, 50);
  return paths;
}

test("one parameter leaves out any number of colleagues", async () => {
  assert.deepEqual(await listPaths(COLLEAGUES), [WITHOUT_RESERVED]);
});

test("a page that lacks the rows of a further colleague is replaced", async () => {
  const complete = "/api/conversations?list=waiting&filter=-team%3Asales";
  assert.deepEqual(await listPaths(["newcomer"]), [WITHOUT_RESERVED, complete]);
});
