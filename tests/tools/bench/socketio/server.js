// A chat node as one would write it with socket.io, its Redis adapter and SQLite:
//   node server.js NAME REDIS_SOCKET DATABASE PARENT [search] [tuned] [spaced]
// Customers write to the desk. Each message gets the next seq of its conversation, is stored, sent to
// the customer's own sessions and to the agents on all nodes, and acknowledged.
// With `search`, each message is indexed in its transaction, and GET /search?q= finds any part of a text.
// With `tuned`, messages that arrive together share a commit, and the index merges as rarely as zmqchat's.
// With `spaced`, commits under steady load start 5 ms apart, as in zmqchat/store/writer/pacing.py.
import { createServer } from "node:http";
import { createAdapter } from "@socket.io/redis-adapter";
import Database from "better-sqlite3";
import { createClient } from "redis";
import { Server } from "socket.io";

const [name, path, file, parent, search, tuned, spaced] = process.argv.slice(2);
const PARENT_CHECK_MS = 1000;
const COMMIT_INTERVAL_MS = 5;
const BUSY_MESSAGES = 32; // a burst fills its batches without a pause

const database = new Database(file, { timeout: 5000 });
database.pragma("journal_mode = WAL");
// As most would set it: a commit does not wait for the disk, and a power cut may take the last ones.
database.pragma("synchronous = NORMAL");
database.exec(`
  CREATE TABLE IF NOT EXISTS message (
    id INTEGER PRIMARY KEY, conversation TEXT NOT NULL, seq INTEGER NOT NULL, sender TEXT NOT NULL,
    msg TEXT NOT NULL, client_id TEXT, create_time INTEGER NOT NULL, UNIQUE (conversation, seq))`);
const lastSeq = database.prepare("SELECT MAX(seq) AS seq FROM message WHERE conversation = ?").pluck();
const insert = database.prepare(
  `INSERT INTO message (conversation, seq, sender, msg, client_id, create_time)
   VALUES (@conversation, @seq, @sender, @msg, @clientId, @createTime)`,
);
let index = null;
const store = database.transaction((batch) => {
  for (const { message } of batch) {
    message.seq = (lastSeq.get(message.conversation) ?? 0) + 1;
    message.id = Number(insert.run(message).lastInsertRowid);
    index?.run(message.id, message.msg);
  }
});

// The index stores neither a copy of the texts nor their sizes, which only ranking would need.
function createSearchHandler() {
  database.exec(`
    CREATE VIRTUAL TABLE IF NOT EXISTS search USING fts5(
      msg, content = message, content_rowid = id, columnsize = 0, tokenize = trigram)`);
  if (tuned) database.exec("INSERT INTO search (search, rank) VALUES ('automerge', 64), ('crisismerge', 256)");
  // A trigger would make FTS5 write a segment for each message, even within one transaction.
  index = database.prepare("INSERT INTO search (rowid, msg) VALUES (?, ?)");
  const find = database.prepare("SELECT msg FROM search(?) ORDER BY rowid DESC LIMIT 50").pluck();
  return (request, response) => {
    const query = new URL(request.url, "http://localhost").searchParams.get("q") ?? "";
    response.end(JSON.stringify(find.all(`"${query.replaceAll('"', '""')}"`)));
  };
}

const publisher = createClient({ socket: { path } });
const subscriber = publisher.duplicate();
await Promise.all([publisher.connect(), subscriber.connect()]);

const http = createServer(search ? createSearchHandler() : undefined);
const io = new Server(http, { transports: ["websocket"], adapter: createAdapter(publisher, subscriber) });

const pending = [];
let lastCommitAt = -Infinity;
let nextCommitAt = 0;

function spaceCommits(batch) {
  const now = performance.now();
  const isSteady = now - lastCommitAt < 2 * COMMIT_INTERVAL_MS && batch.length < BUSY_MESSAGES;
  lastCommitAt = now;
  nextCommitAt = isSteady ? now + COMMIT_INTERVAL_MS : 0;
}

function flushSoon() {
  const pauseMs = nextCommitAt - performance.now();
  if (pauseMs > 0) setTimeout(flush, Math.ceil(pauseMs));
  else setImmediate(flush);
}

function flush() {
  const batch = pending.splice(0);
  if (spaced) spaceCommits(batch);
  store.immediate(batch);
  for (const { message, acknowledge } of batch) {
    io.to("desk").to(`customer ${message.conversation}`).emit("message", message);
    acknowledge?.({ id: message.id, seq: message.seq });
  }
}

io.on("connection", (socket) => {
  const { user, agent } = socket.handshake.auth;
  socket.join(agent ? "desk" : `customer ${user}`);
  socket.on("message", ({ msg, receiver, clientId = null }, acknowledge) => {
    const conversation = agent ? receiver : user;
    const message = { msg, seq: 0, conversation, sender: user, clientId, createTime: Date.now() };
    pending.push({ message, acknowledge });
    if (!tuned) flush();
    else if (pending.length === 1) flushSoon();
  });
});

http.listen(0, "127.0.0.1", () => {
  console.log(`${name} ready: http://127.0.0.1:${http.address().port}`);
});
setInterval(() => process.ppid === Number(parent) || process.exit(1), PARENT_CHECK_MS).unref();
process.on("SIGTERM", () => process.exit(0));
