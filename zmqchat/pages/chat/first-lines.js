/** Finds the first lines of a row's text on the screen. */

const LINE_COUNT = 4; // the very first is often only a greeting
const WRITTEN_LINE = /\S.*/g;

/**
 * @param {Element} row
 * @param {Element} frame the scrolling element
 * @returns {("above" | "inside" | "below")[]} "inside" only for a whole line; empty if it is hidden
 */
export function locateFirstLines(row, frame) {
  if (frame.clientHeight === 0) return [];
  const lines = measureLines([...row.querySelectorAll(".text")], LINE_COUNT);
  // A folded e-mail, a file or a status line has no visible text element.
  if (lines.length === 0) lines.push(...measureLines([row], 1));
  const { top, bottom } = frame.getBoundingClientRect();
  return lines.map((line) => {
    // Positions can be fractional.
    if (line.bottom > bottom + 1) return "below";
    return line.top < top - 1 ? "above" : "inside";
  });
}

/**
 * @param {Element[]} elements
 * @param {number} count
 */
function measureLines(elements, count) {
  /** @type {DOMRect[]} */
  const lines = [];
  for (const element of elements) {
    for (const box of measureText(element)) {
      // A line with a link or a style has several boxes.
      const middle = box.top + box.height / 2;
      if (box.width > 0 && middle > (lines.at(-1)?.bottom ?? -Infinity)) lines.push(box);
      if (lines.length === count) return lines;
    }
  }
  return lines;
}

/** @param {Element} element its blank lines are skipped */
function* measureText(element) {
  const texts = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
  const range = document.createRange();
  while (texts.nextNode()) {
    const text = /** @type {Text} */ (texts.currentNode);
    if (text.parentElement?.closest(".text :is(.picture, .picture-note)")) continue;
    for (const match of text.data.matchAll(WRITTEN_LINE)) {
      range.setStart(text, match.index);
      range.setEnd(text, match.index + match[0].length);
      yield* range.getClientRects();
    }
  }
}
