/** Finds the first line of a row's text on the screen. */

/**
 * @param {Element} row
 * @param {Element} frame the scrolling element
 * @returns {"above" | "inside" | "below" | "hidden"} "inside" only if the whole line is
 */
export function locateFirstLine(row, frame) {
  // A folded e-mail, a file or a status line has no visible text element.
  const line = measure(row.querySelector(".text") ?? row) ?? measure(row);
  if (!line || frame.clientHeight === 0) return "hidden";
  const { top, bottom } = frame.getBoundingClientRect();
  // Positions can be fractional.
  if (line.bottom > bottom + 1) return "below";
  return line.top < top - 1 ? "above" : "inside";
}

/** @param {Element} element */
function measure(element) {
  const texts = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
  const range = document.createRange();
  while (texts.nextNode()) {
    range.selectNodeContents(texts.currentNode);
    const line = [...range.getClientRects()].find(({ width }) => width > 0);
    if (line) return line;
  }
  return null;
}
