import assert from "node:assert/strict";
import { test } from "node:test";
import { hasSender } from "../../zmqchat/pages/settings/channels/mail-senders.js";

const NO_SERVER = { values: { server: null }, secret: "none" };
const SERVER = { server: "smtp.shop.example", sender: "help@shop.example", user: "help" };
const MAILBOX = { enabled: true, imap_server: "imap.shop.example", smtp_server: SERVER.server };
const server = (values, secret = "stored") => ({ values: { ...SERVER, ...values }, secret });
const mailbox = (values, secret = "stored") => ({ values: { ...MAILBOX, ...values }, secret });

test("without a mail server, one usable mailbox is needed", () => {
  const unusable = [
    mailbox({ enabled: false }),
    mailbox({ smtp_server: null }),
    mailbox({}, "none"),
    mailbox({}, "unreadable"),
    mailbox({ imap_server: null }, "unreadable"),
  ];
  assert.equal(hasSender(NO_SERVER, unusable), false);
  for (const usable of [mailbox(), mailbox({}, "file"), mailbox({ imap_server: null }, "none")]) {
    assert.equal(hasSender(NO_SERVER, [...unusable, usable]), true);
  }
});

test("with a mail server, mailboxes make no difference", () => {
  for (const mailboxes of [[], [mailbox()]]) {
    assert.equal(hasSender(server(), mailboxes), true);
    assert.equal(hasSender(server({ user: null }, "none"), mailboxes), true);
    assert.equal(hasSender(server({}, "none"), mailboxes), false);
    assert.equal(hasSender(server({ sender: null }), mailboxes), false);
  }
});
