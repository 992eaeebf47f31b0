/**
 * Reads the script tag, which may arrive changed: tag managers drop its attributes, and optimisers
 * serve or inline a copy of the script.
 */

const ADDRESS_OPTIONS = ["site", "title", "boot", "connect"]; // never anything about a user

/**
 * @param {{src: string, dataset: Record<string, string | undefined>}} script
 * @param {string[]} nodes their URLs, if the cluster knows them
 * @param {string} pageOrigin
 * @returns {{options: Record<string, string | undefined>, origin: string, storageOrigin: string}}
 *   `origin` is the node to ask first, or "" if none is known
 */
export function readTag({ src, dataset }, nodes, pageOrigin) {
  const url = /^https?:/.test(src) ? new URL(src) : null;
  const options = { ...dataset };
  for (const name of ADDRESS_OPTIONS) {
    const value = url ? url.searchParams.get(name) : null;
    if (value && !(name in options)) options[name] = value;
  }
  const nodeOrigin = nodes.length > 0 ? new URL(nodes[0]).origin : "";
  if (!url) return { options, origin: nodeOrigin, storageOrigin: nodeOrigin };
  // Another origin may be a proxy for the nodes, under any path.
  const isCopy = url.origin === pageOrigin && url.pathname !== "/widget.js";
  return { options, origin: (isCopy && nodeOrigin) || url.origin, storageOrigin: url.origin };
}
