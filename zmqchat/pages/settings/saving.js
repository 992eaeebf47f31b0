/**
 * Saves a card's values, and distinguishes a real conflict from this tab's own earlier save, whose
 * response was lost.
 *
 * @typedef {Record<string, any>} Values
 * @typedef {(body: {changes: Values, expected?: Values}) => Promise<any>} Post returns the card
 *
 * @typedef {object} Unconfirmed The values that were sent without a response, by setting.
 * @property {(path: string) => unknown[]} get
 * @property {(path: string, values: unknown[]) => void} set
 */

import { Refused } from "../client/rest.js";

const MAX_UNCONFIRMED = 20; // per setting; an older one is reported as a conflict

/**
 * @param {Post} post
 * @param {Unconfirmed} unconfirmed must survive a reload
 * @param {Values} changes
 * @param {Values} [expected]
 */
export async function saveValues(post, unconfirmed, changes, expected) {
  const earlier = new Map(Object.keys(changes).map((path) => [path, unconfirmed.get(path)]));
  for (const [path, values] of earlier) {
    const others = values.filter((value) => !isEqual(value, changes[path]));
    unconfirmed.set(path, [changes[path], ...others].slice(0, MAX_UNCONFIRMED));
  }
  try {
    const card = await post({ changes, expected }).catch(async (error) => {
      if (!isConflict(error) || error.data.card.version === 0) throw error;
      const own = await findStored(post, earlier);
      if (Object.keys(own).length === 0) throw error;
      return post({ changes, expected: { ...expected, ...own } });
    });
    for (const path of earlier.keys()) unconfirmed.set(path, []);
    return card;
  } catch (error) {
    if (error instanceof Refused)
      for (const [path, values] of earlier) unconfirmed.set(path, values);
    throw error;
  }
}

/**
 * Return those of the values that are stored. Only the node can compare them, since it normalises
 * input. A save that expects its own value changes nothing, and passes only if that value is stored.
 * @param {Post} post
 * @param {Map<string, unknown[]>} candidates
 */
async function findStored(post, candidates) {
  /** @type {Values} */
  const stored = {};
  for (const [path, values] of candidates) {
    for (const value of values) {
      const changes = { [path]: value };
      try {
        stored[path] = (await post({ changes, expected: changes })).values[path];
        break;
      } catch (error) {
        if (!(error instanceof Refused)) throw error;
      }
    }
  }
  return stored;
}

/** @param {unknown} error */
function isConflict(error) {
  return error instanceof Refused && error.code === "setting_conflict";
}

/**
 * @param {unknown} left
 * @param {unknown} right
 */
export function isEqual(left, right) {
  return JSON.stringify(left) === JSON.stringify(right);
}
