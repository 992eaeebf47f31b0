"""The npm package, as a front-end developer installs it."""

import json
import re
import shutil
import subprocess
import time

import jwt
import msgspec
import pytest

from tests.pages.client.nodes import shop_nodes
from tests.support.browser.sites import SECRET
from tests.support.manual import Manual
from tests.support.processes import PATIENCE_S, ROOT
from zmqchat.protocol import cases, client_events, delivery, server_events
from zmqchat.store.db.records import ConversationHead, QueueDetails
from zmqchat.store.messages import customer_profile
from zmqchat.web.assets.bundle import client_script

pytestmark = [
    pytest.mark.long,
    pytest.mark.skipif(shutil.which("npm") is None, reason="npm is missing"),
]

IMPORT = """
import assert from "node:assert/strict";
for (const name of ["window", "document", "navigator", "location", "localStorage", "sessionStorage",
                    "addEventListener", "fetch", "WebSocket", "setTimeout", "setInterval"]) {
  delete globalThis[name];
  Object.defineProperty(globalThis, name, { get: () => assert.fail(`used ${name}`) });
}
const globals = Object.keys(globalThis);
const exported = await import(process.argv[2]);
assert.deepEqual(Object.keys(exported), ["Client"]);
assert.equal(new exported.Client({ url: "https://chat.example.com" }).getState().status, "closed");
assert.deepEqual(Object.keys(globalThis), globals);
"""
TYPED = """
import { Client, type Message, type Options, type State, type Unsent } from "zmqchat-client";
const options: Options = { url: "https://chat.example.com", getToken: async () => null };
const chat = new Client(options);
const state: State = chat.getState();
const rows: (Message | Unsent)[] = [...state.messages, ...state.unsent];
chat.retry(chat.send("Hello", { file: new File([], "a.txt"), replyTo: 1 }));
const blob: Blob = await chat.download(rows[0].file!);
// @ts-expect-error
chat.rate("excellent");
// @ts-expect-error
chat.subscribe(({ messages }) => messages[0].agent.length);
// @ts-expect-error
await import("zmqchat-client/connection.js");
"""
EVENTS = """
import type { ClientEvent, ServerEvent } from "zmqchat-client";
type Received<Key> = Extract<ServerEvent, { key: Key; data: unknown }>["data"];
type Sent<Key> = Extract<ClientEvent, { key: Key }>["data"];
type Fields<Type> = Type extends unknown ? keyof Type : never;
// @ts-expect-error
({ key: 11, data: {} }) satisfies ServerEvent;
// @ts-expect-error
({ key: 16, data: { here: "yes" } }) satisfies ServerEvent;
// @ts-expect-error
({ key: 3, data: { msg: "Hello" } }) satisfies ClientEvent;
"""
# The node's structs, by the type that must have each of their fields.
STRUCTS = {
    "Received<0>": server_events.Welcome,
    "Extract<ServerEvent, { key: 1 }>": server_events.PresenceChange,
    "Received<3>": client_events.Message,
    "Received<3>['file']": client_events.File,
    "Received<5>": server_events.Ack,
    "Received<7>['profile']": server_events.PublicProfile,
    "Received<9>": server_events.Replayed,
    "Extract<Received<9>, { heads: unknown }>['heads'][0]": server_events.Head,
    "Received<13>": server_events.Checkpoint,
    "Received<14>['case']": cases.Case,
    "Received<14>['entry']": cases.Entry,
    "Received<18>": client_events.Announcement,
    "Received<25>": delivery.DeliveryReport,
    "Received<28>['drafts'][0]": server_events.DraftAuthor,
    "Received<29>['row']": ConversationHead,
    "NonNullable<Received<29>['row']>['queue']": QueueDetails,
    "Received<30>['list']": server_events.OnlineSnapshot,
    "Sent<3>": client_events.Send,
    "Sent<3>['route']": cases.Route,
    "Sent<7>": client_events.Typing,
    "Sent<8>": client_events.MarkRead,
    "Sent<9>": client_events.ResumeFields,
    "Sent<17>": client_events.Rate,
    "Sent<22>": client_events.Looking,
    "Sent<29>": client_events.FollowLists,
}
CHAT = """
import { Client } from "zmqchat-client";
const chat = new Client({ url: process.argv[2], site: "shop" });
chat.start();
chat.send("My list", { file: new File(["tent, boots"], "list.txt", { type: "text/plain" }) });
const { msg, file } = await new Promise((resolve, reject) => {
  chat.subscribe(({ messages, unsent, error }) => {
    if (error ?? unsent[0]?.error) reject(error ?? unsent[0].error);
    if (messages.length > 0) resolve(messages[0]);
  });
});
console.log(JSON.stringify([msg, file.name, await (await chat.download(file)).text()]));
chat.stop(); // nothing may keep the process alive
"""
SIGN_IN = """
import { Client } from "zmqchat-client";
const [url, token] = process.argv.slice(2);
const chat = new Client({ url, site: "shop", getToken: () => token });
chat.subscribe(({ isLoaded }) => isLoaded && chat.stop());
chat.start();
"""


