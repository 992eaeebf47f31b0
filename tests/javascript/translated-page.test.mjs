import assert from "node:assert/strict";
import { test } from "node:test";
import { recordText, showsNodes, showsText } from "../../zmqchat/pages/ui/unchanged.js";

const node = (textContent, nodeName = "#text") => ({ textContent, nodeName });

function paragraph(text, className = "") {
  return {
    className,
    childNodes: [node(text)],
    get firstChild() {
      return this.childNodes[0] ?? null;
    },
    get textContent() {
      return this.childNodes.map((child) => child.textContent).join("");
    },
    cloneNode: () => paragraph(text, className),
    isEqualNode(other) {
      return other?.textContent === this.textContent && other.className === this.className;
    },
  };
}

const TRANSLATORS = {
  "with a font element": (element) => element.childNodes.splice(0, 1, node("Zelt", "FONT")),
  "in place": (element) => Object.assign(element.firstChild, { textContent: "Zelt" }),
};

for (const [how, translate] of Object.entries(TRANSLATORS)) {
  test(`a text that is translated ${how} stays until it changes`, () => {
    const element = paragraph("tent");
    recordText(element);
    translate(element);
    assert.equal(showsText(element, "tent"), true);
    assert.equal(showsText(element, "pole"), false);
    assert.equal(showsText(element, ""), false);
  });

  test(`an element that is translated ${how} stays until it changes`, () => {
    const element = paragraph("tent");
    assert.equal(showsNodes([], [element]), false);
    translate(element);
    assert.equal(showsNodes([element], [paragraph("tent")]), true);
    assert.equal(showsNodes([element], [paragraph("pole")]), false);
    assert.equal(showsNodes([element], [paragraph("tent", "failed")]), false);
  });
}

test("a direct write by the page is no translation", () => {
  for (const write of [() => [], () => [node("pole")], (old) => [...old, node("s")]]) {
    const element = paragraph("tent");
    recordText(element);
    element.childNodes = write(element.childNodes);
    assert.equal(showsText(element, "tent"), false);
  }
});
