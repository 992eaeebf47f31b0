/** Seconds on the clock of Python's `time.monotonic`. */
export function now() {
  return Number(process.hrtime.bigint()) / 1e9;
}
