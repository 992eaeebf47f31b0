/** The desk's URLs: `/desk`, and `/desk/c/{customer}` for a conversation. */

/** The `assignee`, `channel` and `list` to show. Read before the desk rewrites its URL. */
export const linkedFilter = new URLSearchParams(location.search);

/** Whether a `deskLink` opened this page. */
export const returnsToLink = new URLSearchParams(location.search).has("back");

/** @param {string | null} conversation */
export function deskPath(conversation) {
  if (conversation === null || /^\.\.?$/.test(conversation)) return "/desk"; // URLs drop . and ..
  return `/desk/c/${encodeURIComponent(conversation)}`;
}

/**
 * Link to a conversation so that Back returns to the linking page, instead of to the desk's lists.
 * @param {string} conversation
 */
export function deskLink(conversation) {
  return `${deskPath(conversation)}?back`;
}

/** @param {string} agent whose conversations to hand over */
export function handoverLink(agent) {
  return `/numbers#hand-over=${encodeURIComponent(agent)}`;
}

/**
 * @param {string} path
 * @returns {string | null} the conversation's name; null for any other path
 */
export function conversationFromPath(path) {
  const encoded = /^\/desk\/c\/([^/]+)$/.exec(path)?.[1];
  try {
    return encoded === undefined ? null : decodeURIComponent(encoded);
  } catch (error) {
    if (error instanceof URIError) return null;
    throw error;
  }
}
