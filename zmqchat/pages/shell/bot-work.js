/**
 * When a waiting customer is reserved for a bot. store/cases/bot_work.py must agree. No event reports
 * that the time has lapsed, so a page needs a timer.
 *
 * @typedef {import("../client/protocol.js").Case | null | undefined} MaybeCase
 */

const GRACE_MS = 2500;
const MAX_AHEAD_MS = 32_000; // a later time means that the database's clock was set back

/** @param {MaybeCase} state return the end of its reservation, or 0 */
function getLapseTime(state) {
  if (!state?.waitingSince || !state.botUntil) return 0;
  // The grace for a further message must not hide a customer whom agents already see.
  const limit = state.bot ? Infinity : Date.parse(state.waitingSince) + GRACE_MS;
  return Math.min(Date.parse(state.botUntil), limit);
}

/**
 * @param {MaybeCase} state
 * @param {number} now database time
 */
export function isWithBot(state, now) {
  return getLapseTime(state) > now && Date.parse(state?.botUntil ?? "") <= now + MAX_AHEAD_MS;
}

/**
 * Return a function that sets one timer for the next lapse among some cases. Its `now` must not be
 * later than the time at which the page last judged them, or it would miss a lapse in between.
 * @param {() => void} onLapse
 * @returns {(cases: MaybeCase[], now: number) => void}
 */
export function makeLapseTimer(onLapse) {
  /** @type {number | undefined} */
  let timer;
  return (cases, now) => {
    clearTimeout(timer);
    const times = cases.map(getLapseTime).filter((time) => time > now);
    if (times.length > 0) timer = setTimeout(onLapse, Math.min(...times) - now);
  };
}
