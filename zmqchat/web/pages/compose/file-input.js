/**
 * The ways in which files come to a page: chosen, pasted or dropped. All lead to the same place.
 */

import { acceptedFiles } from "./file-kinds.js";

/**
 * @param {object} parts
 * @param {HTMLElement} parts.zone where files may be pasted and dropped
 * @param {HTMLElement} parts.hint shown while files are held over it
 * @param {HTMLButtonElement} parts.button opens a dialog to choose files
 * @param {HTMLInputElement} parts.picker that dialog
 * @param {(files: File[]) => void} parts.onFiles
 * @returns {(onChosen: () => void) => void} opens the dialog; `onChosen` is called before the files
 *   that are chosen there arrive
 */
export function watchFiles({ zone, hint, button, picker, onFiles }) {
  picker.accept = acceptedFiles();
  let chosen = () => {};
  /** @param {() => void} [onChosen] */
  const choose = (onChosen = () => {}) => {
    chosen = onChosen;
    picker.click();
  };
  button.addEventListener("click", () => choose());
  picker.addEventListener("change", () => {
    if (picker.files?.length) chosen();
    onFiles([...(picker.files ?? [])]);
    picker.value = ""; // else the same file could not be chosen again
  });
  zone.addEventListener("paste", (event) => {
    const files = pasted(event.clipboardData);
    if (files.length === 0) return;
    event.preventDefault();
    onFiles(files);
  });
  watchDrops(zone, hint, onFiles);
  return choose;
}

/**
 * Programs put a picture beside a text that is copied, and then the text is meant; but a file that
 * is copied has its name beside it.
 * @param {DataTransfer | null} clipboard
 * @returns {File[]} none if the text is meant
 */
function pasted(clipboard) {
  const files = [...(clipboard?.files ?? [])];
  const text = clipboard?.getData("text/plain").trim() ?? "";
  const names = text.split(/\r?\n/).map((line) => line.split(/[\\/]/).pop());
  const isNames = files.length > 0 && files.every(({ name }) => names.includes(name));
  return text === "" || isNames ? files : [];
}

/**
 * A file that is dropped beside the place would replace the page, and what was typed in it.
 * @param {HTMLElement} zone
 * @param {HTMLElement} hint
 * @param {(files: File[]) => void} onFiles
 */
function watchDrops(zone, hint, onFiles) {
  addEventListener("dragover", (event) => {
    if (!hasFiles(event)) return;
    event.preventDefault();
    const inside = isInside(zone, event);
    hint.hidden = !inside;
    if (event.dataTransfer) event.dataTransfer.dropEffect = inside ? "copy" : "none";
  });
  addEventListener("dragleave", ({ relatedTarget }) => {
    if (relatedTarget === null) hint.hidden = true; // it left the window
  });
  addEventListener("drop", (event) => {
    hint.hidden = true;
    if (!hasFiles(event)) return;
    event.preventDefault();
    if (isInside(zone, event)) onFiles([...(event.dataTransfer?.files ?? [])]);
  });
}

/** @param {DragEvent} event */
function hasFiles({ dataTransfer }) {
  return dataTransfer?.types.includes("Files") ?? false;
}

/**
 * @param {HTMLElement} zone
 * @param {DragEvent} event
 */
function isInside(zone, { target }) {
  return target instanceof Node && zone.contains(target);
}
