/**
 * Cross-tab locks, so that only one tab performs an action.
 *
 * Web Locks need a secure origin. On an insecure origin, every claim succeeds.
 */

/**
 * Try to claim an action for this tab.
 * @param {string} name
 * @param {number} holdMs how long to hold the lock
 * @returns {Promise<boolean>} whether this tab got the lock
 */
export function tryClaim(name, holdMs) {
  if (!navigator.locks) return Promise.resolve(true);
  return new Promise((resolve) => {
    const request = navigator.locks.request(`zmqchat/${name}`, { ifAvailable: true }, (lock) => {
      resolve(lock !== null);
      return lock && new Promise((done) => setTimeout(done, holdMs));
    });
    request.catch(() => resolve(true)); // cross-origin frames may be denied locks
  });
}
