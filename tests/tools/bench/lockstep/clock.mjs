/** A page's time, which passes only in `advance`. */
export class Clock {
  nowMs = 0;
  #timers = new Map();
  #lastId = 0;

  get globals() {
    const startMs = Date.now();
    const now = () => startMs + this.nowMs;
    const clear = (id) => this.#timers.delete(id);
    return {
      Date: new Proxy(Date, {
        construct: (_, values) => (values.length > 0 ? new Date(...values) : new Date(now())),
        get: (_, name) => (name === "now" ? now : Date[name]),
      }),
      performance: { now: () => this.nowMs },
      setTimeout: (run, delayMs = 0, ...values) => this.#add(() => run(...values), delayMs),
      setInterval: (run, delayMs) => this.#add(run, delayMs, delayMs),
      requestAnimationFrame: (run) => this.#add(run, 16),
      clearTimeout: clear,
      clearInterval: clear,
      cancelAnimationFrame: clear,
    };
  }

  /** Run the next timer; return false if none is due by `endMs`. */
  advance(endMs) {
    const [timer] = [...this.#timers.values()].sort((a, b) => a.dueMs - b.dueMs);
    if (!timer || timer.dueMs > endMs) {
      this.nowMs = endMs;
      return false;
    }
    this.nowMs = timer.dueMs;
    if (timer.repeatMs) timer.dueMs += timer.repeatMs;
    else this.#timers.delete(timer.id);
    timer.run();
    return true;
  }

  #add(run, delayMs, repeatMs) {
    const id = ++this.#lastId;
    this.#timers.set(id, { id, run, repeatMs, dueMs: this.nowMs + Math.max(delayMs, 0) });
    return id;
  }
}
