/**
 * Uploads files to one node and downloads them.
 *
 * Throws the error classes of rest.js. Uploads use XMLHttpRequest because fetch reports no
 * progress.
 *
 * @typedef {import("./rest.js").Proof} Proof
 * @typedef {import("./protocol.js").SentFile} SentFile
 *
 * @typedef {object} Parcel
 * @property {string} conversation
 * @property {string} uploader the sender's account, needed in open mode
 * @property {File} file
 * @property {string} type
 */

import { wellFormed } from "./protocol.js";
import { Unreachable, answerOf } from "./rest.js";

const FIRST_ANSWER_MS = 10_000;
const WHOLE_ANSWER_MS = 120_000;
const STALLED_MS = 30_000; // abort an upload that makes no progress for this long

/**
 * @param {string} node origin
 * @param {Proof} proof
 * @param {Parcel} parcel
 * @param {{onProgress: (part: number) => void, signal: AbortSignal}} watch progress is from 0 to 1
 * @returns {Promise<SentFile>} as stored by the node
 */
export function upload(node, proof, parcel, { onProgress, signal }) {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    const gone = () => reject(new Unreachable(`${node}: the upload did not arrive`));
    const stall = watchdog(STALLED_MS, () => request.abort());
    request.upload.addEventListener("progress", ({ loaded, total }) => {
      stall.heard();
      onProgress(total > 0 ? loaded / total : 0);
    });
    request.addEventListener("load", () => {
      try {
        resolve(answered(node, request).data);
      } catch (error) {
        reject(error);
      }
    });
    for (const type of ["error", "abort", "timeout"]) request.addEventListener(type, gone);
    request.addEventListener("loadend", () => stall.stop());
    signal.addEventListener("abort", () => request.abort());
    request.open("POST", addressOf(node, parcel));
    const name = encodeURIComponent(wellFormed(parcel.file.name));
    const headers = { ...proof.headers, "Content-Type": parcel.type, "X-File-Name": name };
    for (const [header, value] of Object.entries(headers)) request.setRequestHeader(header, value);
    request.send(parcel.file);
  });
}

/**
 * @param {string} node origin
 * @param {Proof} proof
 * @param {string} conversation
 * @param {string} id
 * @returns {Promise<Blob>}
 */
export async function download(node, proof, conversation, id) {
  const url = new URL(`${pathOf(conversation)}/${encodeURIComponent(id)}`, node);
  const { credentials, headers } = proof;
  const deadline = new AbortController();
  const wait = watchdog(FIRST_ANSWER_MS, () => deadline.abort());
  try {
    const response = await fetch(url, { credentials, headers, signal: deadline.signal });
    wait.heard(WHOLE_ANSWER_MS);
    if (response.ok) return await response.blob();
    return answerOf(node, response.status, await response.json(), response.headers).data;
  } catch (error) {
    if (error instanceof TypeError || error instanceof DOMException || error instanceof SyntaxError) {
      throw new Unreachable(`${node}: ${error}`);
    }
    throw error;
  } finally {
    wait.stop();
  }
}

/**
 * @param {string} node
 * @param {Parcel} parcel
 */
function addressOf(node, { conversation, uploader }) {
  const url = new URL(pathOf(conversation), node);
  url.searchParams.set("user", uploader);
  return url;
}

/** @param {string} conversation */
function pathOf(conversation) {
  return `/api/files/${encodeURIComponent(conversation)}`;
}

/**
 * @param {string} node
 * @param {XMLHttpRequest} request
 */
function answered(node, request) {
  try {
    return answerOf(node, request.status, JSON.parse(request.responseText), headersOf(request));
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new Unreachable(`${node}: the answer is not from a node`);
  }
}

/**
 * Return the exposed headers. Requesting an unexposed one by name would log a console error.
 * @param {XMLHttpRequest} request
 */
function headersOf(request) {
  const lines = request.getAllResponseHeaders().split("\r\n").filter(Boolean);
  return new Headers(lines.map((line) => /** @type {[string, string]} */ (line.split(/: ?(.*)/, 2))));
}

/**
 * Run an action after a period of inactivity.
 * @param {number} delayMs
 * @param {() => void} action
 */
function watchdog(delayMs, action) {
  let timer = setTimeout(action, delayMs);
  return {
    stop: () => clearTimeout(timer),
    heard: (nextMs = delayMs) => {
      clearTimeout(timer);
      timer = setTimeout(action, nextMs);
    },
  };
}
