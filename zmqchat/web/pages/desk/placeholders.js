/**
 * Fills in the placeholders of saved replies: `{name}`, the customer's name, and `{agent}`, the
 * agent's. Case and spaces don't matter, nor do the full-width braces of Chinese keyboards.
 *
 * A customer without a name is greeted without one: "Hi {name}, …" becomes "Hi, …".
 */

const PLACEHOLDER = /[{｛]+\s*(name|agent)\s*[}｝]+/giu;
const GENERATED = /^\p{L}+ ?\d{4,6}$/u; // a generated name such as "Visitor 469315"

/** At the start of a line, with the adjective before it, and the punctuation that follows. */
const LEADING_NAME =
  /^([ \t]*)(?:dear|尊敬的|亲爱的)?[ \t]*[{｛]+\s*name\s*[}｝]+[ \t]*[,，、:：!！]?\s*(.?)/gimu;
const INLINE_NAME = /[,，]?[ \t]*[{｛]+\s*name\s*[}｝]+/giu;

/**
 * @param {string} text
 * @param {{name: string, agent: string}} names `name` is "" where it is unknown
 */
export function fillPlaceholders(text, { name, agent }) {
  const isKnown = name !== "" && !GENERATED.test(name);
  const template = isKnown ? text : withoutName(text);
  return template.replace(PLACEHOLDER, (_match, /** @type {string} */ key) =>
    key.toLowerCase() === "name" ? name : agent,
  );
}

/** @param {string} text */
function withoutName(text) {
  return text
    .replace(LEADING_NAME, (_match, indent, next) => indent + next.toUpperCase())
    .replace(INLINE_NAME, "");
}
