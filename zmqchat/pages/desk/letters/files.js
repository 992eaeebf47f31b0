/**
 * Uploads a letter's files as soon as they are chosen, and adds them to its record in that order.
 *
 * @typedef {{key: string, file: File, request: AbortController, error?: unknown}} Upload
 * @typedef {import("./sessions.js").Session} Session
 */

import { api, desk } from "../../chat/session.js";
import { newClientId } from "../../client/client-id.js";
import { rethrowUnexpected } from "../../client/rest.js";
import { downscaleToFit } from "../../compose/downscale.js";
import { getMediaType, validateFile } from "../../compose/file-kinds.js";
import { byId, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { account } from "../components.js";
import { getDefaults } from "./defaults.js";
import { focusLetter, isEditable, updateEditor } from "./open-letter.js";
import { getSession } from "./sessions.js";
import { letterStore } from "./state/desk-store.js";

const FEWEST_MAX_FILES = 18; // what any node takes, until this one has named its limit

/**
 * @param {string} id
 * @param {File[]} files
 */
export function addFiles(id, files) {
  const letter = letterStore.get(id);
  if (!letter || !isEditable(letter)) return;
  const session = getSession(id);
  const errors = files.map(validateFile);
  const valid = files.filter((_file, index) => errors[index] === null);
  const most = getDefaults(letter.content)?.maxFiles ?? FEWEST_MAX_FILES;
  const room = Math.max(0, most - letter.content.files.length - session.uploads.length);
  if (valid.length > room) errors.push(t("files.too_many", { most }));
  for (const file of valid.slice(0, room)) {
    const upload = { key: newClientId(), file, request: new AbortController() };
    session.uploads.push(upload);
    enqueue(session, upload);
  }
  session.isTouched = true;
  updateEditor();
  setText(byId("file-problem", HTMLElement), errors.filter(Boolean).join(" "));
  focusLetter();
}

/**
 * @param {Session} session
 * @param {Upload} upload
 */
export function removeUpload(session, upload) {
  session.uploads = session.uploads.filter((one) => one !== upload);
  upload.request.abort();
}

/** @param {Session} session repeat its failed uploads, wait for all, and return an error if one remains */
export async function finishUploads(session) {
  for (const upload of session.uploads) if (upload.error) enqueue(session, upload);
  await session.uploaded;
  return session.uploads[0]?.error;
}

/**
 * @param {Session} session
 * @param {Upload} upload
 */
function enqueue(session, upload) {
  upload.error = undefined;
  session.uploaded = session.uploaded.then(() => run(session, upload));
}

/**
 * @param {Session} session
 * @param {Upload} upload
 */
async function run(session, upload) {
  const { file } = upload;
  const { signal } = upload.request;
  const getContent = () => (signal.aborted ? undefined : letterStore.get(session.id)?.content);
  if (!getContent()) return;
  const uploader = account?.user ?? desk;
  const conversation = getContent()?.conversation ?? uploader;
  try {
    const payload = await downscaleToFit({
      conversation,
      uploader,
      file,
      type: getMediaType(file),
    });
    const stored = await api.upload(payload, { onProgress: () => {}, signal });
    const content = getContent();
    removeUpload(session, upload);
    if (content) letterStore.change(session.id, { files: [...content.files, stored] });
  } catch (error) {
    if (signal.aborted) return;
    rethrowUnexpected(error);
    upload.error = error;
  }
  updateEditor();
}
