/**
 * Puts a count before the host page's title, which the site may change at any time.
 * @param {{title: string}} page the document
 */
export function createPageTitle(page) {
  /** @type {Set<string>} all counts shown so far, since the site may restore a title that it saved */
  const prefixes = new Set();

  /** Return the site's own title. The site may have built it from one with a count. */
  const read = () =>
    page.title.replace(/\(\d+\)\u00a0/g, (text) => (prefixes.has(text) ? "" : text));

  /** @param {number} count 0 restores the site's title */
  function show(count) {
    // The no-break space tells this count from one of the site's, as in "(1) Basket".
    const prefix = count ? `(${count})\u00a0` : "";
    const title = prefix + read();
    if (count) prefixes.add(prefix);
    if (page.title !== title) page.title = title;
  }

  return { read, show, hasShownCount: () => prefixes.size > 0 };
}
