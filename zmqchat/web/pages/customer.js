/**
 * The customer's page: chats with the desk, and asks for a name later; where accounts are not kept,
 * the name is the account, and has to come first.
 *
 * @typedef {{user: string, displayName: string}} Person
 */

import { Availability } from "./customer/availability.js";
import { byId, setText } from "./ui/dom.js";
import { failureWords } from "./net/failures.js";
import { forgetWritten } from "./compose/clear-local-data.js";
import { Reach, forgetAsked } from "./customer/contact-form.js";
import { OpenDoor } from "./customer/open-mode.js";
import { Notices } from "./ui/notices.js";
import { KEY } from "./net/protocol.js";
import { isConfirmed } from "./ui/confirm.js";
import { Refused } from "./net/rest.js";
import { accounts, api, credentials, desk, identityMode, names, startSession } from "./chat/session.js";
import { activateSettings, closeSettings } from "./ui/settings.js";
import { ofTab } from "./ui/storage.js";
import { showToast } from "./ui/toasts.js";
import { download } from "./customer/transcript.js";
import { RatingForm, forgetClosed } from "./customer/rating.js";
import { Unread } from "./customer/unread.js";
import { VOUCHED } from "./customer/site-identity.js";
import { Visit, around } from "./customer/visit.js";
import { VisitorDoor } from "./customer/visitor.js";
import { Hints, Telling } from "./chat/typing.js";
import { deskHintWords } from "./chat/typing-text.js";
import { say, watchLanguage } from "./i18n.js";

const IS_GONE = "zmqchat-gone"; // what was here before a reload, which the page has to say

/** @type {() => import("./chat/timeline.js").Aside} the first thing in a conversation */
const greeting = () => ({
  key: "greeting",
  kind: "greeting",
  title: "",
  text: say("composer.greeting"),
  moment: new Date(0),
});

const gone = () => ({
  ...greeting(),
  key: "gone",
  kind: /** @type {const} */ ("act"),
  text: say("name.gone"),
  moment: new Date(),
});

const form = byId("sign-in", HTMLFormElement);
const field = byId("name", HTMLInputElement);
const problem = byId("name-problem", HTMLElement);
const door = accounts
  ? new VisitorDoor(api, credentials, (user) => {
      if (user) forgetWritten(user);
      location.reload();
    })
  : new OpenDoor(api, desk);

activateSettings();
form.addEventListener("submit", async (event) => {
  event.preventDefault();
  const person = await admitted(field.value.normalize("NFC").trim());
  if (form.hidden) return; // Enter was pressed twice, and the first one is in
  if (person) enter(person, person.displayName);
  else field.focus();
});

if (door instanceof VisitorDoor) await door.comeBack();
const known = door.known;
if (known) await welcomeBack(known);
else if (accounts && identityMode === "required") byId("elsewhere", HTMLElement).hidden = false;
else if (accounts) await beginUnnamed();
else askForName();

/** Let somebody new write at once. */
async function beginUnnamed() {
  const number = String(Math.floor(1e5 + 9e5 * Math.random()));
  field.value = around.who?.name || say("name.visitor", { number });
  const person = await admitted(field.value.normalize("NFC").trim());
  if (person) enter(person, around.who?.name);
  else form.hidden = false; // with what is wrong, and a button to try again
}

function askForName() {
  form.hidden = false;
  field.focus();
}

/**
 * @param {string} name
 * @returns {Promise<Person | null>} null if nobody can chat under this name; the page tells why
 */
async function admitted(name) {
  problem.textContent = "";
  if (name === "") {
    problem.textContent = say("name.missing");
    return null;
  }
  form.toggleAttribute("aria-busy", true);
  try {
    return await door.admit(name);
  } catch (error) {
    problem.textContent = failureWords(error);
    return null;
  } finally {
    form.toggleAttribute("aria-busy", false);
  }
}

/** @param {Person} person who was here before */
async function welcomeBack(person) {
  try {
    await door.renew();
  } catch (error) {
    if (!(error instanceof Refused)) throw error; // what is refused here ends the connection, too
  }
  enter(door.known ?? person);
}

/**
 * @param {Person} person
 * @param {string} [chosenName] by which the customer wants to be called
 */
