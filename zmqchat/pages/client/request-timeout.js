/**
 * Decides how long a request is awaited. The short timeout finds a dead node quickly. On a slow
 * network, nothing would ever load with it, so a slow response gives all requests the long one.
 *
 * A dead node and a slow network look alike when the short timeout expires. So the caller goes on,
 * but one such request at a time stays open, and shows the difference if it is answered.
 */

const SHORT_MS = 4000;
const LONG_MS = 12_000;
const SLOW_PERIOD_MS = 60_000;

let slowUntil = -Infinity;
let isOneLeftOpen = false;

/**
 * @param {{signal?: AbortSignal, timeoutMs?: number}} request
 * @param {(signal: AbortSignal) => Promise<[Response, any]>} send
 * @returns {Promise<[Response, any] | undefined>} undefined after a timeout or a cancellation
 */
export function timeRequest({ signal, timeoutMs }, send) {
  return new Promise((resolve, reject) => {
    const startTime = performance.now();
    const controller = new AbortController();
    let isLeftOpen = false;
    const abort = () => {
      resolve(undefined);
      controller.abort();
    };
    const onShortTimeout = () => {
      if (performance.now() >= slowUntil) {
        if (isOneLeftOpen) return abort();
        isOneLeftOpen = isLeftOpen = true;
        resolve(undefined);
      }
      timer = setTimeout(abort, LONG_MS - SHORT_MS);
    };
    let timer = setTimeout(timeoutMs ? abort : onShortTimeout, timeoutMs ?? SHORT_MS);
    if (signal?.aborted) abort();
    signal?.addEventListener("abort", abort);
    send(controller.signal)
      .then((result) => {
        const isSlow = performance.now() - startTime > SHORT_MS * 0.9;
        // A proxy answers with an error when it gives up on a dead node.
        if (isSlow && !timeoutMs && result[0].status < 500)
          slowUntil = performance.now() + SLOW_PERIOD_MS;
        resolve(result);
      }, reject)
      .finally(() => {
        clearTimeout(timer);
        signal?.removeEventListener("abort", abort);
        if (isLeftOpen) isOneLeftOpen = false;
      });
  });
}
