// The chat of a user who belongs to several firms; see docs/developers/embed.md.
// Load this after the queue snippet, and call setChatMembership on each page.

(() => {
  let membership = null;

  function identify() {
    if (!membership) return;
    const { userId, firmId } = membership;
    zmqchat("identify", { id: `${userId}-${firmId}`, getToken: () => fetchToken(firmId) });
  }

  async function fetchToken(firmId) {
    const url = `/chat-token?firm=${encodeURIComponent(firmId)}`;
    const response = await fetch(url, { cache: "no-store", redirect: "manual" });
    if ([401, 403].includes(response.status) || response.type === "opaqueredirect") return null;
    if (!response.ok) throw new Error(`status ${response.status}`);
    return response.text();
  }

  window.setChatMembership = (userId, firmId) => {
    membership = { userId, firmId };
    // A tab that opens in the background must not end the chat that the user is in.
    if (document.hasFocus()) identify();
  };
  addEventListener("focus", identify);
  // Another tab's call closes this chat. Without a new call, it would open as a visitor's.
  zmqchat("on", "open", identify);
})();
