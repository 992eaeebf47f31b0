/**
 * Shows a picture in a modal dialog, as large as the window allows.
 *
 * @typedef {{name: string, load: () => Promise<Blob>}} GalleryItem
 */

import { describeError } from "../../net/failures.js";
import { icon, make } from "../../ui/dom.js";
import { saveBlob } from "../../compose/download.js";
import { t } from "../../ui/i18n.js";
import { openDialog } from "../../ui/dialog.js";

/**
 * @param {Blob} blob
 * @param {string} name
 * @param {HTMLElement} opener receives the focus when the dialog closes
 * @param {GalleryItem[]} [gallery] the pictures to step through, starting with this one
 */
export function openLightbox(blob, name, opener, gallery = []) {
  const image = make("img");
  const saveButton = makeButton(t("files.save"), "light", () => saveBlob(blob, name));
  const closeButton = makeButton(t("files.close"), "", () => dialog.close());
  const title = Object.assign(make("bdi", "name"), { ariaLive: "polite" });
  const toolbar = make("div", "answers", title, saveButton, closeButton);
  const dialog = make("dialog", "large", image, toolbar);
  const show = (nextBlob = blob, nextName = name) => {
    [blob, name] = [nextBlob, nextName];
    URL.revokeObjectURL(image.src);
    image.src = URL.createObjectURL(blob);
    image.alt = title.textContent = name;
    dialog.setAttribute("aria-label", t("files.picture", { name }));
  };
  show();
  if (gallery.length > 1) addSteps(dialog, title, gallery, show);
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
 * Add buttons and arrow keys for the previous and the next picture.
 * @param {HTMLDialogElement} dialog
 * @param {HTMLElement} title
 * @param {GalleryItem[]} gallery
 * @param {(blob: Blob, name: string) => void} show
 */
function addSteps(dialog, title, gallery, show) {
  let index = 0;
  const at = (step = 0) => /** @type {GalleryItem} */ (gallery.at((index + step) % gallery.length));
  const steps = [-1, 1].map((step) => ({ step, button: makeButton("", "light", () => move(step)) }));
  const label = () => {
    for (const { step, button } of steps) button.setAttribute("aria-label", t("files.picture", { name: at(step).name }));
  };
  const move = async (/** @type {number} */ step) => {
    index += step;
    label();
    const item = at();
    const result = await item.load().catch(describeError);
    if (item !== at() || !dialog.open) return;
    if (result instanceof Blob) show(result, item.name);
    else title.textContent = `${item.name}: ${result}`;
  };
  label();
  for (const { button } of steps) button.append(icon("back"));
  title.after(make("span", "gallery-steps", ...steps.map(({ button }) => button)));
  dialog.addEventListener("keydown", ({ key }) => {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[key];
    if (step) move(document.dir === "rtl" ? -step : step);
  });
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
