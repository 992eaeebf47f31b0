/**
 * The "Opening hours" page: the default hours, or the hours for one site.
 *
 * @typedef {import("../cards.js").Card} Card
 * @typedef {{openings: [number, number][], agentAvailable: boolean}} Status
 */

import { describeNextOpening } from "../../customer/availability.js";
import { button, formCard, hint, link, liveRegion, row } from "../../shell/forms/parts.js";
import { serverNow } from "../../client/clock.js";
import { make, setText } from "../../ui/dom.js";
import { dateFormatter, t } from "../../ui/i18n.js";
import { attempt, enqueue, poll } from "../../shell/forms/api.js";
import { getCard, getCards } from "../cards.js";
import { daysOffControl } from "./days-off.js";
import { dayName } from "../../shell/forms/formats.js";
import { Setting, settingField } from "../setting.js";
import { makeSiteMenu, requestedSite } from "../website/sites.js";
import { timeZoneControl } from "./time-zone.js";
import {
  dayControl,
  DAYS,
  hasHours,
  inheritedHours,
  initialZone,
  suggestShift,
  TIME_ZONE_PATH,
  WEEKDAYS_PATH,
  WORKDAYS,
} from "./week.js";

const MAX_UPCOMING = 3;
const QUICK_SAVE_MS = 1000;

const formatDayAndTime = dateFormatter({ weekday: "long", hour: "numeric", minute: "2-digit" });

export function makeHoursPage() {
  const [defaults, sites] = [getCard("support"), getCards("site")];
  const choices = sites.length > 1 || sites.some(hasHours) ? [defaults, ...sites] : [defaults];
  const initialCard = (sites.every(hasHours) && sites[0]) || defaults;
  const card = choices.find(({ item }) => item === requestedSite()) ?? initialCard;
  const { summary, schedule } = makeStatusCards(card);
  const daysOff = settingField(card, "hours.closed", t("days_off.label"), daysOffControl());
  const cards = [summary, makeWeekCard(card), formCard(t("days_off.title"), daysOff)];
  return { cards: [...makeSiteMenu(card, choices), ...cards], aside: schedule };
}

/** @param {Card} card */
function makeStatusCards(card) {
  const statusLine = liveRegion("state-line");
  const list = make("ul", "entries");
  /** @type {Status | undefined} */
  let loaded;
  let { version } = card;
  let reloadCount = 0;
  let timer = 0;
  const isEdited = () => Object.keys(card.unsavedValues).length > 0;
  // The node's status describes the stored hours, and would contradict newer ones in the form.
  const render = () => {
    if (isEdited() || reloadCount > 0) {
      timer ||= setTimeout(showOutdated, QUICK_SAVE_MS);
      return;
    }
    clearTimeout(timer);
    timer = 0;
    if (loaded) showStatus(loaded);
  };
  const showOutdated = () => {
    timer = 0;
    const text = t(isEdited() ? "form.not_saved_yet" : "status.loading");
    statusLine.style.minHeight = `${statusLine.offsetHeight}px`; // keeps the fields in place
    statusLine.dataset["tone"] = "";
    setText(statusLine, text);
    list.replaceChildren(make("li", "", text));
  };
  const showStatus = (/** @type {Status} */ status) => {
    statusLine.style.minHeight = "";
    const { openings: openPeriods, agentAvailable } = status;
    const isOpen = openPeriods.some(([start, end]) => start <= serverNow() && serverNow() < end);
    const text = agentAvailable ? t("availability.now") : describeNextOpening(openPeriods, serverNow());
    const areHoursSet = hasHours(card) || hasHours(getCard("support"));
    statusLine.dataset["tone"] = isOpen ? "good" : "";
    const summaryKey = areHoursSet ? getSummaryKey(isOpen, agentAvailable) : "hours.unset";
    setText(statusLine, t(summaryKey, { text }));
    const upcoming = openPeriods.slice(0, MAX_UPCOMING).map(([, end]) => {
      const when = t("hours.starting", { time: formatDayAndTime(new Date(end)) });
      return makeScheduleEntry(when, describeNextOpening(openPeriods, end));
    });
    list.replaceChildren(makeScheduleEntry(t("hours.now"), text), ...upcoming);
  };
  const reload = poll(`/api/sites/${card.item}/status`, (status) => {
    loaded = status;
    render();
  });
  card.watch(async () => {
    if (version !== card.version) {
      version = card.version;
      reloadCount += 1;
      render();
      await reload();
      reloadCount -= 1;
    }
    render();
  });
  const footnote = hint(t("hours.rule"), " ", link(t("hours.away_link"), "/settings/appearance#texts"));
  return {
    summary: make("div", "form-card", statusLine),
    schedule: formCard(t("hours.forecast"), list, footnote),
  };
}

/**
 * @param {boolean} isOpen
 * @param {boolean} isStaffed
 */
function getSummaryKey(isOpen, isStaffed) {
  if (isOpen) return isStaffed ? "hours.is_open" : "hours.is_unstaffed";
  return isStaffed ? "hours.is_overtime" : "hours.is_closed";
}

/**
 * @param {string} when
 * @param {string} text
 */
function makeScheduleEntry(when, text) {
  return make("li", "", make("div", "", hint(when), text));
}

/** @param {Card} card */
function makeWeekCard(card) {
  const days = DAYS.map((day, index) => {
    const suggest = () => suggestShift(card, day);
    const control = dayControl(dayName(index), inheritedHours(card, day), suggest);
    const relatedChanges = () => initialZone(card);
    return new Setting(card, day, dayName(index), control, { relatedChanges });
  });
  const [monday, ...others] = days.slice(0, WORKDAYS.length);
  const editable = others.filter((day) => !day.isLocked);
  const copyMonday = async () => {
    if (await monday.save()) for (const day of editable) day.setValue(card.values[DAYS[0]]);
  };
  const copyRow = row(button(t("hours.copy_monday"), copyMonday, "quiet"));
  copyRow.hidden = true;
  monday.element.append(copyRow);
  monday.element.addEventListener("input", () => (copyRow.hidden = editable.length === 0));
  const week = make("div", "week", ...days.map((day) => day.element));
  const notes = card.section === "site" ? [makeDefaultHoursNote(card)] : [];
  return formCard(
    t("hours.week"),
    ...notes,
    week,
    hint(t("hours.break_hint")),
    makeTimeZoneField(card),
  );
}

/** @param {Card} card */
function makeTimeZoneField(card) {
  const field = settingField(card, TIME_ZONE_PATH, t("hours.zone"), timeZoneControl());
  card.watch(() => (field.hidden = !hasHours(card))); // the first save sets the time zone
  return field;
}

/** @param {Card} site */
function makeDefaultHoursNote(site) {
  const errorLabel = liveRegion("problem", "alert");
  const changes = Object.fromEntries([WEEKDAYS_PATH, ...DAYS].map((path) => [path, null]));
  const reset = button(t("hours.use_common"), async () => {
    if (await attempt(errorLabel, () => enqueue(() => site.save(changes)))) location.reload();
  });
  const note = hint(t("hours.uses_common"));
  site.watch(() => {
    note.hidden = hasHours(site);
    reset.hidden = !hasHours(site) || DAYS.some((day) => site.locked.includes(day));
  });
  return row(note, reset, errorLabel);
}
