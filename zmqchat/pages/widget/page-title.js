/**
 * Puts a count before the host page's title, which the site may change at any time.
 * @param {{title: string}} page the document
 */
export function createPageTitle(page) {
  let plain = "";
  let marked = ""; // `plain` with the count; both are empty while no count is shown

  /** Return the site's own title. The site may have built it from the one with the count. */
  const read = () => page.title.replace(marked, () => plain);

  /** @param {number} count 0 restores the site's title */
  function show(count) {
    const own = read();
    plain = count ? own : "";
    marked = count ? `(${count}) ${own}`.replace(/ $/, "") : "";
    if (page.title !== (marked || own)) page.title = marked || own;
  }

  return { read, show };
}
