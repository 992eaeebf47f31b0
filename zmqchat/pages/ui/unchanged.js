/**
 * Decides whether an element already shows the wanted content, perhaps in the browser's translation.
 * Writing it again would put it back into its original language.
 */

/** @type {WeakMap<Node, {text: string | null, children: Node[]}>} */
const texts = new WeakMap();
/** @type {WeakMap<Node, Node>} copies from before any translation */
const originals = new WeakMap();

/** @param {Node} element its content has just been written */
export function recordText(element) {
  texts.set(element, { text: element.textContent, children: [...element.childNodes] });
}

/**
 * Translators edit a text node, or replace it with a `<font>`. Any other new child is our own.
 * @param {Node} element
 * @param {string} text
 */
export function showsText(element, text) {
  if (element.textContent === text) return true;
  const last = texts.get(element);
  if (last?.text !== text || !element.firstChild) return false;
  return [...element.childNodes].every(
    (child) => child.nodeName === "FONT" || last.children.includes(child),
  );
}

/**
 * If this returns false, it records the wanted nodes, which the caller then inserts.
 * @param {ArrayLike<Node>} shown
 * @param {Node[]} wanted
 */
export function showsNodes(shown, wanted) {
  const isSame =
    shown.length === wanted.length && wanted.every((node, i) => showsNode(shown[i], node));
  if (!isSame) for (const node of wanted) originals.set(node, node.cloneNode(true));
  return isSame;
}

/**
 * @param {Node} shown
 * @param {Node} wanted
 */
function showsNode(shown, wanted) {
  const isTranslated = shown.textContent !== wanted.textContent;
  return wanted.isEqualNode(isTranslated ? (originals.get(shown) ?? null) : shown);
}
