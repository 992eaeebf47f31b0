/**
 * Downscales pictures that exceed the upload limit, as many phone photos do.
 */

import { MAX_FILE_BYTES, FILE_TYPES } from "./limits.js";
import { Refused } from "../client/rest.js";
import { make } from "../ui/dom.js";

const JPEG = "image/jpeg";
/** Types that can be redrawn on a canvas. A GIF would lose its animation. */
const SCALABLE_TYPES = [JPEG, "image/png", "image/webp", "image/avif"];
const MAX_PIXELS = 12_000_000; // iOS limits a canvas to 16 million pixels
const QUALITY = 0.85;
const SCALE_STEP = 0.7; // scale factor per attempt

/** @param {string} type */
export function isScalable(type) {
  return SCALABLE_TYPES.includes(type) && FILE_TYPES.includes(JPEG);
}

/**
 * @template {{file: File, type: string}} T
 * @param {T} upload
 * @returns {Promise<T>} unchanged if the file is small enough
 * @throws {Refused} if the file is too large and cannot be decoded
 */
export async function downscaleToFit(upload) {
  const { file, type } = upload;
  if (file.size <= MAX_FILE_BYTES || !isScalable(type)) return upload;
  const picture = make("img");
  picture.src = URL.createObjectURL(file);
  try {
    await picture.decode();
    const name = file.name.replace(/(\.\w+)?$/, ".jpg");
    const smaller = new File([await downscale(picture)], name, { type: JPEG });
    return { ...upload, file: smaller, type: JPEG };
  } catch (error) {
    if (!(error instanceof DOMException)) throw error;
    throw new Refused(`${file.name} cannot be drawn: ${error}`, "file_too_large");
  } finally {
    URL.revokeObjectURL(picture.src);
  }
}

/**
 * @param {HTMLImageElement} picture
 * @returns {Promise<Blob>}
 */
async function downscale(picture) {
  const { naturalWidth: width, naturalHeight: height } = picture; // EXIF rotation is applied
  const canvas = make("canvas");
  let scale = Math.min(1, Math.sqrt(MAX_PIXELS / (width * height)));
  for (;;) {
    canvas.width = Math.max(1, Math.round(width * scale));
    canvas.height = Math.max(1, Math.round(height * scale));
    const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
    context.fillStyle = "#fff"; // JPEG does not support transparency
    context.fillRect(0, 0, canvas.width, canvas.height);
    context.drawImage(picture, 0, 0, canvas.width, canvas.height);
    /** @type {Blob | null} */
    const blob = await new Promise((resolve) => canvas.toBlob(resolve, JPEG, QUALITY));
    if (blob === null) throw new DOMException("", "EncodingError");
    if (blob.size <= MAX_FILE_BYTES || canvas.width * canvas.height === 1) return blob;
    scale *= SCALE_STEP;
  }
}
