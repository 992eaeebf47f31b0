/** What the tests of alerts share. They need mocked `setTimeout` and `Date`. */

/** The locks that a browser's tabs share, and the alerts that they have given. */
export class Browser {
  alerts = [];
  spoken = [];
  #claimEnds = new Map();

  outputs = {
    say: ({ conversation }) => this.spoken.push(conversation),
    claim: async (id, holdMs) => this.#claim(id, holdMs),
    alert: async (occasion) =>
      this.#claim(occasion.id, occasion.holdMs) && this.alerts.push(occasion) > 0,
  };

  #claim(id, holdMs) {
    if (Date.now() < this.#claimEnds.get(id)) return false;
    this.#claimEnds.set(id, Date.now() + holdMs);
    return true;
  }
}

/** Let time pass in steps, with the promises that each one resolves. */
export async function pass(t, ms, stepMs = ms) {
  await new Promise(setImmediate);
  for (let passed = 0; passed < ms; passed += stepMs) {
    t.mock.timers.tick(stepMs);
    await new Promise(setImmediate);
  }
}
