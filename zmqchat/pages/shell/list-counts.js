/**
 * The lengths of lists, from LISTS events. The node counts groups of conversations that no filter
 * can tell apart, so the page adds them up for any filter. See chat/lists/counts.py.
 *
 * @typedef {import("../client/protocol.js").CountChange} CountChange
 * @typedef {import("../client/protocol.js").CountGroup} CountGroup
 */

export class ListCounts {
  /** @type {Map<string, Map<string, {traits: string[], count: number}>>} */
  #lists = new Map();

  /** @param {CountChange} change */
  apply({ list, complete, groups }) {
    if (groups === null) return this.forget(list);
    if (complete) this.#lists.set(list, new Map());
    const known = this.#lists.get(list);
    for (const group of groups) {
      const traits = listTraits(group);
      const count = group[5];
      if (count > 0) known?.set(JSON.stringify(traits), { traits, count });
      else known?.delete(JSON.stringify(traits));
    }
  }

  /** @param {string} list */
  forget(list) {
    this.#lists.delete(list);
  }

  /**
   * @param {{list: string, filters: string[]}} query with filters as in the API, and "label:ID"
   * @returns {number | undefined} undefined while it is unknown
   */
  get({ list, filters }) {
    const groups = this.#lists.get(list);
    if (!groups) return undefined;
    const required = filters.filter((filter) => !filter.startsWith("-"));
    const all = new Set(filters);
    return [...groups.values()]
      .filter(({ traits }) => required.every((filter) => traits.includes(filter)))
      .filter(({ traits }) => !traits.some((trait) => all.has(`-${trait}`)))
      .reduce((sum, { count }) => sum + count, 0);
  }
}

/** @param {CountGroup} group return the filters that it matches */
function listTraits([team, assignee, channel, labels, isUrgent]) {
  return [
    `team:${team ?? ""}`,
    `assignee:${assignee ?? ""}`,
    `channel:${channel}`,
    "status:open",
    ...(isUrgent ? ["status:urgent"] : []),
    ...labels.map((id) => `label:${id}`),
  ];
}
