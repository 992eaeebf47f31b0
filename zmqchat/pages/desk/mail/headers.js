/**
 * The subject and the addresses of an e-mail, as the desk shows them.
 *
 * @typedef {import("./envelopes.js").MailEnvelope} MailEnvelope
 */

import { lastAddress } from "../../ui/email-address.js";
import { formatList, t } from "../../ui/i18n.js";

const PREFIXES = /^(?:\p{L}{1,4} ?[:：]\s*)+/u; // "Re:", "Fwd:", "AW:", "回复："
const HEADER_LINE = /^[>*\s]*[\p{L}\p{M} -]{1,24}[:：]/u;
const MAX_SEARCHED_LINES = 200;

/** @param {string} subject */
export function bareSubject(subject) {
  return subject.replace(PREFIXES, "");
}

/**
 * @param {MailEnvelope} mail
 * @param {number} [maxListed] the most recipients to name in each list
 */
export function describeAddresses({ sender, to, cc }, maxListed = Infinity) {
  const list = (/** @type {string[]} */ all) =>
    formatList(all.slice(0, maxListed)) + (all.length > maxListed ? ` +${all.length - maxListed}` : "");
  return {
    from: sender ? t("email.from", { address: sender.address }) : "",
    to: to.length > 0 ? t("email.also_to", { address: list(to) }) : "",
    cc: cc.length > 0 ? t("email.cc", { address: list(cc) }) : "",
  };
}

/**
 * Whether two mails are between the same people.
 * @param {MailEnvelope} left
 * @param {MailEnvelope} right
 */
export function haveSamePeople(left, right) {
  const people = (/** @type {MailEnvelope} */ { to, cc }) => [...to, ...cc].sort().join();
  return left.sender?.address === right.sender?.address && people(left) === people(right);
}

/**
 * Remove the subject from the start of a mail's first message.
 * @param {string} text
 * @param {string} subject
 */
export function withoutSubject(text, subject) {
  return subject && `${text}\n\n`.startsWith(`${subject}\n\n`) ? text.slice(subject.length + 2) : text;
}

/**
 * Guess who wrote a forwarded mail: the first other address in a block of header lines.
 * @param {string} text
 * @param {MailEnvelope} mail
 * @returns {string} "" if there is none
 */
export function findOriginalSender(text, { sender, to, cc }) {
  const known = [sender?.address ?? "", ...to, ...cc].map((address) => address.toLowerCase());
  const lines = text.split(/\n+/, MAX_SEARCHED_LINES);
  const isHeader = (/** @type {number} */ index) => HEADER_LINE.test(lines[index] ?? "");
  const headers = lines.filter((_line, index) => isHeader(index) && (isHeader(index + 1) || isHeader(index - 1)));
  return headers.map(lastAddress).find((address) => address && !known.includes(address.toLowerCase())) ?? "";
}
