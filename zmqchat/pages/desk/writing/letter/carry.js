/** Moves the open conversation's answer to another conversation. */

import { api } from "../../../chat/session.js";
import { nullIfNotFound } from "../../../client/rest.js";
import { t } from "../../../ui/i18n.js";
import { showError } from "../../../ui/toasts.js";
import { chat, navigation } from "../../components.js";
import { changeDraft, deleteDraft, readDraft } from "./drafts.js";
import { listRestored } from "./files.js";

/** Download the files that only the node has, since an upload belongs to one conversation. */
export function fetchRestored() {
  const source = chat.name ?? "";
  const files = listRestored(`answer/${source}`).map(async ({ id, name }) => {
    const blob = await nullIfNotFound(api.downloadFile(source, id));
    if (!blob) showError(`${name} · ${t("letter.files_expired")}`);
    return blob ? [new File([blob], name, { type: blob.type })] : [];
  });
  return Promise.all(files).then((found) => found.flat());
}

/**
 * @param {string} conversation
 * @param {File[]} restored
 */
export function carryAnswer(conversation, restored) {
  const keys = [`answer/${chat.name}`, `answer/${conversation}`];
  const [source, target] = keys.map(readDraft);
  deleteDraft(keys[0]);
  changeDraft(keys[1], {
    bcc: [...new Set([...source.bcc, ...target.bcc])],
    subject: source.subject || target.subject,
    quote: source.quote && target.quote,
  });
  chat.carryDraft(() => navigation.openForReply(conversation), restored);
}
