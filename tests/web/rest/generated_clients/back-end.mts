/** The requests of docs/developers/rest-api.md, with types from openapi-typescript. */

import createClient from "openapi-fetch";
import type { paths } from "./api.js";

declare const process: { argv: string[] };

const [baseUrl, token, jwt] = process.argv.slice(2);
const connect = (bearer: string) =>
  createClient<paths>({ baseUrl, headers: { Authorization: `Bearer ${bearer}` } });
const { GET, POST } = connect(token);
const user = "shop:42";
const params = { path: { user } };

async function call<T>(request: Promise<{ data?: T; error?: unknown }>): Promise<T> {
  const { data, error } = await request;
  if (data === undefined) throw new Error(JSON.stringify(error));
  return data;
}

const anonymous = createClient<paths>({ baseUrl });
const identity = await call(anonymous.POST("/api/identity", { body: { token: jwt } }));
const question = { msg: "Where is my order?", clientId: "form-981" };
await call(connect(identity.data.token).POST("/api/messages", { body: question }));
await call(POST("/api/messages", { body: { receiver: user, msg: "It arrives on Friday." } }));
await call(
  POST("/api/customers/{user}", { params, body: { fields: { Plan: "pro", Trial: null } } }),
);
await call(POST("/api/customers/{user}", { params, body: { said: { fields: { Seats: 3 } } } }));
const note = { msg: "About order 4711", clientId: "note-4711" };
await call(POST("/api/conversations/{user}/entries", { params, body: note }));

const { data: file } = await call(
  POST("/api/files/{user}", {
    params: { ...params, query: { name: "invoice.pdf" } },
    body: new Blob(["%PDF-1.7\n", new Uint8Array([255, 0])]),
    bodySerializer: (body) => body,
    headers: { "Content-Type": "application/pdf" },
  }),
);
await call(POST("/api/messages", { body: { receiver: user, msg: "Your invoice", file: file.id } }));
const download = await call(
  GET("/api/files/{user}/{id}", {
    params: { path: { user, id: file.id } },
    parseAs: "arrayBuffer",
  }),
);

await call(POST("/api/conversations/{user}/case", { params, body: { act: "done" } }));
const { error } = await POST("/api/conversations/{user}/case", {
  params,
  body: { act: "urgent", clientId: "late", version: 1 },
});

await call(GET("/api/search", { params: { query: { q: "zoe@example.com" } } }));
const { data: customer } = await call(GET("/api/customers/{user}", { params }));
const conversations = await call(GET("/api/conversations", { params: { query: { limit: 100 } } }));
const history = await call(
  GET("/chatMsg/getHistoryChat/{user}", { params: { ...params, query: { after: 0, limit: 100 } } }),
);
const transcript = await call(
  GET("/api/conversations/{user}/transcript", {
    params: { ...params, query: { format: "json" } },
    parseAs: "text",
  }),
);
await call(GET("/api/customers/{user}/erasure", { params }));

const results = {
  me: (await call(GET("/api/me"))).data?.user,
  fields: [customer.fields, customer.said?.fields],
  fileType: file.type,
  download: [...new Uint8Array(download)],
  refusal: [error?.reason, error?.data && "status" in error.data && error.data.status],
  conversations: conversations.data.length,
  history: history.data.map((message) => message.msg),
  transcript,
  export: await call(GET("/api/customers/{user}/export", { params, parseAs: "text" })),
};
const erase = () => POST("/api/customers/{user}/erasure", { params, body: { confirm: "erase" } });
while (!(await call(erase())).data.done);
console.log(JSON.stringify(results));
