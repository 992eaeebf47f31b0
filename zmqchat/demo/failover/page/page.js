/** Shows the state of the demo's nodes. Every figure is measured by the demo's server. */

const POLL_MS = 200;
const STOPPED = "The demo does not respond. Has it stopped?";
const INVITATION =
  "Write in the chat below, answer at the desk, and press a button. Kill ends the node's " +
  "process without warning. Freeze makes it silent, like a machine that loses power. " +
  "A script sends test messages through it.";
// The two buttons of a node in each state. The pressed one stays, and so keeps the focus.
const BUTTONS = {
  running: ["Kill", "Freeze"],
  starting: ["Restart", ""],
  killed: ["Restart", ""],
  frozen: ["", "Thaw"],
};

const byId = (id) => document.getElementById(id);
const seconds = (value) => `${value.toFixed(2)} s`;
const hasFailed = (state) => state === "killed" || state === "frozen";
const countScripts = (count) => `${count} ${count === 1 ? "script" : "scripts"}`;

/** Screen readers announce each write, so skip an unchanged text. */
function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

async function press(name, button) {
  if (button.getAttribute("aria-disabled") === "true") return;
  button.setAttribute("aria-disabled", "true");
  try {
    const path = `/failover/nodes/${name}/${button.dataset.action}`;
    const response = await fetch(path, { method: "POST" });
    setText(byId("refusal"), await response.text());
  } catch {
    setText(byId("headline"), STOPPED);
  }
  shown = "";
}

function addCard(name) {
  const card = byId("node").content.firstElementChild.cloneNode(true);
  card.id = name;
  setText(card.querySelector("h2"), `Node ${name}`);
  for (const button of card.querySelectorAll("button"))
    button.addEventListener("click", () => press(name, button));
  return byId("nodes").appendChild(card);
}

function listScreens(peers) {
  const screens = peers.filter(({ kind }) => kind !== "script");
  return [...new Set(screens.map(({ name, kind }) => `${name.split(" ")[0]}'s ${kind}`))].sort();
}

function makeChip(textContent, className = "") {
  return Object.assign(document.createElement("li"), { textContent, className });
}

function makeChips(peers) {
  const chips = listScreens(peers).map((text) => makeChip(text));
  const scripts = peers.filter(({ kind }) => kind === "script").length;
  if (scripts)
    chips.push(makeChip(`${chips.length ? "+ " : ""}${countScripts(scripts)}`, "script"));
  return chips;
}

function showNode({ name, state, peers }, { nodes, busy, outage }) {
  const card = byId(name) ?? addCard(name);
  const isLast = state === "running" && nodes.some((node) => node.state !== "running");
  card.dataset.state = state;
  setText(card.querySelector(".state"), state);
  card.classList.toggle("failed", hasFailed(state));
  card.querySelectorAll("button").forEach((button, index) => {
    const label = BUTTONS[state][index];
    button.hidden = !label;
    button.dataset.action = label.toLowerCase();
    button.setAttribute("aria-disabled", busy || isLast || state === "starting");
    button.title = isLast ? "The last node must keep running." : "";
    setText(button, `${label} ${name}`);
  });
  card.querySelector("ul").ariaLabel = hasFailed(state) ? "Was serving" : "Connected";
  card.querySelector("ul").replaceChildren(...makeChips(hasFailed(state) ? outage.peers : peers));
}

function showLocation(kind, nodes) {
  const used = nodes.filter(
    ({ state, peers }) => !hasFailed(state) && peers.some((peer) => peer.kind === kind),
  );
  const names = used.map(({ name }) => name).join(" and ");
  setText(byId(`${kind}-node`), names ? `on ${names}` : "not connected");
}

function showFigure(id, text, isComplete) {
  setText(byId(id), text);
  byId(id).classList.toggle("incomplete", !isComplete);
}

function showFigures({ peers, moved, takeover_s: takeover, messages }) {
  const connections = peers.length;
  const screens = listScreens(peers);
  const all =
    screens.length > 1 ? `${connections} screens` : (screens[0] ?? countScripts(connections));
  const isPartial = moved > 0 && moved < connections;
  setText(byId("takeover-label"), `to move ${isPartial ? `${moved} of ${connections}` : all}`);
  showFigure("takeover", takeover === null ? "–" : seconds(takeover), moved === connections);
  const { sent, arrived, slowest_s: slowest } = messages ?? {};
  showFigure("arrived", sent ? `${arrived} of ${sent}` : "–", sent && arrived === sent);
  showFigure("slowest", arrived ? seconds(slowest) : "–", arrived);
}

function describeHeadline({ outage, nodes, busy }) {
  const { node, fault, survivor, moved, restart_s: restart } = outage;
  if (moved && restart !== null)
    return `${survivor} took over. ${node} restarted in ${seconds(restart)}.`;
  if (nodes.some(({ state }) => state !== "running"))
    return moved ? `${node} was ${fault}, and ${survivor} took over.` : `${node} was ${fault}.`;
  if (moved) return `${survivor} took over. ${node} is running again.`;
  if (!busy) return "Both nodes are running.";
  return `${fault === "frozen" ? "Freezing" : "Killing"} ${node} …`;
}

function describeMessages({ problem, messages, survivor }, nodes) {
  if (problem) return problem;
  if (!messages) return "Sending test messages, and counting those that arrive …";
  const { sent, arrived, duplicates, in_order: inOrder } = messages;
  if (arrived === sent && !duplicates && inOrder) {
    const isBack = nodes.every(({ state }) => state === "running");
    const next = isBack ? `Now try ${survivor}.` : "Keep writing: no reload is needed.";
    return `None was lost, duplicated or reordered. ${next}`;
  }
  const order = inOrder ? "correct" : "wrong";
  return `Missing: ${sent - arrived}. Duplicated: ${duplicates}. Order: ${order}.`;
}

function show(state) {
  const { nodes, outage } = state;
  for (const node of nodes) showNode(node, state);
  for (const kind of ["chat", "desk"]) showLocation(kind, nodes);
  byId("figures").hidden = !outage?.peers.length;
  if (outage) showFigures(outage);
  setText(byId("headline"), outage ? describeHeadline(state) : "What if a server crashes?");
  setText(byId("explanation"), outage ? describeMessages(outage, nodes) : INVITATION);
}

let shown = ""; // the state on the screen, as JSON

async function poll() {
  try {
    const text = await (await fetch("/failover/state")).text();
    if (text !== shown) show(JSON.parse(text));
    shown = text;
    setTimeout(poll, POLL_MS);
  } catch {
    shown = "";
    byId("nodes").replaceChildren();
    for (const kind of ["chat", "desk"]) showLocation(kind, []);
    setText(byId("headline"), STOPPED);
    setTimeout(poll, 10 * POLL_MS);
  }
}

async function getToken() {
  return (await (await fetch("/failover/token")).json()).token;
}

byId("shop").addEventListener("load", ({ target }) => {
  const { zmqchat } = target.contentWindow;
  zmqchat?.("identify", { getToken });
  zmqchat?.("open");
});
byId("shop").src = "/shop";
poll();
