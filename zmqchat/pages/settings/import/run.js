/**
 * The data of `/api/import`, and what follows from it.
 *
 * @typedef {object} ImportRequest
 * @property {string} source
 * @property {boolean} dryRun
 * @property {string[]} [uploads]
 * @property {string} [url]
 * @property {string} [token]
 * @property {number} [account]
 * @property {string} [region]
 * @property {string} [table]
 * @property {string} [timeZone]
 * @property {string[]} [addresses]
 * @property {string} [site]
 *
 * @typedef {Record<string, {count: number, examples: string[]}>} Findings by reason
 *
 * @typedef {object} Report
 * @property {"scanning" | "loading" | "finished"} phase
 * @property {number} done
 * @property {number | null} total
 * @property {Record<string, number>} added
 * @property {number} knownMessages
 * @property {string | null} firstTime
 * @property {string | null} lastTime
 * @property {Findings} skipped
 * @property {Findings} warnings
 *
 * @typedef {object} Run
 * @property {string} id
 * @property {"running" | "stopping" | "done" | "stopped" | "interrupted" | "failed"} state
 * @property {ImportRequest} request without its secrets
 * @property {string} node empty if the command started it
 * @property {number} updatedAt
 * @property {Report} report
 * @property {string | null} error in English
 *
 * @typedef {{id: string, name: string, size: number, received: number}} Upload
 *
 * @typedef {object} ImportStatus
 * @property {Run | null} run
 * @property {number} maxUploadBytes
 * @property {number} pieceBytes
 * @property {Upload[]} uploads
 */

export const IMPORT_PATH = "/api/import";
const MIN_SAMPLE_MS = 10_000;
const MAX_SAMPLE_MS = 120_000;

/** @param {Run | null} run */
export function isActive(run) {
  return run?.state === "running" || run?.state === "stopping";
}

/** @param {Run} run */
export function addsAnything({ report }) {
  return Object.values(report.added).some(Boolean);
}

/** Estimates from the recent speed only, because a continued run first skips what it has imported. */
export class TimeEstimate {
  /** @type {Run[]} */
  #samples = [];

  /**
   * @param {Run} run
   * @returns {number | null} the remaining milliseconds, if known
   */
  update(run) {
    const { done, total } = run.report;
    if (!total) return null;
    this.#samples = [...this.#samples, run].filter(({ id, updatedAt }) => {
      return id === run.id && run.updatedAt - updatedAt <= MAX_SAMPLE_MS;
    });
    const [first] = this.#samples;
    const [elapsedMs, gained] = [run.updatedAt - first.updatedAt, done - first.report.done];
    return elapsedMs >= MIN_SAMPLE_MS && gained > 0 ? ((total - done) * elapsedMs) / gained : null;
  }
}
