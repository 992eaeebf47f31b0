/** The last line of a card: its photos, its other files as chips, and its folded text and pictures. */

import { makeAttachment, updateAttachment } from "../../chat/attachment.js";
import { MARK } from "../../chat/formatting/parse.js";
import { renderFormatted } from "../../chat/formatting/render.js";
import { openLightbox } from "../../chat/media/lightbox.js";
import { isExpired, makePicture, updatePicture } from "../../chat/media/picture.js";
import { api } from "../../chat/session.js";
import { saveBlob } from "../../compose/download.js";
import { formatSize, isPicture } from "../../compose/file-kinds.js";
import { describeError, describeErrorCode } from "../../net/failures.js";
import { showLoadState } from "../../net/load-state.js";
import { Resource } from "../../net/resource.js";
import { icon, make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { joinParts } from "../conversation/channels.js";
import { drawBlocks, joinBlocks } from "./quotes.js";

/**
 * @param {import("./cards.js").MailCard} card
 * @param {number[]} placed the seqs of the pictures that stand within the text
 */
export function makeExtras(card, placed) {
  const { parts, mail, path } = card;
  const row = make("div", "mail-tools");
  const pictures = [];
  const photos = listPhotos(card);
  for (const { seq, attachment, withdrawn } of parts) {
    if (withdrawn) return row;
    if (photos.some((photo) => photo.seq === seq)) continue;
    const refused = mail?.refusedFiles.find((file) => file.seq === seq);
    const chip = refused ? makeRefusedChip(refused) : attachment && makeChip(attachment);
    if (chip && mail?.foldedSeqs.includes(seq)) pictures.push(chip);
    else if (chip) row.append(chip);
  }
  const unplaced = photos.filter(({ seq }) => !placed.includes(seq));
  const thumbnails = unplaced.flatMap(({ seq }) => makePhoto(photos, seq) ?? []);
  if (thumbnails.length > 0) row.prepend(make("div", "mail-tools", ...thumbnails));
  if (mail?.quote) row.append(...makeOpenQuote(mail.quote));
  else if (mail?.hasFolded) row.append(...makeFoldedText(t("email.quoted"), path, "folded"));
  if (pictures.length > 0) {
    const label = t("email.pictures", { count: pictures.length });
    row.append(...makeFold(label, make("div", "mail-tools", ...pictures)));
  }
  return row;
}

/**
 * Return the pictures that are not folded, in the order of the mail.
 * @param {import("./cards.js").MailCard} card
 */
export function listPhotos({ parts, mail }) {
  const photos = parts.flatMap(({ seq, attachment }) => {
    if (!attachment?.load || !isPicture(attachment.file.type) || mail?.foldedSeqs.includes(seq))
      return [];
    return { ...attachment, seq, name: attachment.file.name, load: attachment.load };
  });
  const order = [...(mail?.pictureSeqs ?? []), ...photos.map(({ seq }) => seq)];
  return photos.sort((left, right) => order.indexOf(left.seq) - order.indexOf(right.seq));
}

/**
 * @param {ReturnType<typeof listPhotos>} photos
 * @param {number} seq
 */
export function makePhoto(photos, seq) {
  const index = photos.findIndex((one) => one.seq === seq);
  if (index < 0) return null;
  const photo = photos[index];
  const gallery = [...photos.slice(index), ...photos.slice(0, index)];
  const button = makePicture(photo.file, photo.load, gallery);
  updatePicture(button, photo);
  return button;
}

/** @param {string} text */
function makeOpenQuote(text) {
  const quote = Object.assign(make("div", "mail-text", joinBlocks(drawBlocks(text))), {
    tabIndex: 0,
  });
  const [button] = makeFold(t("email.quoted"), quote);
  button.setAttribute("aria-expanded", "true");
  quote.hidden = false;
  return [button, quote];
}

/** @param {string} text */
function renderText(text) {
  return text.includes(MARK) ? renderFormatted(text, false) : text;
}

/** @param {import("../../chat/attachment.js").Attachment} attachment */
function makeChip(attachment) {
  const { file, load, getUrl } = attachment;
  if (getUrl) {
    const player = makeAttachment(attachment);
    updateAttachment(player, attachment);
    return player;
  }
  const size = make("span", "size", formatSize(file.bytes));
  const sign = icon(isPicture(file.type) ? "picture" : "file");
  const chip = make("button", "file-chip", sign, make("bdi", "name", file.name), size);
  chip.onclick = async () => {
    if (load === null || chip.getAttribute("aria-busy") === "true") return;
    chip.setAttribute("aria-busy", "true");
    try {
      (isPicture(file.type) ? openLightbox : saveBlob)(await load(), file.name, chip);
      setText(size, formatSize(file.bytes));
    } catch (error) {
      setText(size, isExpired(error) ? t("files.expired") : describeError(error));
    } finally {
      chip.setAttribute("aria-busy", "false");
    }
  };
  return chip;
}

/** @param {import("./envelopes.js").RefusedFile} file */
function makeRefusedChip({ name, bytes, reason, program }) {
  const cause = program ? t("refused.program") : describeErrorCode(reason, reason);
  const refusal = t("email.refused_file", { reason: cause });
  const size = make("span", "size", joinParts(formatSize(bytes), refusal));
  return make("span", "file-chip refused-file", icon("file"), make("bdi", "name", name), size);
}

/**
 * @param {string} label
 * @param {string} path requested when the text is unfolded
 * @param {string} field of the response
 */
export function makeFoldedText(label, path, field) {
  const quote = Object.assign(make("div", "mail-text"), { tabIndex: 0 });
  return makeFold(label, quote, () => loadText(quote, path, field));
}

/**
 * @param {HTMLElement} target
 * @param {string} path
 * @param {string} field of the response
 */
export async function loadText(target, path, field) {
  const mail = new Resource(() => api.request({ path }), draw);
  draw();
  await mail.open("");
  mail.close(); // a mail never changes

  function draw() {
    if (!target.isConnected || target.hidden) return mail.close();
    showLoadState(target, mail, t("route.email"));
    const text = mail.data?.data[field] ?? "";
    target.replaceChildren(
      text && field === "folded" ? joinBlocks(drawBlocks(text)) : renderText(text),
    );
  }
}

/**
 * @param {string} label
 * @param {HTMLElement} content
 * @param {() => Promise<void>} [load]
 */
function makeFold(label, content, load) {
  const button = make("button", "quiet", label, icon("expand"));
  content.hidden = true;
  button.setAttribute("aria-expanded", "false");
  button.onclick = async () => {
    button.setAttribute("aria-expanded", String(content.hidden));
    content.hidden = !content.hidden;
    if (!content.hidden) await load?.();
    content.scrollIntoView({ block: "nearest" });
    onResized(content);
  };
  return [button, content];
}

/** @param {HTMLElement} element in the thread, which may have left its end */
export function onResized(element) {
  element.closest("#log")?.dispatchEvent(new Event("scroll"));
}
