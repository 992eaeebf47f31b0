/**
 * Renders a message's attachment: a picture, a player, or a card with the file name and a download
 * button, plus a progress bar during the upload.
 *
 * @typedef {import("../client/protocol.js").Message} Message
 * @typedef {import("../client/protocol.js").FileMetadata} FileMetadata
 * @typedef {import("../client/unsent.js").Unsent} Unsent
 *
 * @typedef {object} Attachment
 * @property {FileMetadata} file
 * @property {(() => Promise<Blob>) | null} load null if the content is unavailable
 * @property {() => Promise<string>} [getUrl] for a stored voice message or video
 * @property {number | null} fraction upload progress from 0 to 1; null if not uploading
 *
 * @typedef {object} FileSource Provides the content of files.
 * @property {(conversation: string, id: string) => Promise<Blob>} stored a function that downloads
 *   the file of a stored message from a node
 * @property {(conversation: string, id: string) => Promise<string>} playbackUrl
 * @property {(clientId: string) => {file: File | null, fraction: number}} unsent a function that
 *   returns the local file of an unsent message, and its upload progress
 */

import { icon, make, setText } from "../ui/dom.js";
import { describeError } from "../net/failures.js";
import { isPicture, isPlayable, formatSize } from "../compose/file-kinds.js";
import { isExpired, makePicture, updatePicture } from "./media/picture.js";
import { Player } from "./media/player.js";
import { saveBlob } from "../compose/download.js";
import { t } from "../ui/i18n.js";

/** @type {WeakMap<HTMLElement, Player>} by attachment element */
const players = new WeakMap();

/**
 * @param {Message} message
 * @param {FileSource} source
 * @returns {Attachment | null}
 */
export function storedAttachment({ conversation, file }, source) {
  if (!file) return null;
  const getUrl = isPlayable(file.type) ? () => source.playbackUrl(conversation, file.id) : undefined;
  return { file, load: () => source.stored(conversation, file.id), getUrl, fraction: null };
}

/**
 * @param {Unsent} unsent
 * @param {FileSource} source
 * @returns {Attachment | null}
 */
export function unsentAttachment({ clientId, file, state }, source) {
  if (file === null) return null;
  const { file: blob, fraction } = source.unsent(clientId);
  const load = blob && (() => Promise.resolve(blob));
  return { file, load, fraction: state === "uploading" ? fraction : null };
}

/**
 * Return a message's text, or "" for a file without a caption. For such a file, `msg` holds the
 * file name, which text-only clients display.
 * @param {{msg: string, file?: FileMetadata | null}} message
 */
export function getCaption({ msg, file }) {
  return file && msg === file.name ? "" : msg;
}

/** Create the icon and screen reader label that mark a list row as a file. */
export function makeFileMarker() {
  return make("span", "file-sign", icon("file"), make("span", "unseen"));
}

/**
 * @param {HTMLElement} marker
 * @param {boolean} isFile
 */
export function updateFileMarker(marker, isFile) {
  marker.hidden = !isFile;
  setText(/** @type {HTMLElement} */ (marker.lastElementChild), `${t("files.one")} `);
}

/** @param {Attachment} attachment */
export function makeAttachment(attachment) {
  const { file, load } = attachment;
  const content = load && isPicture(file.type) ? makePicture(file, load) : makeCard(attachment);
  const progress = make("progress");
  progress.max = 1;
  return make("div", "attachment", content, progress);
}

/**
 * @param {HTMLElement} element
 * @param {Attachment} attachment
 */
export function updateAttachment(element, attachment) {
  const [content, progress] = /** @type {HTMLElement[]} */ ([...element.children]);
  if (attachment.getUrl) showPlayer(element, attachment, attachment.getUrl);
  else if (content.classList.contains("picture")) updatePicture(content, attachment);
  else updateCard(content, attachment);
  showProgress(/** @type {HTMLProgressElement} */ (progress), attachment);
}

/**
 * Put a player around the card. That happens once the message is stored, because only the node can
 * distinguish sound from video.
 * @param {HTMLElement} element
 * @param {Attachment} attachment
 * @param {() => Promise<string>} getUrl
 */
function showPlayer(element, attachment, getUrl) {
  let player = players.get(element);
  if (player === undefined) {
    const card = makeCard(attachment);
    player = new Player(attachment.file, card, {
      getUrl,
      onExpired: () => showExpired(card),
    });
    players.set(element, player);
    element.firstElementChild?.replaceWith(player.element);
  }
  updateCard(player.card, attachment);
  player.render();
}

/**
 * @param {HTMLProgressElement} progress
 * @param {Attachment} attachment
 */
function showProgress(progress, { file, fraction }) {
  progress.hidden = fraction === null;
  progress.value = fraction ?? 0;
  progress.setAttribute("aria-label", t("files.progress", { name: file.name }));
}

/** @param {Attachment} attachment */
function makeCard({ file, load }) {
  const errorLabel = make("span", "problem");
  const name = make("bdi", "name", file.name);
  const labels = make("span", "names", name, make("span", "size"), errorLabel);
  const button = make("button", "quiet", icon("save"));
  button.type = "button";
  button.hidden = load === null;
  button.addEventListener("click", async () => {
    if (load === null || button.getAttribute("aria-busy") === "true") return;
    button.setAttribute("aria-busy", "true");
    setText(errorLabel, "");
    try {
      saveBlob(await load(), name.textContent);
    } catch (error) {
      if (isExpired(error)) showExpired(card);
      else setText(errorLabel, describeError(error));
    } finally {
      button.setAttribute("aria-busy", "false");
    }
  });
  const card = make("div", "file", icon("file"), labels, button);
  return card;
}

/** @param {HTMLElement} card */
function showExpired(card) {
  const [, labels, button] = /** @type {HTMLElement[]} */ ([...card.children]);
  card.dataset.expired = "true";
  setText(/** @type {HTMLElement} */ (labels.children[1]), t("files.expired"));
  if (button === document.activeElement) {
    card.tabIndex = -1;
    card.focus({ preventScroll: true }); // screen readers read the new text
  }
  button.hidden = true;
}

/**
 * @param {HTMLElement} card
 * @param {Attachment} attachment
 */
function updateCard(card, { file }) {
  const [, labels, button] = /** @type {HTMLElement[]} */ ([...card.children]);
  const size = card.dataset.expired ? t("files.expired") : formatSize(file.bytes);
  const [nameLabel, sizeLabel] = /** @type {HTMLElement[]} */ ([...labels.children]);
  setText(nameLabel, file.name); // the node may have renamed an upload
  setText(sizeLabel, size);
  button.setAttribute("aria-label", t("files.save_name", { name: file.name }));
}
