/**
 * The mark: a cookie of the whole domain that says when a site's customer last left this browser.
 * The shop's pages and the chat's both write it, so leaving needs no request. It holds no secret.
 *
 * This file is part of widget.js too, so it has no imports and no syntax from after 2019.
 *
 * @typedef {"guest" | "user"} Kind a user is one whom the site has named, with or without a token
 * @typedef {{since: number, guest: number, user: number, named: number, shared: number}} Mark when it
 *   was created; when each kind last left, or 0; 1 while a user is shared; and when the node's cookie
 *   last changed, which open pages cannot see otherwise
 * @typedef {ReturnType<typeof openMarks>} Marks
 */

/**
 * @param {{cookie: string}} jar the document
 * @param {string} prefix of the cookies' names, which differs between clusters; "" in open mode
 * @param {string} hostname the page's
 * @param {string[]} origins the nodes'
 */
export function openMarks(jar, prefix, hostname, origins) {
  /** @param {string} site @param {string} [text] to write first */
  function access(site, text) {
    const start = `${prefix}${site.toLowerCase()}=`;
    try {
      if (text) jar.cookie = `${start}${text};path=/;samesite=lax;max-age=31536000`;
      return ` ${jar.cookie}`.split(` ${start}`)[1].split(";")[0];
    } catch {
      return ""; // it is missing, or cookies are denied
    }
  }

  /** @param {string} site @returns {Mark | null} */
  function read(site) {
    const [since, guest, user, named, shared] = access(site).split("-").map(Number);
    return since + guest + user ? { since, guest, user, named, shared } : null;
  }

  /**
   * Create or extend the mark, and record who leaves, or that somebody was shared.
   * @param {string} site
   * @param {(Kind | "shared")[]} events
   * @param {boolean} [sharesUser]
   */
  function write(site, events = [], sharesUser) {
    const mark = read(site) || { since: Date.now(), guest: 0, user: 0, named: 0, shared: 0 };
    if (sharesUser || events.includes("user")) mark.named = sharesUser ? 1 : 0;
    for (const key of events) mark[key] = Math.max(Date.now(), mark[key] + 1);
    // The random part shows whether the browser has accepted a domain.
    const text = [...Object.values(mark), Math.random()].join("-");
    // The widest domain comes first: only the browser knows the public suffixes, which it refuses.
    let domain = "";
    const hosts = origins.map((origin) => new URL(origin).hostname);
    for (const label of hostname.split(".").reverse()) {
      domain = `.${label}${domain}`;
      const isShared = prefix && hosts.some((host) => `.${host}`.endsWith(domain));
      if (!isShared || access(site, `${text};domain=${domain.slice(1)}`) === text) return;
    }
  }

  return { read, write };
}
