export function isTabVisible() {
  return globalThis.document?.visibilityState === "visible";
}

/**
 * Check a connection whenever the page or the network wakes up, and notify it before the browser
 * freezes the page. Outside a page, this does nothing.
 * @param {{checkNow: () => void, freeze?: () => void}} connection
 * @returns {() => void} stops checking
 */
export function checkOnWake(connection) {
  if (typeof document === "undefined") return () => {};
  const checkIfVisible = () => {
    if (isTabVisible()) connection.checkNow();
  };
  const freeze = () => connection.freeze?.();
  const thaw = () => connection.checkNow();
  addEventListener("online", checkIfVisible);
  addEventListener("pageshow", checkIfVisible);
  document.addEventListener("visibilitychange", checkIfVisible);
  document.addEventListener("freeze", freeze);
  document.addEventListener("resume", thaw);
  return () => {
    removeEventListener("online", checkIfVisible);
    removeEventListener("pageshow", checkIfVisible);
    document.removeEventListener("visibilitychange", checkIfVisible);
    document.removeEventListener("freeze", freeze);
    document.removeEventListener("resume", thaw);
  };
}
