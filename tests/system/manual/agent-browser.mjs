/**
 * What docs/agent-client needs of a browser and of Vite: a few elements, a cookie jar, the Origin
 * header, CORS, and the proxy rules of its vite.config.mjs.
 */

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";

const { fetch: directFetch, WebSocket: DirectWebSocket } = globalThis;

/** Load the page in the current folder. `intercept(path, forward)` can disturb each request. */
export async function openPage(origin) {
  const { proxy } = (await import(pathToFileURL("vite.config.mjs"))).default.server;
  const html = readFileSync("index.html", "utf8");
  const cookies = new Map();
  const page = { sockets: [], isOffline: false, intercept: (_path, forward) => forward() };

  async function throughProxy(path, options) {
    const [, target] = Object.entries(proxy).find(([prefix]) => path.startsWith(prefix));
    const headers = { ...options.headers, Cookie: [...cookies.values()].join("; ") };
    if (options.method === "POST") headers.Origin = origin;
    const response = await directFetch(target + path, { ...options, headers }).catch(
      () => new Response("", { status: 502 }),
    );
    for (const cookie of response.headers.getSetCookie()) {
      cookies.set(cookie.split("=")[0], cookie.split(";")[0]);
    }
    return response;
  }

  async function crossOrigin(url, options) {
    const headers = { ...options.headers, Origin: origin };
    const response = await directFetch(url, { ...options, headers });
    assert.equal(response.headers.get("Access-Control-Allow-Origin"), origin);
    return response;
  }

  globalThis.fetch = async (url, options) => {
    if (page.isOffline) throw new TypeError("offline");
    const send = url.startsWith("/") ? throughProxy : crossOrigin;
    return page.intercept(url, () => send(url, options));
  };
  globalThis.WebSocket = class extends DirectWebSocket {
    constructor(url, protocol) {
      super(url, { protocols: [protocol], headers: { Origin: origin } });
      page.sockets.push(this);
    }
  };

  const createElement = () => ({
    children: [],
    replaceChildren(...children) {
      this.children = children;
    },
  });
  const ids = [...html.matchAll(/ id="(.+?)"/g)].map(([, id]) => id);
  page.elements = Object.fromEntries(ids.map((id) => [id, createElement()]));
  globalThis.document = { createElement, getElementById: (id) => page.elements[id] };
  writeFileSync("page.js", html.match(/<script type="module">(.*)<\/script>/s)[1]);
  await import(pathToFileURL("page.js"));
  return page;
}

/** Call a node as a program does, outside the page. */
export async function call(url, token, body) {
  const response = await directFetch(url, {
    method: body ? "POST" : "GET",
    body: JSON.stringify(body),
    headers: token ? { Authorization: `Bearer ${token}` } : {},
  });
  const { data, msg } = await response.json();
  assert.ok(response.ok, msg);
  return data;
}
