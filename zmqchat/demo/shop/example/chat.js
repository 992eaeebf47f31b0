// A customer's whole chat, without a framework. Events call the client; `render` shows its state.
// To use it on your site, change the two addresses and the site's name below.

import { Client } from "https://chat.example.com/client.js";

const chat = new Client({ url: "https://chat.example.com", site: "shop", getToken });

// An error's `message` is for developers, so customers get a text for its `code`.
const ERRORS = {
  disabled: "You can no longer use this chat.",
  empty_message: "Write a message first.",
  erased: "This conversation was deleted.",
  file_too_large: "This file is too large.",
  file_type: "We can't accept this type of file.",
  message_too_large: "This message is too long.",
  signed_out: "You have signed out.",
  unreachable: "We can't reach the chat right now.",
  upload_lost: "Please attach this file again.",
};

const $ = (id) => document.getElementById(id);
const explain = (error) => ERRORS[error.code] ?? "Something went wrong.";
const bubbles = new WeakMap(); // by message; an unchanged message stays the same object
let shown = {}; // the state on screen
let isSignedIn = false;

// Signing in. `token`, `sign-in` and `sign-out` are routes of the shop's own server.

async function askShop(path, method) {
  const response = await fetch(path, { method });
  if (!response.ok) throw new Error(response.statusText);
  return response;
}

async function getToken() {
  const response = await askShop("token", "GET");
  const { token } = await response.json(); // null for a guest
  isSignedIn = token !== null;
  return token;
}

async function signIn() {
  await askShop("sign-in", "POST");
  chat.stop();
  chat.start();
}

async function signOut() {
  await askShop("sign-out", "POST");
  chat.signOut();
}

// The customer's actions

function send(file) {
  chat.send($("text").value, { file, team: $("team").value });
  $("composer").reset();
  $("history").scrollTop = 0; // the end, since the column is reversed
}

async function save(file) {
  const href = URL.createObjectURL(await chat.download(file));
  make("a", { href, download: file.name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

function markReadIfSeen() {
  const isAtEnd = $("history").scrollTop > -20;
  if (isAtEnd && !document.hidden) chat.markRead();
}

async function attempt(action) {
  try {
    await action();
    showError(chat.getState().error);
  } catch (error) {
    showError(error);
  }
}

// Rendering

function render(state) {
  const { messages, unsent, buttons, teams } = state;
  document.title = `${state.unreadCount ? `(${state.unreadCount}) ` : ""}Ask Alder Outdoor`;
  $("status").textContent = describeStatus(state);
  $("receipt").textContent = describeReceipt(state);
  $("rating-text").textContent = state.rating ? "Thank you!" : "How did we do?";

  const isClosed = state.status === "closed";
  $("sign-in").hidden = isClosed || !state.user || isSignedIn;
  $("sign-out").hidden = !state.user || !isSignedIn;
  $("restart").hidden = !isClosed;
  $("composer").hidden = !state.user; // until then, `send` throws
  $("greeting").hidden = !state.isLoaded || messages.length + unsent.length > 0;
  $("older").hidden = !state.hasOlder;
  $("topic").hidden = teams.length === 0;
  $("rating").hidden = !state.mayRate;

  if (messages !== shown.messages) showMessages(messages);
  if (unsent !== shown.unsent) $("unsent").replaceChildren(...unsent.map(makeUnsent));
  if (buttons !== shown.buttons) $("buttons").replaceChildren(...buttons.map(makeChoice));
  if (teams !== shown.teams) $("team").replaceChildren(...teams.map(makeTeam));
  if (state.error !== shown.error) showError(state.error);
  if (shown.user && state.user !== shown.user) $("composer").reset(); // the last person's draft
  shown = state;
  markReadIfSeen();
}

function describeStatus({ status, deskTyping, deskHere }) {
  if (status === "closed") return "The chat is closed";
  if (status !== "online") return "Connecting…";
  if (deskTyping) return "Typing…";
  return deskHere ? "We're here" : "Leave us a message";
}

function describeReceipt({ messages, deskReadSeq }) {
  const last = messages.at(-1);
  if (!last || last.agent) return "";
  return last.seq <= deskReadSeq ? "Read" : "Sent";
}

function showError(error) {
  $("error").textContent = error ? explain(error) : "";
}

// Unchanged bubbles stay in place, so that a screen reader announces only the new ones.
function showMessages(messages) {
  const log = $("messages");
  for (const message of shown.messages ?? []) {
    if (!messages.includes(message)) bubbles.get(message).remove();
  }
  messages.forEach((message, index) => {
    if (bubbles.get(message)?.isConnected) return;
    bubbles.set(message, makeMessage(message));
    log.insertBefore(bubbles.get(message), log.children[index]);
  });
}

function makeMessage({ agent, msg, file, createTime, editTime, withdrawn }) {
  const time = new Date(createTime).toLocaleTimeString([], { timeStyle: "short" });
  const details = [agent ?? "You", time];
  if (editTime && !withdrawn) details.push("edited");
  const bubble = makeBubble(withdrawn ? "This message was withdrawn." : msg, agent);
  if (file) bubble.append(makeButton("Download", () => save(file)));
  bubble.append(make("small", { textContent: details.join(" · ") }));
  return bubble;
}

function makeUnsent({ clientId, msg, file, state, progress, error }) {
  const bubble = makeBubble(msg || file.name, null);
  if (state === "uploading") bubble.append(make("progress", { value: progress }));
  bubble.append(make("small", { textContent: state === "refused" ? explain(error) : "Sending…" }));
  if (state === "refused") {
    bubble.append(makeButton("Try again", () => chat.retry(clientId)));
    bubble.append(makeButton("Discard", () => chat.discard(clientId)));
  }
  return bubble;
}

function makeBubble(text, agent) {
  const bubble = make("article", { className: agent ? "" : "own" });
  bubble.append(make("p", { textContent: text, dir: "auto" })); // as text, never as HTML
  return bubble;
}

function makeChoice(label) {
  return makeButton(label, () => chat.send(label));
}

function makeTeam({ id, label }) {
  return new Option(label, id);
}

function makeButton(label, action) {
  return make("button", { textContent: label, onclick: () => attempt(action) });
}

function make(tag, properties) {
  return Object.assign(document.createElement(tag), properties);
}

// Start

$("composer").onsubmit = (event) => {
  event.preventDefault();
  attempt(send);
};
$("text").oninput = chat.typing;
$("attach").onclick = () => $("file").click();
$("file").onchange = () => attempt(() => send($("file").files[0]));
$("older").onclick = chat.loadOlder;
$("good").onclick = () => chat.rate("good");
$("bad").onclick = () => chat.rate("bad");
$("sign-in").onclick = () => attempt(signIn);
$("sign-out").onclick = () => attempt(signOut);
$("restart").onclick = chat.start;
$("history").onscroll = markReadIfSeen;
document.onvisibilitychange = markReadIfSeen;

chat.start();
chat.subscribe(render);
