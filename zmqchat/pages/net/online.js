/** Who is online, by REST. */

const PAGE_SIZE = 500;

/**
 * Fetch all pages of the online list. It has no version, since any node may respond.
 * @param {Pick<import("./api.js").Api, "get">} api
 * @param {{timeoutMs?: number}} [options] of each request
 */
export async function listOnline(api, options) {
  /** @type {string[]} */
  const names = [];
  /** @type {string[]} */
  const unknown = [];
  /** @type {import("../client/protocol.js").Names} */
  const displayNames = {};
  for (;;) {
    const query = { after: names.at(-1), limit: PAGE_SIZE };
    const page = await api.get("/api/online", { ...options, query });
    names.push(...page.data);
    unknown.push(...page.unknown);
    Object.assign(displayNames, page.displayNames);
    if (!page.hasMore) return { names, unknown, displayNames };
  }
}
