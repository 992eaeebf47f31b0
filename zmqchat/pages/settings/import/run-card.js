/**
 * The progress or result of a run, with its buttons.
 *
 * @typedef {import("./run.js").Run} Run
 *
 * @typedef {Record<"start" | "resume" | "stop" | "edit" | "clear", (run: Run) => unknown>} RunActions
 */

import { attempt } from "../../shell/forms/api.js";
import { formatDuration, formatTimeAgo } from "../../shell/forms/formats.js";
import { button, hint, link, liveRegion, row } from "../../shell/forms/parts.js";
import { make, replaceElement, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { formatNumber, ProgressBar } from "./figures.js";
import { addsAnything, isActive, TimeEstimate } from "./run.js";
import { describeState, makeSummary } from "./summary.js";

const MINUTE_MS = 60_000;

export class RunCard {
  #title = make("h2");
  #age = hint();
  #progress = new ProgressBar();
  #estimate = new TimeEstimate();
  #summary = make("div", "", make("div"));
  #errorLabel = liveRegion("problem", "alert");
  #controls;
  /** @type {Run | null} */
  #run = null;

  /**
   * @param {RunActions} actions
   * @param {Node[]} warnings
   */
  constructor(actions, warnings) {
    this.#controls = this.#makeControls(actions);
    this.#title.setAttribute("aria-live", "polite");
    this.element = make("section", "form-card", row(this.#title, this.#age), this.#progress.element);
    this.element.append(this.#summary, ...warnings, this.#errorLabel, row(...this.#controls.map(([control]) => control)));
  }

  /** @param {Run} run */
  show(run) {
    if (run.state !== this.#run?.state) setText(this.#errorLabel, "");
    this.#run = run;
    setText(this.#title, describeState(run));
    setText(this.#age, isActive(run) ? "" : formatTimeAgo(run.updatedAt));
    this.#progress.element.hidden = !isActive(run);
    if (isActive(run)) this.#showProgress(run);
    replaceElement(this.#summary.children[0], makeSummary(run));
    for (const [control, applies] of this.#controls) control.hidden = !applies(run);
  }

  /** @param {Run} run */
  #showProgress(run) {
    const { phase, done, total } = run.report;
    const fraction = total ? done / total : null;
    const count = fraction === null && done > 0 ? formatNumber(done) : "";
    if (phase === "scanning") this.#progress.show(fraction, `${t("import.scanning")} ${count}`);
    else this.#progress.show(fraction, describeTimeLeft(this.#estimate.update(run)));
  }

  /**
   * @param {RunActions} actions
   * @returns {[control: HTMLElement, applies: (run: Run) => unknown][]}
   */
  #makeControls({ start, resume, stop, edit, clear }) {
    /** @type {(label: string, action: (run: Run) => unknown, style?: "" | "quiet") => HTMLElement} */
    const act = (label, action, style) => {
      return button(label, () => attempt(this.#errorLabel, async () => this.#run && action(this.#run)), style);
    };
    /** @type {(run: Run, ...states: Run["state"][]) => boolean} */
    const isOwn = (run, ...states) => Boolean(run.node) && states.includes(run.state); // not the command's
    return [
      [act(t("import.start"), start, ""), (run) => isOwn(run, "done") && run.request.dryRun && addsAnything(run)],
      [act(t("welcome.next"), resume, ""), (run) => isOwn(run, "stopped", "interrupted")],
      [act(t("message.retry"), resume, ""), (run) => isOwn(run, "failed")],
      [act(t("mailbox.pause"), stop), (run) => run.state === "running" && !run.request.dryRun],
      [act(t("form.cancel"), stop), (run) => run.state === "running" && run.request.dryRun],
      [act(t("welcome.back"), edit), (run) => isOwn(run, "failed") || (isOwn(run, "done") && run.request.dryRun)],
      [act(t("import.start_over"), clear), (run) => !isActive(run)],
      [link(t("import.see"), "/desk"), (run) => !run.request.dryRun && addsAnything(run)],
      [link(t("import.invite"), "/team"), (run) => !run.request.dryRun && run.state === "done" && run.report.added["agents"]],
    ];
  }
}

/** @param {number | null} ms */
function describeTimeLeft(ms) {
  if (ms === null) return "";
  const minutes = Math.max(1, Math.round(ms / MINUTE_MS));
  const time = minutes < 120 ? formatDuration(minutes, "minute") : formatDuration(Math.round(minutes / 60), "hour");
  return t("import.time_left", { time });
}
