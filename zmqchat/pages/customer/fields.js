/** Keeps what one customer has written and read from the next user of the browser. */

/**
 * On *Back*, browsers refill each field that allows autofill, even if the customer has changed.
 * They do so before "pageshow", so the fields allow it only from then on.
 */
export function allowAutofill() {
  const allow = () => {
    for (const field of document.querySelectorAll("[data-autofill]")) {
      field.setAttribute("autocomplete", field.getAttribute("data-autofill") ?? "");
    }
  };
  if (document.readyState === "complete") setTimeout(allow);
  else addEventListener("pageshow", allow);
}

/** @param {Element} area loses its contents, but keeps the elements that late responses look up */
export function wipe(area) {
  for (const field of area.querySelectorAll("input, textarea")) Object.assign(field, { value: "" });
  const texts = document.createTreeWalker(area, NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) texts.currentNode.nodeValue = "";
}
