// Runs in a chat page. Sends numbered messages, and records when the other side's appear.
(box, [own, other, firstNumber]) => {
  const sent = new Array(firstNumber); // times, by number
  const seen = [];
  const faults = new Set();
  let timer;

  const record = () => {
    const previous = {};
    for (const { textContent } of document.querySelectorAll(".message > .text")) {
      const [sender, digits] = textContent.split(" #");
      if (digits === undefined) continue;
      const number = Number(digits);
      if (number <= previous[sender]) faults.add(`duplicated or reordered: ${textContent}`);
      previous[sender] = number;
      if (sender === other) seen[number] ??= Date.now();
    }
  };
  new MutationObserver(record).observe(document.body, { subtree: true, childList: true });

  const send = () => {
    box.value = `${own} #${sent.length}`;
    sent.push(Date.now());
    box.form.requestSubmit();
  };
  window.recorder = {
    send,
    start: (everyMs) => {
      timer = setInterval(send, everyMs);
    },
    stop: () => clearInterval(timer),
    read: () => ({ sent, seen, faults: [...faults] }),
  };
};
