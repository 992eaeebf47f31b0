/**
 * Run one of several independent callbacks. Its error is thrown again outside the caller, so the
 * others still run, and the console and `chat/script-errors.js` still report it.
 * @template T
 * @param {() => T} callback
 * @returns {T | undefined}
 */
export function isolate(callback) {
  try {
    return callback();
  } catch (error) {
    queueMicrotask(() => {
      throw error;
    });
    return undefined;
  }
}