function enter({ user, displayName }, chosenName = "") {
  form.hidden = true;
  const shown = ["you", "download", "forget", "chat", "reach-open"];
  for (const id of shown) byId(id, HTMLElement).hidden = false;
  showName(displayName);
  const reach = new Reach({
    name: chosenName,
    called: () => names.of(user),
    canName: door instanceof VisitorDoor && !user.includes(VOUCHED),
    save: async ({ name, email }) => {
      if (name && door instanceof VisitorDoor) showName((await door.rename(name)).displayName);
      if (email !== undefined) await api.tellOfCustomer(user, { email });
    },
  });
  byId("reach-open", HTMLButtonElement).addEventListener("click", () => {
    closeSettings();
    reach.open();
  });
  const visit = new Visit(api, user, (email) => reach.know(email));
  around.changed = () => visit.tell();
  const lostBefore = ofTab.recall(IS_GONE) ? [gone()] : [];
  ofTab.remember(IS_GONE, "");
  const hints = new Hints(user, sayWhoTypes);
  watchLanguage(sayWhoTypes);
  const unread = new Unread(desk);
  watchLanguage(showTitle);
  const notices = new Notices({
    isOther: ({ sender }) => sender === desk,
    isOpen: () => true,
    authorOf: ({ agent }) => agent ?? say("service.name"),
    onOpen: () => chat.composer.focus(),
  });
  const availability = new Availability(() => chat.asidesChanged());
  const { chat, connection } = startSession(user, {
    handlers: {
      [KEY.WELCOME]: ({ data }) => {
        telling.connected();
        rating.connected();
        notices.connected(data.time);
        availability.connected();
        told(data.deskHere);
        visit.tell();
      },
      [KEY.DESK]: ({ data }) => told(data.here),
      [KEY.RATE]: ({ data }) => rating.told(data),
      [KEY.MESSAGE]: ({ data }) => {
        hints.written(data);
        notices.written(data);
        unread.add(data);
        showTitle();
        if (data.sender === desk) availability.answered();
        if (data.sender !== user) return;
        availability.written(data.createTime);
        rating.close();
        reach.written();
        visit.tell();
      },
      [KEY.READ]: ({ data }) => {
        if (data.reader === user) read(data.seq);
      },
      [KEY.TYPING]: ({ data }) => hints.told(data),
      [KEY.ERASED]: ({ data }) => {
        if (data.conversation === user) connection.stop("erased");
        else chat.reopen(); // whoever was erased: a node tells if it was this one
      },
    },
    asides: () => [greeting(), ...lostBefore, ...availability.asides],
    onRead: (_conversation, seq) => read(seq),
    onEnded: (ending, cause) => {
      // What a site's user has written is there again once the site has vouched anew.
      const isOutlived = ending === "unknown" && cause !== "erased" && user.includes(VOUCHED);
      if (isOutlived && around.who?.token) around.outlived();
      else if (ending === "unknown") startAnew(user, !(isOutlived && around.who));
      else if (ending === "banned") endForGood();
    },
  });
  const rating = new RatingForm((event) => connection.send(event));
  const telling = new Telling({
    send: (event) => connection.send(event),
    field: byId("text", HTMLTextAreaElement),
  });
  telling.open(user);

  /** @param {string} name */
  function showName(name) {
    byId("who", HTMLElement).textContent = name;
    names.learn({ [user]: name });
  }

  /** @param {boolean} isHere whether anybody is at the desk */
  function told(isHere) {
    availability.told(isHere);
    reach.told(!isHere);
  }

  /** Nothing more can be written. Who it is stays known: else a reload would make it undone. */
  function endForGood() {
    forgetWritten(user);
    for (const id of ["composer", "reach", "reach-open"]) byId(id, HTMLElement).hidden = true;
    byId("blocked", HTMLElement).hidden = false;
  }

  function sayWhoTypes() {
    setText(byId("typing", HTMLElement), deskHintWords(hints.of(user)));
  }

  /** @param {number} seq what was read here, or in another tab */
  function read(seq) {
    unread.read(seq);
    showTitle();
  }

  function showTitle() {
    const title = say("service.name");
    document.title = unread.count ? `(${unread.count}) ${title}` : title;
  }

  byId("download", HTMLButtonElement).addEventListener("click", async () => {
    try {
      await download(api, { user, displayName: names.of(user) });
    } catch (error) {
      showToast(failureWords(error), "bad");
    }
  });
  byId("forget", HTMLButtonElement).addEventListener("click", async () => {
    if (!(await mayBeLost(chat.hasUnsent))) return;
    connection.stop("left");
    startAnew(user, false);
  });
  chat.open(user);
  chat.composer.focus();
}

/** @param {boolean} hasUnsent */
function mayBeLost(hasUnsent) {
  const answers = { yes: say("chat.forget_yes"), no: say("chat.forget_no") };
  const lost = [say("chat.forget_question"), hasUnsent ? say("chat.unsent") : ""];
  return isConfirmed(lost.join("\n").trim(), answers);
}

/**
 * Nothing of a person stays in this browser, nor on this page.
 * @param {string} user
 * @param {boolean} isGone whether the conversation is gone too
 */
async function startAnew(user, isGone) {
  await forget(user);
  if (isGone) ofTab.remember(IS_GONE, "yes");
  location.reload();
}

/** @param {string} user */
async function forget(user) {
  forgetAsked();
  forgetClosed();
  forgetWritten(user);
  await door.forget();
}