def run(folder, *argv):
    done = subprocess.run(argv, cwd=folder, capture_output=True, text=True, timeout=PATIENCE_S)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout.strip()


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    folder = tmp_path_factory.mktemp("project")
    packed = run(folder, ROOT / "scripts/pack-client", folder)
    (folder / "package.json").write_text('{"type": "module"}')
    run(folder, "npm", "install", "--offline", "--no-audit", "--cache=cache", packed)
    return folder


def test_package_has_its_documents_and_no_dependencies(project):
    (installed,) = project.glob("node_modules/[!.]*")
    assert (installed / "LICENSE").read_text() == (ROOT / "LICENSE").read_text()
    assert (installed / "README.md").is_file()


@pytest.mark.parametrize("module", ["zmqchat-client", "./served.js"])
def test_import_gives_only_the_client_and_has_no_side_effects(project, module):
    (project / "served.js").write_bytes(client_script(""))
    (project / "import.js").write_text(IMPORT)
    run(project, "node", "import.js", module)


def compile_strictly(project, *arguments):
    tsc = ROOT / ".venv/javascript/node_modules/.bin/tsc"
    options = ("--strict", "--noEmit", "--skipDefaultLibCheck", "--module", "nodenext")
    run(project, tsc, *options, *arguments)


def test_types_compile_strictly(project):
    (project / "typed.ts").write_text(TYPED)
    (example,) = Manual(project).blocks("docs/reference/javascript.md", "ts")
    (project / "example.ts").write_text(example)
    shutil.copy(ROOT / "docs/agent-client/agent.js", project)
    compile_strictly(project, "--allowJs", "--checkJs", "typed.ts", "example.ts", "agent.js")


def test_event_types_match_the_node_and_the_manual(project):
    keys = [key.value for key in client_events.Key]
    lines = [EVENTS, f"({keys}) satisfies (ServerEvent | ClientEvent)['key'][];"]
    for name, struct in STRUCTS.items():
        fields = [field.encode_name for field in msgspec.structs.fields(struct)]
        lines.append(f"({fields}) satisfies Fields<{name}>[];")
    manual = (ROOT / "docs/reference/protocol.md").read_text(encoding="utf-8")
    events = re.findall(r'^([<>]) (\{"key".*)', manual, re.MULTILINE)
    complete = [(way, text) for way, text in events if not re.search("[{,]…", text)]
    assert len(complete) > 40
    for way, text in complete:
        lines.append(f"({text}) satisfies {'ServerEvent' if way == '<' else 'ClientEvent'};")
    (project / "events.ts").write_text("\n".join(lines), encoding="utf-8")
    compile_strictly(project, "events.ts")


@pytest.fixture
def staff(tmp_path):
    with shop_nodes(tmp_path, "https://shop.example.com") as staff:
        yield staff


@pytest.mark.cluster
def test_node_js_sends_and_downloads_a_file(project, staff):
    (project / "chat.js").write_text(CHAT)
    printed = run(project, "node", "chat.js", staff.urls[0])
    assert json.loads(printed) == ["My list", "list.txt", "tent, boots"]


@pytest.mark.cluster
def test_address_and_fields_of_the_token_are_stored(project, staff):
    claims = {"iss": "shop", "sub": "7", "exp": int(time.time()) + 300}
    claims |= {"email": "zoe@home.example", "email_verified": True, "fields": {"Plan": "pro"}}
    token = jwt.encode(claims, jwt.Key.load(SECRET, "HS256"))
    (project / "sign-in.js").write_text(SIGN_IN)
    run(project, "node", "sign-in.js", staff.urls[0], token)
    with staff.transactions() as transactions:
        proven = customer_profile.find(transactions.database, "shop:7").proven
    assert (proven.email, proven.is_email_verified) == ("zoe@home.example", True)
    assert dict(proven.fields) == {"Plan": "pro"}
