/**
 * The agent's own alert settings: a pause, daily quiet hours and e-mails.
 *
 * @typedef {object} Preferences
 * @property {number | null} pausedUntil milliseconds since 1970
 * @property {{start: string, end: string, timeZone: string} | null} quietHours
 * @property {boolean} email
 * @property {boolean} singleSession
 * @property {boolean} hasMailServer
 */

import { input, switchControl } from "../shell/forms/controls.js";
import { Field } from "../shell/forms/field.js";
import { button, formCard, hint, link, row } from "../shell/forms/parts.js";
import { describeError } from "../net/failures.js";
import { fetchProfile } from "../net/profile.js";
import { serverNow } from "../client/clock.js";
import { make, setText } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { sendRepeatable, enqueue, repeatWhileVisible, request } from "../shell/forms/api.js";
import { formatSeconds, formatUpcoming } from "../shell/forms/formats.js";
import { whenLoaded } from "../shell/forms/loading.js";
import { pause } from "../shell/pause.js";
import { refuseIfStale } from "../shell/forms/stale.js";

const PATH = "/api/me/alerts";
const PAUSE_DURATIONS_S = [0.5, 1, 2, 4, 8, 24, 72, 168, 336].map((hours) => hours * 3600);
const DEFAULT_QUIET_HOURS = Object.freeze({
  start: "22:00",
  end: "07:00",
  timeZone: new Intl.DateTimeFormat().resolvedOptions().timeZone,
});

export class PreferencesCard {
  #mailHint = make("span");
  /** @type {Partial<Preferences>} the stored values that the agent knows of */
  #seen = {};

  constructor() {
    this.element = formCard(t("my_alerts.title"));
    this.#load();
  }

  /** Show the e-mail rate limit, or the reason why e-mails cannot be sent. */
  async updateMailHint() {
    const [{ email, emailConfirmed }, { hasMailServer }] = await Promise.all([fetchProfile(), request(PATH)]);
    const state = emailConfirmed ? t("alerts.mail_limit") : t("own_address.unconfirmed", { email });
    const note = email ? state : link(t("my_alerts.no_address"), "/profile");
    this.#mailHint.replaceChildren(hasMailServer ? note : t("alerts.no_mail"));
  }

  async #load() {
    const [stored] = await whenLoaded(() => Promise.all([request(PATH), this.updateMailHint()]));
    this.#seen = stored;
    const fields = [
      this.#makePauseField(),
      this.#makeQuietHoursField(stored),
      this.#makeEmailField(stored),
    ];
    this.element.append(...fields);
    if (stored.singleSession) this.element.append(hint(t("my_alerts.single_session")));
  }

  #makePauseField() {
    const statusOption = Object.assign(new Option(), { disabled: true, hidden: true });
    const choices = PAUSE_DURATIONS_S.map((seconds) => {
      return new Option(t("my_alerts.pause_for", { time: formatSeconds(seconds) }), `${seconds}`);
    });
    const menu = make(
      "select",
      "",
      statusOption,
      new Option(t("my_alerts.not_paused"), ""),
      ...choices,
    );
    const field = new Field(t("my_alerts.pause"), menu);
    const show = () => {
      if (document.activeElement === menu) return; // do not interfere with keyboard navigation
      const end = this.#seen.pausedUntil ?? 0;
      const isPaused = end > serverNow();
      setText(statusOption, isPaused ? t("my_alerts.paused", { time: formatUpcoming(end) }) : "");
      menu.selectedIndex = isPaused ? 0 : 1;
    };
    menu.addEventListener("change", async () => {
      const end = menu.value ? serverNow() + Number(menu.value) * 1000 : null;
      await this.#save(field, { pausedUntil: end });
      show();
    });
    repeatWhileVisible(show);
    return field.element;
  }

  /** @param {Preferences} stored */
  #makeQuietHoursField({ quietHours }) {
    const hours = quietHours ?? DEFAULT_QUIET_HOURS;
    let { timeZone } = hours;
    const [start, end] = [hours.start, hours.end].map((value) => input({ type: "time", value }));
    const [toggle, zoneHint] = [switchControl(), hint()];
    const field = new Field(t("my_alerts.quiet"), toggle.element);
    const times = [new Field(t("my_alerts.from"), start), new Field(t("my_alerts.until"), end)];
    const details = make("div", "", row(...times.map(({ element }) => element)), zoneHint);
    const show = () => {
      details.hidden = !toggle.get();
      if (details.hidden) timeZone = DEFAULT_QUIET_HOURS.timeZone;
      setText(zoneHint, t("my_alerts.zone", { zone: timeZone.replaceAll("_", " ") }));
    };
    field.element.append(details);
    field.element.addEventListener("change", () => {
      show();
      const period = toggle.get() ? { start: start.value, end: end.value, timeZone } : null;
      const isValid = !period || (period.start && period.end && period.start !== period.end);
      if (isValid) this.#save(field, { quietHours: period });
      else enqueue(async () => field.showError(t("my_alerts.bad_times"))); // after pending saves
    });
    toggle.set(quietHours !== null);
    show();
    return field.element;
  }

  /** @param {Preferences} stored */
  #makeEmailField({ email }) {
    const control = switchControl();
    const field = new Field(t("my_alerts.email"), control.element, this.#mailHint);
    control.set(email);
    control.element.addEventListener("change", () => this.#save(field, { email: control.get() }));
    return field.element;
  }

  /**
   * @param {Field} field shows the result
   * @param {Partial<Preferences>} changes
   */
  #save(field, changes) {
    return enqueue(async () => {
      field.clear();
      try {
        await this.#refuseIfStale(changes);
        await sendRepeatable(PATH, changes);
      } catch (error) {
        const saveAgain = () => {
          field.focus(); // the button is about to be removed
          return this.#save(field, changes);
        };
        field.showError(row(describeError(error), button(t("channels.save"), saveAgain)));
        return;
      }
      Object.assign(this.#seen, changes);
      if (changes.pausedUntil !== undefined) pause.set(changes.pausedUntil);
      field.showSaved();
    });
  }

  /** @param {Partial<Preferences>} changes */
  async #refuseIfStale(changes) {
    if ("email" in changes) return; // a switch has no third value that could be lost
    const name = "quietHours" in changes ? "quietHours" : "pausedUntil";
    const stored = await request(PATH);
    const seen = describePauses(this.#seen);
    this.#seen[name] = stored[name];
    refuseIfStale({ [name]: describePauses(changes)[name] }, seen, describePauses(stored));
  }
}

/** @param {Partial<Preferences>} preferences */
function describePauses({ pausedUntil, quietHours: hours }) {
  const time = pausedUntil && pausedUntil > serverNow() ? formatUpcoming(pausedUntil) : null;
  return {
    pausedUntil: time ? t("my_alerts.paused", { time }) : t("my_alerts.not_paused"),
    quietHours: hours ? `${hours.start}–${hours.end} (${hours.timeZone})` : t("form.off"),
  };
}
