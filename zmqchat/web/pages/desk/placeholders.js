/**
 * Fills in the placeholders in saved replies: `{name}` (the customer) and `{agent}`. Matching
 * ignores case and spaces, and accepts the full-width braces of Chinese keyboards.
 *
 * If the customer has no name, the placeholder is removed: "Hi {name}, …" becomes "Hi, …".
 */

const PLACEHOLDER = /[{｛]+\s*(name|agent)\s*[}｝]+/giu;
const GENERATED_NAME = /^\p{L}+ ?\d{4,6}$/u; // a generated name such as "Visitor 469315"

/**
 * Matches `{name}` at the start of a line, with any salutation before it and punctuation after it.
 */
const LEADING_NAME =
  /^([ \t]*)(?:dear|尊敬的|亲爱的)?[ \t]*[{｛]+\s*name\s*[}｝]+[ \t]*[,，、:：!！]?\s*(.?)/gimu;
const INLINE_NAME = /[,，]?[ \t]*[{｛]+\s*name\s*[}｝]+/giu;

/**
 * @param {string} text
 * @param {{name: string, agent: string}} names `name` is "" if unknown
 */
export function fillPlaceholders(text, { name, agent }) {
  const isKnown = name !== "" && !GENERATED_NAME.test(name);
  const template = isKnown ? text : removeName(text);
  return template.replace(PLACEHOLDER, (_match, /** @type {string} */ key) =>
    key.toLowerCase() === "name" ? name : agent,
  );
}

/** @param {string} text */
function removeName(text) {
  return text
    .replace(LEADING_NAME, (_match, indent, next) => indent + next.toUpperCase())
    .replace(INLINE_NAME, "");
}
