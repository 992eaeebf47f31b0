/**
 * File type detection, validation and size formatting.
 *
 * @typedef {import("../client/protocol.js").FileMetadata} FileMetadata
 */

import { MAX_FILE_BYTES, FILE_TYPES } from "./limits.js";
import { isScalable } from "./downscale.js";
import { describeErrorCode } from "../net/failures.js";
import { metaContent } from "../ui/dom.js";
import { currentLocale, t } from "../ui/i18n.js";

/** Types that a browser shows as pictures. */
const PICTURE_TYPES = new Set(["image/png", "image/jpeg", "image/gif", "image/webp", "image/avif"]);

const OTHER = "application/octet-stream";
/** At the desk, any file but a program can be sent, unless an admin has limited the types. */
const TAKES_OTHERS = FILE_TYPES.includes(OTHER);
const HEIC = "image/heic";
const OFFICE = "application/vnd.openxmlformats-officedocument";
const OPEN_DOCUMENT = "application/vnd.oasis.opendocument";
const TEXT_EXTENSIONS = "txt,log,md,json,jsonl,har,yaml,yml,toml,ini,conf,sql,diff,patch,xml";

/** If the browser reports one of these types, accept the file and let the node detect its type. */
const SNIFFED_TYPES = /^($|application\/octet-stream$|image\/(?!svg))/;

/** @type {Readonly<Record<string, string>>} fallback media types by file extension */
const MEDIA_TYPES = Object.freeze({
  png: "image/png",
  jpg: "image/jpeg",
  jpeg: "image/jpeg",
  jfif: "image/jpeg",
  gif: "image/gif",
  webp: "image/webp",
  avif: "image/avif",
  heic: HEIC,
  heif: HEIC,
  hif: HEIC,
  pdf: "application/pdf",
  ...Object.fromEntries(TEXT_EXTENSIONS.split(",").map((extension) => [extension, "text/plain"])),
  csv: "text/csv",
  vcf: "text/vcard",
  ics: "text/calendar",
  eml: "message/rfc822",
  zip: "application/zip",
  docx: `${OFFICE}.wordprocessingml.document`,
  xlsx: `${OFFICE}.spreadsheetml.sheet`,
  pptx: `${OFFICE}.presentationml.presentation`,
  odt: `${OPEN_DOCUMENT}.text`,
  ods: `${OPEN_DOCUMENT}.spreadsheet`,
  odp: `${OPEN_DOCUMENT}.presentation`,
  ogg: "audio/ogg",
  oga: "audio/ogg",
  opus: "audio/ogg",
  m4a: "audio/mp4",
  mp3: "audio/mpeg",
  wav: "audio/wav",
  amr: "audio/amr",
  weba: "audio/webm",
  mp4: "video/mp4",
  m4v: "video/mp4",
  mov: "video/quicktime",
  webm: "video/webm",
});

const KILO = 1000;

/** @param {string} type */
export function isPicture(type) {
  return PICTURE_TYPES.has(type);
}

/** @param {string} type */
export function isPlayable(type) {
  return /^(audio|video)\//.test(type) && type !== "audio/amr";
}

/**
 * Return the file picker's `accept` value. HEIC is omitted in Safari, which then converts such
 * pictures to the more widely supported JPEG.
 */
export function getAcceptValue() {
  if (TAKES_OTHERS) return "";
  const isSafari = "GestureEvent" in window;
  const types = FILE_TYPES.filter((type) => type !== HEIC || !isSafari);
  const extensions = Object.entries(MEDIA_TYPES).filter(([, type]) => types.includes(type));
  return [...types, ...extensions.map(([extension]) => `.${extension}`)].join(",");
}

/**
 * Return the media type. The type reported by the browser depends on installed software, so use the
 * file extension if that type is not allowed.
 * @param {File} file
 */
export function getMediaType(file) {
  const byName = MEDIA_TYPES[file.name.split(".").pop()?.toLowerCase() ?? ""];
  if (TAKES_OTHERS && !byName && !isPicture(file.type)) return OTHER;
  return file.type !== OTHER && FILE_TYPES.includes(file.type) ? file.type : (byName ?? file.type);
}

/**
 * Return the name under which a file is sent. Nodes add ".txt" to a text that a browser could run.
 * @param {File} file
 */
export function getSentName(file) {
  const { name } = file;
  const extension = /\.(\w+)$/.exec(name)?.[1].toLowerCase() ?? "";
  const keepsName = extension === "xml" ? TAKES_OTHERS : extension in MEDIA_TYPES;
  return keepsName || getMediaType(file) !== "text/plain" ? name : `${name}.txt`;
}

/**
 * Return the metadata of a file that is not uploaded yet.
 * @param {File} file
 * @returns {FileMetadata}
 */
export function getFileMetadata(file) {
  return { id: "", name: getSentName(file), type: getMediaType(file), bytes: file.size };
}

/**
 * @param {File} file
 * @returns {string | null} an error message, or null if the file is valid
 */
export function validateFile(file) {
  const { name, size } = file;
  const type = getMediaType(file);
  const advice = FILE_TYPES.includes("application/zip") ? ` ${t("files.try_zip")}` : "";
  const isAllowed = FILE_TYPES.includes(type) || SNIFFED_TYPES.test(type);
  if (!isAllowed) return t("files.bad_type", { name }) + advice;
  if (TAKES_OTHERS && new RegExp(metaContent("zmqchat-program-name"), "i").test(name)) {
    return `${name}: ${describeErrorCode("program", t("refused.file_type"))}.${advice}`;
  }
  if (size === 0) return t("files.empty", { name });
  if (size <= MAX_FILE_BYTES || isScalable(type)) return null;
  return t("files.too_large", { name, size: formatSize(size), most: formatSize(MAX_FILE_BYTES) });
}

/** @param {number} bytes */
export function formatSize(bytes) {
  const kilobytes = Math.max(bytes / KILO, 0.1);
  const [amount, unit] =
    kilobytes < KILO ? [kilobytes, "kilobyte"] : [kilobytes / KILO, "megabyte"];
  /** @type {Intl.NumberFormatOptions} */
  const options = { style: "unit", unit, maximumFractionDigits: 1 };
  return new Intl.NumberFormat(currentLocale(), options).format(amount);
}
