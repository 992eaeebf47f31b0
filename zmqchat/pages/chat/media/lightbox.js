/**
 * Shows a picture in a modal dialog, as large as the window allows.
 */

import { make } from "../../ui/dom.js";
import { saveBlob } from "../../compose/download.js";
import { t } from "../../ui/i18n.js";
import { openDialog } from "../../ui/dialog.js";

/**
 * @param {Blob} blob
 * @param {string} name
 * @param {HTMLElement} opener receives the focus when the dialog closes
 */
export function openLightbox(blob, name, opener) {
  const image = make("img");
  image.src = URL.createObjectURL(blob);
  image.alt = name;
  const saveButton = makeButton(t("files.save"), "light", () => saveBlob(blob, name));
  const closeButton = makeButton(t("files.close"), "", () => dialog.close());
  const title = make("bdi", "name", name);
  const toolbar = make("div", "answers", title, saveButton, closeButton);
  const dialog = make("dialog", "large", image, toolbar);
  dialog.setAttribute("aria-label", t("files.picture", { name }));
  dialog.addEventListener("click", ({ target }) => {
    if (target === dialog) dialog.close(); // clicked outside the picture
  });
  // The picture leaves the thread if its message is withdrawn or erased.
  const observer = new MutationObserver(() => opener.isConnected || dialog.close());
  observer.observe(opener.closest("#log") ?? opener, { childList: true, subtree: true });
  openDialog(dialog).then(() => {
    observer.disconnect();
    URL.revokeObjectURL(image.src);
    opener.focus({ preventScroll: true });
  });
  closeButton.focus();
}

/**
 * @param {string} label
 * @param {string} className
 * @param {() => void} onClick
 */
function makeButton(label, className, onClick) {
  const element = make("button", className, label);
  element.type = "button";
  element.addEventListener("click", onClick);
  return element;
}
