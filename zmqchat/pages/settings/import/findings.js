/**
 * What a run leaves out or changes, and why.
 *
 * @typedef {import("./run.js").Report} Report
 */

import { formCard, panel } from "../../shell/forms/parts.js";
import { serverNow } from "../../client/clock.js";
import { make, replaceElement, setText } from "../../ui/dom.js";
import { t, translateIfKnown } from "../../ui/i18n.js";
import { getCard } from "../cards.js";
import { makeRetentionField } from "../data.js";
import { formatNumber } from "./figures.js";

const DAY_MS = 86_400_000;

export class FindingCards {
  #oldMessages = new RetentionWarning("conversations", t("data.conversations"), "import.retention");
  #oldFiles = new RetentionWarning("files", t("data.files"), "import.file_retention");
  #skipped = new FindingList(t("import.skipped"));
  #warnings = new FindingList(t("import.warnings"));
  element = make("div", "form-stack", this.#skipped.element, this.#warnings.element);
  /** Shown before the button that starts the import, also on a phone. */
  retentionWarnings = [this.#oldMessages.element, this.#oldFiles.element];

  /** @param {Report | null} report */
  show(report) {
    const { retention, file_retention: fileRetention, ...warnings } = report?.warnings ?? {};
    this.#oldMessages.show(retention?.count, report?.firstTime);
    this.#oldFiles.show(fileRetention?.count, report?.firstTime);
    this.#skipped.show(report?.skipped ?? {});
    this.#warnings.show(warnings);
  }
}

/** Updates its rows in place, so that they stay open and focused during a run. */
class FindingList {
  #list = make("ul", "import-findings");
  /** @type {Map<string, HTMLElement>} */
  #rows = new Map();

  /** @param {string} title */
  constructor(title) {
    this.element = formCard(title, this.#list);
  }

  /** @param {import("./run.js").Findings} findings */
  show(findings) {
    this.element.hidden = Object.keys(findings).length === 0;
    for (const [code, item] of this.#rows) item.hidden = !(code in findings);
    for (const [code, { count, examples }] of Object.entries(findings)) {
      const item = this.#rows.get(code) ?? this.#addRow(code);
      const [, number, details] = /** @type {Iterable<HTMLElement>} */ (item.children);
      setText(number, formatNumber(count));
      details.hidden = examples.length === 0;
      replaceElement(details.children[1], make("ul", "form-hint", ...examples.map((text) => make("li", "", make("bdi", "", text)))));
    }
  }

  /** @param {string} code */
  #addRow(code) {
    const reason = make("span", "", translateIfKnown(`import.problem_${code}`) ?? code);
    const details = make("details", "", make("summary", "", t("import.examples")), make("ul"));
    details.open = code === "guessed_address"; // a wrong guess swaps customers and the team
    const item = this.#list.appendChild(make("li", "", reason, make("strong"), details));
    this.#rows.set(code, item);
    return item;
  }
}

/** A warning with the retention setting. It disappears once the period covers all of the data. */
class RetentionWarning {
  #path;
  #titleKey;
  #panel = panel("", make("p", "", t("import.retention_hint")));
  #oldestMs = 0;

  /**
   * @param {"conversations" | "files"} kind
   * @param {string} label
   * @param {import("../../ui/i18n.js").Key} titleKey
   */
  constructor(kind, label, titleKey) {
    this.#path = `${kind}_days`;
    this.#titleKey = titleKey;
    this.element = make("div", "form-stack", this.#panel, makeRetentionField(kind, `${t("data.retention")} · ${label}`));
    getCard("retention").watch(() => this.#render());
  }

  /**
   * @param {number | undefined} count
   * @param {string | null | undefined} firstTime
   */
  show(count, firstTime) {
    this.element.hidden = !count;
    this.#oldestMs = new Date(firstTime ?? 0).getTime();
    const title = /** @type {HTMLElement} */ (this.#panel.firstChild);
    setText(title, t(this.#titleKey, { number: formatNumber(count ?? 0) }));
    this.#render();
  }

  #render() {
    const days = getCard("retention").values[this.#path];
    this.#panel.hidden = days === null || serverNow() - days * DAY_MS < this.#oldestMs;
  }
}
