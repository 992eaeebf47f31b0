/** English texts of the settings and the first start. See en.js for the format. */

export const phrases = Object.freeze({
  "pages.title": "Settings",
  "pages.website": "Your website",
  "pages.texts": "Texts",
  "pages.hours": "Opening hours",
  "pages.team": "Team",
  "pages.mail": "E-mail",
  "pages.webhooks": "Webhooks",
  "pages.data": "Data",
  "pages.profile": "Your profile",
  "pages.back": "All settings",

  "form.saved": "Saved",
  "form.not_saved": "Not saved",
  "form.not_saved_yet": "Not saved yet",
  "form.copied": "Copied",
  "form.copy_manually": "Copy the selected text",
  "form.on": "On",
  "form.off": "Off",
});
