/** What happened in this process. A record begins `at` a time, and has an `end` once it is over. */

import { now } from "../desks/now.mjs";

export { now };
export const KEY = { WELCOME: 0, MESSAGE: 3, ACK: 5, RESUME: 9, DESK: 16, LISTS: 29 };
export const records = [];

export function begin(kind, fields) {
  records.push({ kind, at: now(), ...fields });
  return records.at(-1);
}

export function finish(record) {
  if (record) record.end ??= now();
}

export function count(kind, fields) {
  finish(begin(kind, fields));
}
