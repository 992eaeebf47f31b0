/**
 * The switch for suggestions by meaning, with the state and the download of their model.
 *
 * @typedef {{state: string, progress: number, detail: string}} ModelState
 */

import { attempt, repeatWhileVisible, request } from "../shell/forms/api.js";
import { switchControl } from "../shell/forms/controls.js";
import { button, codeBlock, formCard, hint, liveRegion, row, setAriaLabel } from "../shell/forms/parts.js";
import { make, setText } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { getCard } from "./cards.js";
import { settingField } from "./setting.js";
import { INSTALL_SUGGESTIONS } from "./website/code-samples.js";

const PATH = "/api/suggestions/model";
/** @type {Readonly<Record<string, [text: import("../ui/i18n.js").Key, tone?: string]>>} */
const STATES = {
  no_extra: ["model.no_extra", "bad"],
  no_model: ["model.no_model"],
  downloading: ["model.downloading"],
  loading: ["model.loading"],
  ready: ["model.ready", "good"],
  failed: ["model.failed", "bad"],
};

export function makeSuggestionsCard() {
  const card = getCard("suggestions");
  const [line, errorLabel, details] = [liveRegion("state-line"), liveRegion("problem", "alert"), hint()];
  const bar = setAriaLabel(make("progress"), t("model.download"));
  const command = codeBlock(INSTALL_SUGGESTIONS);
  const download = row(button(t("model.download"), () => refresh({}), ""));
  const status = make("div", "form-stack", line, details, bar, command, download, errorLabel);
  const field = settingField(card, "enabled", t("model.enable"), switchControl(), { help: t("model.hint") });
  show({ state: "loading", progress: 0, detail: "", nodes: [] });
  card.watch(refresh);
  repeatWhileVisible(refresh);
  return Object.assign(formCard(t("model.title"), field, status), { id: "suggestions" });

  /** @param {object} [body] starts the download */
  async function refresh(body) {
    status.hidden = !card.values["enabled"];
    if (!status.hidden) await attempt(errorLabel, async () => show(await request(PATH, body)));
  }

  /** @param {ModelState & {nodes: (ModelState & {name: string})[]}} model */
  function show({ state, progress, detail, nodes }) {
    const [text, tone = ""] = STATES[state] ?? STATES["loading"]; // a node may not have seen the switch yet
    const affected = nodes.length > 1 && state !== "ready" ? nodes.filter((node) => node.state === state) : [];
    setText(line, t(text));
    setText(details, [...affected.map(({ name }) => name), state === "failed" && detail].filter(Boolean).join(" · "));
    line.dataset["tone"] = tone;
    bar.value = progress;
    details.hidden = !details.textContent;
    bar.hidden = state !== "downloading";
    command.hidden = state !== "no_extra";
    download.hidden = state !== "no_model" && state !== "failed";
  }
}
