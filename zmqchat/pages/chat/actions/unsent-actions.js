/** Handles the buttons below a message that has not been sent. */

/**
 * @param {import("../chat.js").Chat} chat
 * @param {import("../../compose/outgoing.js").Outgoing} outgoing
 * @param {import("../../compose/attachment-preview.js").AttachmentPreview} attachments
 * @returns {Record<string, (clientId: string) => void>} handlers by action name
 */
export function unsentActions(chat, outgoing, attachments) {
  const restoreText = (/** @type {string} */ clientId) => {
    const unsent = outgoing.drop(clientId);
    if (unsent) chat.restoreDraft(unsent.conversation, unsent);
  };
  return {
    retry: (clientId) => outgoing.retry(clientId),
    cancel: restoreText,
    discard: (clientId) => {
      outgoing.drop(clientId);
      chat.composer.focus();
    },
    edit: (clientId) => {
      const { file } = outgoing.getUpload(clientId);
      const unsent = chat.unsent.find((message) => message.clientId === clientId);
      // If a reload lost the file, keep the message until the file is selected again.
      if (unsent?.file && !file) return attachments.choose(() => restoreText(clientId));
      restoreText(clientId);
      if (file) attachments.add([file]);
    },
  };
}
