/**
 * The versions of a letter. The page chooses them, so that no change waits for a response.
 *
 * A version is "WRITER.N". A page becomes a new writer whenever it continues somebody else's
 * version, so each version descends from all lower ones of its writer.
 *
 * @typedef {{version: string, replaces: string[]}} Lineage
 */

const MAX_REPLACED = 20;

/**
 * Return whether a change descends from a version. The node applies the same rule.
 * @param {Lineage} change
 * @param {string} version
 */
export function covers(change, version) {
  if (version === change.version) return false;
  const { writer, count } = parse(version);
  const known = [change.version, ...change.replaces].map(parse);
  return known.some((one) => one.writer === writer && count <= one.count);
}

/** @param {Lineage} parent this page's newest version */
export function continueOwn({ version, replaces }) {
  const { writer, count } = parse(version);
  return { version: `${writer}.${count + 1}`, replaces };
}

/**
 * @param {Lineage} parent its version is "" for a new letter
 * @param {string} writer
 */
export function continueAs(parent, writer) {
  const replaces = [...parent.replaces, parent.version].filter(Boolean);
  if (replaces.length > MAX_REPLACED) replaces.splice(1, 1); // the first is the node's
  return { version: `${writer}.1`, replaces };
}

/**
 * Return the id for a change that cannot stay in its letter. All tabs choose the same one.
 * @param {Lineage} change
 */
export function getSpareId({ version }) {
  return version.replace(".", "-");
}

/** @param {string} version */
function parse(version) {
  const [writer, count] = version.split(".");
  return { writer, count: Number(count) };
}
