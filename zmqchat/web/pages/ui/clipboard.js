/** Copies text without `navigator.clipboard`, which requires HTTPS. */

/**
 * @param {HTMLElement} source is selected, because Safari copies nothing without a selection
 * @param {string} [text] by default the source's plain text, even if it is hidden
 * @returns {boolean} whether the browser allowed it
 */
export function copyText(source, text = source.textContent ?? "") {
  /** @param {ClipboardEvent} event */
  const setClipboard = (event) => {
    event.clipboardData?.setData("text/plain", text);
    event.preventDefault();
  };
  getSelection()?.selectAllChildren(source);
  document.addEventListener("copy", setClipboard);
  const isCopied = document.execCommand("copy");
  document.removeEventListener("copy", setClipboard);
  return isCopied;
}
