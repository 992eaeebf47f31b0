/** Shows the state of the demo's nodes. Every figure is measured by the demo's server. */

const POLL_MS = 200;
const STOPPED = "The demo does not respond. Has it stopped?";
const INVITATION =
  "Write in the chat below, answer at the desk, and press Kill. That ends the node's process " +
  "without warning, while one script sends test messages through it and another counts them.";

const byId = (id) => document.getElementById(id);
const seconds = (value) => `${value.toFixed(2)} s`;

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
  const button = card.querySelector("button");
  card.id = name;
  setText(card.querySelector("h2"), `Node ${name}`);
  button.addEventListener("click", () => press(name, button));
  return byId("nodes").appendChild(card);
}

function makeChip({ name, kind }) {
  const chip = document.createElement("li");
  chip.className = kind;
  chip.textContent = `${name.split(" ")[0]}'s ${kind}`;
  chip.title = name;
  return chip;
}

function showNode({ name, state, peers }, { nodes, busy, outage }) {
  const card = byId(name) ?? addCard(name);
  const button = card.querySelector("button");
  const isLast = state === "running" && nodes.some((node) => node.state !== "running");
  card.dataset.state = state;
  setText(card.querySelector(".state"), state);
  button.dataset.action = state === "running" ? "kill" : "restart";
  button.setAttribute("aria-disabled", busy || isLast || state === "starting");
  button.title = isLast ? "The last running node cannot be killed." : "";
  setText(button, `${state === "running" ? "Kill" : "Restart"} ${name}`);
  const listed = state === "killed" ? outage.peers : peers;
  const browsersFirst = [...listed].sort((a, b) => (a.kind === "script") - (b.kind === "script"));
  card.querySelector("ul").ariaLabel = state === "killed" ? "Was serving" : "Connected";
  card.querySelector("ul").replaceChildren(...browsersFirst.map(makeChip));
}

function showLocation(kind, nodes) {
  const used = nodes.filter(({ peers }) => peers.some((peer) => peer.kind === kind));
  const names = used.map(({ name }) => name).join(" and ");
  setText(byId(`${kind}-node`), names ? `on ${names}` : "not connected");
}

function showFigure(id, text, isComplete) {
  setText(byId(id), text);
  byId(id).classList.toggle("incomplete", !isComplete);
}

function showFigures({ peers, moved, takeover_s: takeover, messages }) {
  const connections = peers.length;
  const count = moved === connections ? `all ${moved}` : `${moved} of ${connections}`;
  setText(byId("takeover-label"), `to move ${count} connections`);
  showFigure("takeover", takeover === null ? "–" : seconds(takeover), moved === connections);
  const { sent, arrived, slowest_s: slowest } = messages ?? {};
  showFigure("arrived", sent ? `${arrived} of ${sent}` : "–", sent && arrived === sent);
  showFigure("slowest", arrived ? seconds(slowest) : "–", arrived);
}

function describeHeadline(
  { killed, survivor, moved, messages, problem, restart_s: restart },
  nodes,
) {
  if (moved && restart !== null)
    return `${survivor} took over. ${killed} restarted in ${seconds(restart)}.`;
  if (moved) return `${killed} was killed, and ${survivor} took over.`;
  const isDead = nodes.some(({ state }) => state !== "running");
  if (isDead) return `${killed} was killed.`;
  return messages || problem || restart !== null
    ? "Both nodes are running."
    : `Killing ${killed} …`;
}

function describeMessages({ problem, messages, survivor, restart_s: restart }) {
  if (problem) return problem;
  if (!messages) return "Sending test messages, and counting those that arrive …";
  const { sent, arrived, duplicates, in_order: inOrder } = messages;
  if (arrived === sent && !duplicates && inOrder) {
    const next = restart === null ? "Keep writing: no reload is needed." : `Now kill ${survivor}.`;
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
  setText(byId("headline"), outage ? describeHeadline(outage, nodes) : "What if a server crashes?");
  setText(byId("explanation"), outage ? describeMessages(outage) : INVITATION);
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
