/**
 * Uploads the files of an import in pieces. A second attempt continues where the first one ended.
 *
 * @typedef {import("../../client/files.js").UploadOptions} UploadOptions
 * @typedef {import("./run.js").Upload} Upload
 */

import { postFile } from "../../client/files.js";
import { NO_AUTH, Unreachable } from "../../client/rest.js";
import { credentials, request, RETRY_MS } from "../../shell/forms/api.js";
import { IMPORT_PATH } from "./run.js";

const UPLOADS_PATH = `${IMPORT_PATH}/uploads`;
const MAX_ATTEMPTS = 10;

/** @type {WeakMap<File, string>} */
const uploadIds = new WeakMap();

/**
 * @param {File[]} files
 * @param {UploadOptions} options
 * @returns {Promise<string[]>} the IDs of the uploads
 */
export async function uploadFiles(files, { onProgress, signal }) {
  /** @type {import("./run.js").ImportStatus} */
  const { uploads, pieceBytes } = await request(IMPORT_PATH);
  const begun = files.map((file) => uploads.find(({ id }) => id === uploadIds.get(file)));
  // Files that were chosen earlier would count towards the size limit.
  if (uploads.length > 0 && !begun.some(Boolean)) await request(`${IMPORT_PATH}/clear`, {});
  const ids = [];
  for (const [index, file] of files.entries()) {
    /** @type {Upload} */
    const { id, received } = begun[index] ?? (await request(UPLOADS_PATH, { name: file.name, size: file.size }));
    uploadIds.set(file, id);
    for (let offset = received; offset < file.size; offset += pieceBytes) {
      const piece = new File([file.slice(offset, offset + pieceBytes)], "piece");
      const sent = totalSize(files.slice(0, index)) + offset;
      await sendPiece(`${UPLOADS_PATH}/${id}?offset=${offset}`, piece, {
        signal,
        onProgress: (fraction) => onProgress((sent + fraction * piece.size) / totalSize(files)),
      });
    }
    ids.push(id);
  }
  return ids;
}

/** @param {File[]} files */
export function totalSize(files) {
  return files.reduce((sum, { size }) => sum + size, 0);
}

/**
 * @param {string} path
 * @param {File} file
 * @param {UploadOptions} options
 */
async function sendPiece(path, file, options) {
  const [url, type] = [new URL(path, location.origin), "application/octet-stream"];
  for (let attempt = 1; !options.signal.aborted; attempt++) {
    try {
      return await postFile(url, credentials.authFor(url.origin) ?? NO_AUTH, { file, type }, options);
    } catch (error) {
      if (!(error instanceof Unreachable) || options.signal.aborted || attempt === MAX_ATTEMPTS) throw error;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
  throw new Unreachable("upload cancelled");
}
