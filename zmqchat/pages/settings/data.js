/** The "Data" page: retention periods, and what is collected about customers and staff. */

import { checklistControl, menuControl, switchControl } from "../shell/forms/controls.js";
import { formCard, hint, link, row } from "../shell/forms/parts.js";
import { confirmDialog } from "../ui/dialog.js";
import { make } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { request } from "../shell/forms/api.js";
import { getCard } from "./cards.js";
import { FILE_TYPES } from "./file-types.js";
import { formatDuration } from "../shell/forms/formats.js";
import { makeHealthCard } from "./health.js";
import { advanced, settingField } from "./setting.js";

const YEAR_DAYS = 365;
const RETENTION_YEARS = [10, 6, 3, 2, 1];
const RETENTION_DAYS = [null, ...RETENTION_YEARS.map((years) => years * YEAR_DAYS), 180, 90, 30, 7];
/** @type {[mediaType: RegExp, label: import("../ui/i18n.js").Key][]} */
const FILE_KINDS = [
  [/^image/, "file_kind.picture"],
  [/^audio/, "file_kind.audio"],
  [/^video/, "file_kind.video"],
  [/^message/, "file_kind.email"],
  [/vcard/, "file_kind.contact"],
  [/calendar/, "file_kind.calendar"],
  [/zip/, "file_kind.archive"],
  [/csv|spreadsheet/, "file_kind.spreadsheet"],
  [/presentation/, "file_kind.slides"],
];

export function makeDataPage() {
  const retention = formCard(
    t("data.retention"),
    hint(t("data.retention_hint")),
    makeRetentionField("conversations", t("data.conversations")),
    advanced(
      makeRetentionField("files", t("data.files")),
      makeRetentionField("audit", t("data.audit")),
    ),
  );
  const types = checklistControl(
    Object.entries(FILE_TYPES).map(([type, format]) => {
      const kind = FILE_KINDS.find(([pattern]) => pattern.test(type))?.[1];
      return [type, t(kind ?? "file_kind.document", { format })];
    }),
  );
  const otherTypes = menuControl([null, true, false], (isAllowed) => {
    if (isAllowed === null) return t("data.other_types_auto");
    return t(isAllowed ? "data.other_types_on" : "data.other_types_off");
  });
  const collection = formCard(
    t("data.collection"),
    settingField(getCard("support"), "visits", t("data.visits"), switchControl(), {
      help: t("data.visits_hint"),
    }),
    settingField(getCard("masking"), "card_numbers", t("data.masking"), switchControl(), {
      help: t("data.masking_hint"),
    }),
    advanced(
      settingField(getCard("files"), "types", t("data.types"), types, { help: t("data.types_hint") }),
      settingField(getCard("files"), "other_types", t("data.other_types"), otherTypes, {
        help: t("data.other_types_hint"),
      }),
    ),
  );
  const staff = formCard(
    t("data.staff"),
    settingField(getCard("desk"), "agent_statistics", t("reports.per_agent"), switchControl(), {
      help: t("reports.per_agent_hint"),
    }),
    row(link(t("pages.read_log"), "/read-log")),
  );
  const download = Object.assign(link(t("data.export_link"), "/api/export"), { download: "" });
  const exportCard = formCard(t("data.export"), hint(t("data.export_hint")), row(download));
  const storage = makeHealthCard(["disk", "file_store", "moved_files", "backup"], t("health.storage"));
  return { cards: [retention, collection, storage], aside: make("div", "form-stack", staff, exportCard) };
}

/**
 * @param {"conversations" | "files" | "audit"} kind
 * @param {string} label
 */
export function makeRetentionField(kind, label) {
  const menu = menuControl(RETENTION_DAYS, (days) => {
    return kind === "files" && days === null ? t("data.with_conversation") : describePeriod(days);
  });
  return settingField(getCard("retention"), `${kind}_days`, label, menu, { confirm });

  /** @param {number | null} days */
  async function confirm(days) {
    if (days === null) return true;
    const counts = await request("/api/retention/preview", { [`${kind}Days`]: days, exact: false });
    if (!Object.values(counts).some(Boolean)) return true;
    const conversations = counts.moreConversations ? `> ${counts.conversations}` : counts.conversations;
    const question = t("data.question", { ...counts, conversations, period: describePeriod(days) });
    return confirmDialog(question, { yes: t("data.confirm"), no: t("form.cancel") });
  }
}

/** @param {number | null} days */
function describePeriod(days) {
  if (days === null) return t("data.forever");
  return days % YEAR_DAYS ? formatDuration(days, "day") : formatDuration(days / YEAR_DAYS, "year");
}
