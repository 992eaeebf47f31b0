/**
 * Hides short gaps of a connection from the screen: a failover is over before it would be shown.
 * Only displays use this. Everything that acts on the state must get it at once.
 *
 * @typedef {import("../client/connection.js").State} State
 */

const QUIET_MS = 2000;

/**
 * @param {(state: State) => void} show
 * @returns {(state: State) => void} takes each state of the connection
 */
export function hideShortGaps(show) {
  let isShownOnline = false;
  /** @type {State} */
  let latest;
  /** @type {number | undefined} */
  let timer;
  const showLatest = () => {
    clearTimeout(timer);
    timer = undefined;
    isShownOnline = latest.name === "online";
    show(latest);
  };
  return (state) => {
    if (state.name === "waiting" && state.isFrozen) return; // the gap begins when the page thaws
    latest = state;
    const isGap = state.name === "waiting" || state.name === "connecting";
    if (isGap && isShownOnline) timer ??= setTimeout(showLatest, QUIET_MS);
    else showLatest();
  };
}
