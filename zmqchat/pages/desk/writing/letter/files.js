/**
 * Uploads an e-mail's files as soon as they are chosen, and lists them in its draft. They then
 * survive a reload for as long as the node retains unsent uploads.
 *
 * @typedef {import("./drafts.js").StoredFile} StoredFile
 */

import { api, desk } from "../../../chat/session.js";
import { downscaleToFit } from "../../../compose/downscale.js";
import { getMediaType } from "../../../compose/file-kinds.js";
import { rethrowUnexpected } from "../../../client/rest.js";
import { account, chat } from "../../components.js";
import { changeDraft, getKind, readDraft } from "./drafts.js";

const REUSE_MS = 50 * 60_000; // uploads expire after an hour

/** @typedef {{result: Promise<StoredFile>, id: string, usableUntil: number}} Upload */

/** @type {Map<string, Map<File, Upload>>} the files that were chosen on this page, by draft */
const uploads = new Map();

/**
 * @param {string} key
 * @param {File[]} files all that are chosen now
 */
export function followFiles(key, files) {
  for (const file of uploads.get(key)?.keys() ?? []) if (!files.includes(file)) drop(key, file);
  for (const file of files) if (!uploads.get(key)?.has(file)) start(key, file);
}

/** @param {string} key list the files from before a reload or an Undo, which only the node has */
export function listRestored(key) {
  const local = [...(uploads.get(key)?.values() ?? [])].map(({ id }) => id);
  return readDraft(key).files.filter(({ id }) => !local.includes(id));
}

/** @param {string} key return the ids of the open draft's files, after repeating failed uploads */
export async function finishUploads(key) {
  const chosen = chat.composer.files.map((file) => {
    const upload = uploads.get(key)?.get(file);
    return (upload && upload.usableUntil > Date.now() ? upload : start(key, file)).result;
  });
  return [...listRestored(key), ...(await Promise.all(chosen))].map(({ id }) => id);
}

/**
 * @param {string} key
 * @param {File} file
 */
function drop(key, file) {
  const id = uploads.get(key)?.get(file)?.id;
  uploads.get(key)?.delete(file);
  if (id) changeDraft(key, { files: readDraft(key).files.filter((one) => one.id !== id) });
}

/**
 * @param {string} key
 * @param {File} file
 */
function start(key, file) {
  drop(key, file);
  const uploader = account?.user ?? desk;
  const conversation = getKind(key) === "new" ? uploader : (chat.name ?? "");
  const options = { onProgress: () => {}, signal: new AbortController().signal };
  const scaled = downscaleToFit({ conversation, uploader, file, type: getMediaType(file) });
  const result = scaled.then((payload) => api.upload(payload, options));
  const upload = { result, id: "", usableUntil: Date.now() + REUSE_MS };
  uploads.set(key, (uploads.get(key) ?? new Map()).set(file, upload));
  result.then(
    (stored) => {
      upload.id = stored.id;
      if (uploads.get(key)?.get(file) !== upload) return;
      changeDraft(key, { files: [...readDraft(key).files, stored] });
    },
    (error) => {
      rethrowUnexpected(error);
      upload.usableUntil = 0; // "Send" tries again, and reports the error
    },
  );
  return upload;
}
