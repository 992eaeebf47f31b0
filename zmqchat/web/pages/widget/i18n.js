/** Texts of the launcher and of the cover shown while the chat loads. */

/** @type {Record<string, Record<string, string>>} */
const TEXTS = {
  en: {
    title: "Chat",
    open: "Open chat",
    close: "Close chat",
    unread: ", # unread",
    connecting: "Connecting…",
    unreachable: "The chat can't be reached right now.",
    again: "Try again",
    not_listed:
      "The chat is not available on this site yet.\nSite owner: add # to “@” in the chat's Settings.",
    file: "Site owner: the chat needs a page from a web server, not a file.",
  },
  zh: {
    title: "在线客服",
    open: "打开对话",
    close: "关闭对话",
    unread: "，# 条未读",
    connecting: "正在连接…",
    unreachable: "暂时无法连接客服。",
    again: "重试",
    not_listed: "本网站尚未开通在线客服。\n网站所有者：请在客服设置中为“@”添加 #。",
    file: "网站所有者：网页须由网站服务器提供，不能直接打开文件。",
  },
};
