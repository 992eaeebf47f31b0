import assert from "node:assert/strict";
import { test } from "node:test";
import { trimSignature } from "../../zmqchat/pages/desk/letters/signature.js";
import { fromHtml } from "../../zmqchat/pages/shell/replies/pasted-text.js";

test("a signature loses the lines with which the text ends", () => {
  const signature = "Regards\nWool\n\nMill Lane";
  assert.equal(trimSignature(signature, "Yes.\n\nRegards \n\nWool\n"), "Mill Lane");
  assert.equal(trimSignature(signature, "Regards\nWool\nMill Lane"), "");
  for (const text of ["", "Best Regards", "Regards\nWool\nPS: no"])
    assert.equal(trimSignature(signature, text), signature);
});

test("a pasted table has each amount once", () => {
  const table = `<table><tr><td>Item</td><td>Price</td><td>Shipping</td></tr>
    <tr><td>Tent</td><td>200</td><td rowspan=2>15</td></tr>
    <tr><td>Pole</td><td>30</td></tr>
    <tr><td>Total</td><td colspan=2>245</td></tr></table>`;
  const readRows = (options) => fromHtml(table, options).split("\n").slice(2);
  assert.deepEqual(readRows(), ["| Tent | 200 | 15 |", "| Pole | 30 |  |", "| Total | 245 |  |"]);
  assert.equal(readRows({ repeatsMerged: true })[1], "| Pole | 30 | 15 |");
});
