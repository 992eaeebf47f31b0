/**
 * Runs in each tab before the page, and reports what its user does and sees; see `Observation` in
 * checker.py. The driver cannot know that: a click that timed out may have happened, and the desk
 * may open another conversation between two keys.
 */
(() => {
  if (window !== top) return;

  const SAMPLE_MS = 200;
  const READ_KEY = 8;
  const COMPARED_ROWS = 10; // a fresh page loads only the end of a conversation
  const MESSAGES = "#log .message[data-state=stored]";
  const ENTRIES = "#log .aside";
  const PENDING = `
    html.starting, [aria-busy=true], .pending-changes:not(:empty), .is-sending,
    #status[data-state]:not([data-state=online]),
    [data-load-state]:not([data-load-state=loaded]),
    #log .message:not([data-state=stored], [data-state=lost], [data-state=refused])`;
  const FIELD_KINDS = {
    ".is-letter #text": "letter",
    "body:has(#composer.is-letter) #picker": "letter file",
    "#text": "message",
    "#picker": "file",
    "#note-text": "note",
    ".action-panel": "case note",
    ".reply-form": "reply",
    ".field": "setting",
  };

  const all = (selector) => [...document.querySelectorAll(selector)];
  const texts = (selector) =>
    all(selector).map((one) => (one.matches("input, textarea") ? one.value : one.textContent));
  const text = (selector) => texts(selector).join(" ");
  const marksIn = (content) => [...new Set(content?.match(/mk\d+x/g))];
  const marksAt = (selector) => marksIn(text(selector));

  function report(event, subjects, kind = "") {
    for (const subject of subjects) {
      console.debug(
        `observed ${JSON.stringify({ event, subject, kind, customer: text("#selected") })}`,
      );
    }
  }

  const reported = new Set();

  function reportOnce(event, subjects) {
    for (const subject of subjects) {
      const key = [event, subject, text("#selected")].join();
      if (!reported.has(key)) report(event, [subject]);
      reported.add(key);
    }
  }

  // Headless tabs are always visible and focused.
  let isVisible = true;
  Object.defineProperties(document, {
    hidden: { get: () => !isVisible },
    visibilityState: { get: () => (isVisible ? "visible" : "hidden") },
    hasFocus: { value: () => isVisible },
  });

  function setVisible(value) {
    if (value === isVisible) return;
    isVisible = value;
    document.dispatchEvent(new Event("visibilitychange"));
    dispatchEvent(new Event(value ? "focus" : "blur"));
  }

  const listen = (type, listener) => addEventListener(type, listener, { capture: true });
  let marksBefore = [];

  listen("beforeinput", ({ target }) => {
    marksBefore = marksIn(target.value);
  });

  listen("input", ({ target, isTrusted }) => {
    if (!isTrusted && !target.files) return;
    const kind = Object.entries(FIELD_KINDS).find(([selector]) => target.closest(selector))?.[1];
    const marks = marksIn(target.value);
    const added = marks.filter((mark) => !marksBefore.includes(mark));
    const removed = marksBefore.filter((mark) => !marks.includes(mark));
    marksBefore = [];
    report("typed", added, kind);
    report("discarded", removed);
    if (kind === "setting" || kind === "reply") report("submitted", added); // a pending save takes them along
  });

  listen("keydown", ({ key, target }) => {
    if (key !== "Enter") return;
    report(
      "submitted",
      target.closest("#text, #later-panel") ? marksAt("#text, #tray") : marksIn(target.value),
    );
  });

  const EDITABLE = "#composer.is-letter";
  const undoing = new Set(); // the texts of the letters whose "Undo" was pressed

  function readLetter() {
    const recipients = (field) => texts(`.recipients:has(+ #letter-${field}) .recipient`);
    // "Send" also takes an address that is still in its input.
    const addresses = (field) =>
      [...new Set([...recipients(field), text(`#letter-${field}`)])].filter(Boolean);
    const to = [...texts("#letter-customer:not([hidden])"), ...addresses("to")];
    return {
      text: text("#text"),
      subject: text("#letter-subject").match(/Offer \d+/g) ?? [],
      forwarded: text("#letter-forwarded:not([hidden])"),
      files: texts("#letter-files .name"),
      to,
      cc: addresses("cc"),
      envelope: [...to, ...addresses("cc"), ...addresses("bcc")],
    };
  }

  listen("keydown", ({ key, ctrlKey, altKey, target }) => {
    if (key !== "Enter" || !(ctrlKey || altKey)) return;
    if (altKey) report("pressed", ["done"]);
    if (target.closest(EDITABLE)) report("mailed", [JSON.stringify(readLetter())]);
  });

  listen("click", ({ target }) => {
    if (!target.closest(".held-foot button")) return;
    const card = target.closest(".message");
    const marks = marksIn(card.querySelector(".text").textContent);
    if (marks.length === 0) throw new Error("the observer cannot read the letter that is undone");
    undoing.add(marks.join(" "));
    report("pressed", ["reopen"]); // after "Send and done"
  });

  /** "Undo" is confirmed when the letter is back without a caveat, or the node calls it a draft. */
  function reportUndone(draft) {
    const marks = marksIn(draft).join(" ");
    if (undoing.delete(marks)) report("undone", [marks]);
  }

  async function readUndoResponse(response) {
    const body = await response.json().catch(() => null); // a fault may cut it off
    if (body?.data?.state === "draft") reportUndone(body.data.content.msg);
  }

  let mayBeWarned = false;

  listen("click", ({ target }) => {
    report("cancelled", marksIn(target.closest("#scheduled li")?.textContent));
    const button = target.closest("#case-done, #case-snooze");
    if (!button) return;
    const action = button.lastElementChild.textContent.toLowerCase();
    const warning = text("#answered-first");
    // Confirming a warning is part of the first press.
    const isConfirmation =
      action === "done" && mayBeWarned && warning.includes("has no answer yet");
    mayBeWarned = action === "done" && warning === "";
    if (!isConfirmation) report("pressed", [action]);
  });

  let hasList = false;
  const realFetch = fetch;
  window.fetch = async (...args) => {
    const response = await realFetch(...args);
    hasList ||= response.ok && response.url.includes("/api/conversations?");
    if (response.url.endsWith("/undo")) readUndoResponse(response.clone());
    return response;
  };

  /** From the start of a run, each customer has a message, and there is a saved reply. */
  function findFalseEmpties() {
    const shows = (selector) =>
      all(selector).some((one) => one.textContent && one.checkVisibility());
    const claims = {
      "Waiting 0": !hasList && text("#waiting-count") === "0",
      "All 0": text("#all-count") === "0",
      "no messages": shows("#log > .empty"),
      "no replies": shows(".reply-rows .empty"),
    };
    return Object.keys(claims).filter((name) => claims[name]);
  }

  function reportSeen() {
    const log = all("#log")[0]?.getBoundingClientRect();
    const rows = all(`${MESSAGES}:not(.own)`).filter((row) => {
      const { top, bottom } = row.getBoundingClientRect();
      return bottom > log.top && top < log.bottom;
    });
    reportOnce("seen", marksIn(rows.map((row) => row.textContent).join()));
  }

  const realSend = WebSocket.prototype.send;
  WebSocket.prototype.send = function (frame) {
    realSend.call(this, frame);
    const { key, data } = JSON.parse(frame);
    if (key !== READ_KEY) return;
    const wasVisible = isVisible;
    if (wasVisible) reportSeen();
    // The row may be waiting for the next frame.
    requestAnimationFrame(() => {
      if (wasVisible) reportSeen();
      report("read", [`${data.conversation}/${data.seq}`]);
    });
  };

  // Parts of a page render in different frames, so only what lasts for two samples counts.
  let previous = {};

  function sample() {
    const savedReply = text(".reply-status").startsWith("Saved.")
      ? marksAt(".reply-form textarea")
      : [];
    const current = {
      customer: text("#selected"),
      shown: [
        ...marksAt(
          `${MESSAGES}, ${ENTRIES}, #scheduled li:not(.is-sending), .field[data-state=saved] input`,
        ),
        ...savedReply,
      ],
      empty: findFalseEmpties(),
    };
    for (const event of current.customer === previous.customer ? ["shown", "empty"] : []) {
      const lasting = current[event].filter((subject) => previous[event].includes(subject));
      reportOnce(event, lasting);
    }
    previous = current;
    if (!text("#letter-status")) reportUndone(text(`${EDITABLE} #text`));
    if (isVisible) reportSeen();
  }

  let samplesDue = 0;

  function sampleSoon() {
    const next = () => {
      sample();
      samplesDue -= 1;
      if (samplesDue > 0) sampleSoon();
    };
    setTimeout(() => requestAnimationFrame(next), SAMPLE_MS);
  }

  new MutationObserver(() => {
    if (samplesDue === 0) sampleSoon();
    samplesDue = 2;
  }).observe(document, {
    subtree: true,
    childList: true,
    characterData: true,
    attributeFilter: ["data-state"],
  });

  /** The parts of a screen that depend neither on the time nor on the tab's past. */
  function readScreen() {
    // A fresh page folds older mails, which adds a summary to their rows.
    const describeRow = ({ textContent }) =>
      marksIn(textContent).sort().join() || textContent.match(/order \d+\?/)?.[0] || textContent;
    const describePerson = (row) =>
      [".name", ".line", ".assignee .unseen"]
        .map((part) => row.querySelector(part).textContent)
        .join();
    return {
      customer: text("#selected"),
      rows: all(`${MESSAGES}, ${ENTRIES}`).slice(-COMPARED_ROWS).map(describeRow),
      scheduled: marksAt("#scheduled").sort(),
      actions: texts("#case > button:not([hidden]) [id$=-text]"),
      counts: texts("#waiting-count, #mine-count, #all-count, #drafts-count"),
      // The recipients of new e-mails reach beyond the rendered rows.
      people: all("#all-panel .person")
        .filter((row) => !/^to\d/.test(row.querySelector(".name").textContent))
        .map(describePerson)
        .sort(),
      replies: texts(".reply-rows li").sort(),
      settings: marksAt(".field input"),
    };
  }

  /** Return false beyond the end of the list, which has only the rows near the screen. */
  async function scrollList(screens) {
    const [list] = all("#all-panel");
    if (!list) return false;
    const top = screens * list.clientHeight;
    list.scrollTop = top;
    await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
    return top < list.scrollHeight;
  }

  function listPending() {
    return all(PENDING)
      .filter((one) => one.checkVisibility())
      .map((one) => `${one.id || one.className}: ${one.textContent.slice(0, 80)}`);
  }

  /** List all marks of the stored values that contain one of these. */
  function listStoredWith(marks) {
    const values = Object.values(localStorage).map(marksIn);
    return values.filter((value) => value.some((mark) => marks.includes(mark))).flat();
  }

  window.observer = {
    listStoredWith,
    setVisible,
    scrollList,
    readScreen,
    listPending,
    listOnScreen: () => marksAt("#log, #pending-texts, textarea, input"),
    listInStorage: () => marksIn(JSON.stringify([localStorage, sessionStorage])),
  };
})();
