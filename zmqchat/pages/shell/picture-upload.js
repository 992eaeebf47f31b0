/** Uploads a picture, rasterised and downscaled to fit the server's limit. */

import { currentAccount } from "../net/account.js";
import { checkResponse, readJson, Refused, Unreachable } from "../client/rest.js";
import { make } from "../ui/dom.js";

// The sizes are those of web/api/pictures.py and features/replies/rules.py.
const ICON = { path: "/api/pictures", maxBytes: 60 * 1024, maxSide: 256, enlarges: true };
export const REPLY_PICTURE = { path: "/api/replies/pictures", maxBytes: 200 * 1024, maxSide: 1400, enlarges: false };
const SCALE_STEP = 0.8; // scale factor per attempt
const TIMEOUT_MS = 20_000;

/**
 * @param {File} file in any format that the browser can draw
 * @returns {Promise<string>} the picture's path, valid on every node
 * @throws {Refused | Unreachable}
 */
export async function uploadPicture(file, kind = ICON) {
  return (await postFile(kind.path, await rasterise(file, kind))).url;
}

/**
 * @param {string} path
 * @param {Blob} body
 * @returns {Promise<any>} the response's data
 */
export async function postFile(path, body) {
  const { xsrf } = await currentAccount();
  const controller = new AbortController();
  const timer = setTimeout(() => controller.abort(), TIMEOUT_MS);
  const headers = { "X-XSRF-Token": xsrf };
  let response, result;
  try {
    const { signal } = controller;
    response = await fetch(path, { method: "POST", headers, body, signal });
    result = await readJson(response);
  } catch (error) {
    throw new Unreachable(`${location.origin}: ${error}`);
  } finally {
    clearTimeout(timer);
  }
  return checkResponse(location.origin, response.status, result, response.headers).data;
}

/**
 * @param {File} file
 * @param {typeof ICON} kind
 */
async function rasterise(file, kind) {
  const picture = make("img");
  picture.src = URL.createObjectURL(file);
  try {
    // PNG preserves transparency. Every mail client supports both PNG and JPEG.
    const type = (await isJpeg(file)) ? "image/jpeg" : "image/png";
    await picture.decode();
    const ownSide = kind.enlarges ? 0 : Math.max(picture.naturalWidth, picture.naturalHeight);
    for (let maxSide = Math.min(kind.maxSide, ownSide || Infinity); ; maxSide *= SCALE_STEP) {
      const blob = await draw(picture, maxSide, type);
      if (blob.size <= kind.maxBytes) return blob;
    }
  } catch (error) {
    if (!(error instanceof DOMException)) throw error;
    throw new Refused(`${file.name} cannot be drawn: ${error}`, "not_a_picture");
  } finally {
    URL.revokeObjectURL(picture.src);
  }
}

/** @param {File} file its `type` only reflects the extension of its name */
async function isJpeg(file) {
  const [first, second] = new Uint8Array(await file.slice(0, 2).arrayBuffer());
  return first === 0xff && second === 0xd8;
}

/**
 * @param {HTMLImageElement} picture
 * @param {number} maxSide the length of the longer side
 * @param {string} type
 * @returns {Promise<Blob>}
 */
async function draw(picture, maxSide, type) {
  const width = picture.naturalWidth || maxSide; // an SVG may have no size
  const height = picture.naturalHeight || maxSide;
  const scale = maxSide / Math.max(width, height);
  const canvas = make("canvas");
  canvas.width = Math.max(1, Math.round(width * scale));
  canvas.height = Math.max(1, Math.round(height * scale));
  const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
  context.imageSmoothingQuality = "high";
  context.drawImage(picture, 0, 0, canvas.width, canvas.height);
  /** @type {Blob | null} */
  const blob = await new Promise((resolve) => canvas.toBlob(resolve, type));
  if (blob === null) throw new DOMException("", "EncodingError");
  return blob;
}
