import assert from "node:assert/strict";
import { test } from "node:test";

import { Credentials } from "../../zmqchat/pages/client/credentials.js";

globalThis.location = new URL("http://127.0.0.1:2/desk");

// The cookie goes only to the page's node, and still works after the renewal token expires.
test("credentials depend on the node", () => {
  const here = location.origin;
  const there = "http://127.0.0.1:1";
  const both = (credentials) =>
    [here, there].map((node) => {
      const proof = credentials.authFor(node);
      return proof && [proof.credentials, ...Object.keys(proof.headers)].join(" ");
    });
  const open = new Credentials(false);
  const visitor = new Credentials(true);
  visitor.setBearerToken("identity");
  const agent = new Credentials(true);
  agent.useCookie("xsrf");
  const states = [both(open), both(visitor), both(agent)];
  agent.setBearerToken("renewal");
  states.push(both(agent));
  const ways = [
    agent.fallBackToCookie(here),
    agent.fallBackToCookie(there),
    visitor.fallBackToCookie(there),
  ];
  const actual = [...states, ways, both(agent)];
  assert.deepEqual(actual, [
    ["omit", "omit"],
    ["omit Authorization", "omit Authorization"],
    ["same-origin X-XSRF-Token", null],
    ["same-origin X-XSRF-Token", "omit Authorization"],
    [false, true, false],
    ["same-origin X-XSRF-Token", null],
  ]);
});
