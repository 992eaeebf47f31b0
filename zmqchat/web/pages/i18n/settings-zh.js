/**
 * Chinese texts of the settings and the first start.
 *
 * @type {Readonly<Record<keyof typeof import("./settings-en.js").phrases, string>>}
 */

export const phrases = Object.freeze({
  "pages.title": "设置",
  "pages.website": "您的网站",
  "pages.texts": "文案",
  "pages.hours": "营业时间",
  "pages.team": "团队",
  "pages.mail": "电子邮件",
  "pages.webhooks": "Webhook",
  "pages.data": "数据",
  "pages.profile": "个人资料",
  "pages.back": "全部设置",

  "form.saved": "已保存",
  "form.not_saved": "未保存",
  "form.not_saved_yet": "尚未保存",
  "form.copied": "已复制",
  "form.copy_manually": "请复制选中的文字",
  "form.on": "开",
  "form.off": "关",
});
