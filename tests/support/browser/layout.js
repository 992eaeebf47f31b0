/** Lists the layout defects of the open dialog, or else of the page. */
() => {
  const TOLERANCE_PX = 2;
  const STACKED = ".bell, [role=tab]"; // badges
  const root = [...document.querySelectorAll(":modal")].at(-1) ?? document.body;
  const style = getComputedStyle;
  const box = (element) => element.getBoundingClientRect();
  const lineage = (element) =>
    element === root ? [root] : [element, ...lineage(element.parentElement)];
  const describe = (element) =>
    `${element.localName}#${element.id}.${element.className} "${element.textContent.trim().slice(0, 30)}"`;
  const isVisible = (element) =>
    element instanceof HTMLElement &&
    element.checkVisibility({ visibilityProperty: true, opacityProperty: true }) &&
    lineage(element).every((parent) => style(parent).clipPath === "none");
  const elements = [root, ...root.querySelectorAll("*")].filter(isVisible);
  const defects = new Set();

  /** Return the rectangles of the element's own words, or that of a field or icon. */
  function contents(element) {
    if (element.matches("input:not([type=checkbox]), select, textarea, .icon")) return [box(element)];
    if (style(element).color === "rgba(0, 0, 0, 0)") return [];
    const texts = [...element.childNodes].filter((node) => node instanceof Text);
    const words = texts.flatMap((text) =>
      [...text.data.matchAll(/\S+/g)].flatMap(({ 0: word, index }) => {
        const range = new Range();
        range.setStart(text, index);
        range.setEnd(text, index + word.length);
        return [...range.getClientRects()];
      }),
    );
    const size = parseFloat(style(element).fontSize); // excludes the font's line spacing
    return words.map(({ x, y, width, height }) => new DOMRect(x, y + (height - size) / 2, width, size));
  }

  function intersect(a, b) {
    const [x, y] = [Math.max(a.left, b.left), Math.max(a.top, b.top)];
    const [width, height] = [Math.min(a.right, b.right) - x, Math.min(a.bottom, b.bottom) - y];
    return Math.min(width, height) > TOLERANCE_PX ? new DOMRect(x, y, width, height) : null;
  }

  /** Report content that leaves its button or is clipped. Return its visible part. */
  function checkClipping(element, rect) {
    let [scrollsX, scrollsY] = [false, false];
    let visible = rect;
    for (const parent of lineage(element)) {
      const { overflowY, textOverflow, position } = style(parent);
      if (overflowY !== "visible" || parent.matches("button")) {
        const { left, right, top, bottom } = box(parent);
        // Only code, tables and tabs may scroll sideways, and only what users wrote may be shortened.
        scrollsX ||= overflowY === "auto" && parent.matches("pre, :has(> table), [role=tablist]");
        scrollsX ||= textOverflow === "ellipsis" && element.closest("bdi, .bell-quote") !== null;
        scrollsY ||= overflowY === "auto";
        const elided = textOverflow === "ellipsis" ? parent.scrollWidth - parent.clientWidth : 0;
        const excessX = scrollsX ? 0 : Math.max(left - rect.left, rect.right - right, elided);
        const excessY = scrollsY ? 0 : Math.max(top - rect.top, rect.bottom - bottom);
        if (Math.max(excessX, excessY) > TOLERANCE_PX) defects.add(`cut off: ${describe(element)}`);
        visible &&= intersect(visible, box(parent));
      }
      if (position === "fixed") break;
    }
    if (visible && Math.max(-visible.left, visible.right - innerWidth) > TOLERANCE_PX) {
      defects.add(`off screen: ${describe(element)}`);
    }
    return visible;
  }

  /** Menus, toasts and sticky headings cover the page on purpose. */
  function layerOf(element) {
    return lineage(element).find((parent) => style(parent).zIndex !== "auto");
  }

  function checkOverlaps(parts) {
    for (const [index, a] of parts.entries()) {
      for (const b of parts.slice(index + 1)) {
        if (a.element === b.element || !intersect(a.rect, b.rect)) continue;
        if (layerOf(a.element) !== layerOf(b.element) || a.element.closest(STACKED)) continue;
        defects.add(`overlap: ${describe(a.element)} and ${describe(b.element)}`);
      }
    }
  }

  /** Every box must be the mirror image of its left-to-right layout. */
  function checkMirroring() {
    const isInText = (element) => style(element).display.startsWith("inline");
    // Key combinations read from left to right in every language.
    const hasOwnDirection = (element) => element.parentElement.closest("body [dir], bdi, .keys");
    const boxes = elements.filter((element) => !lineage(element).some(isInText) && !hasOwnDirection(element));
    const starts = boxes.map((element) => innerWidth - box(element).right);
    document.dir = "ltr";
    const moved = boxes.filter((element, at) => Math.abs(box(element).left - starts[at]) > TOLERANCE_PX);
    document.dir = "rtl";
    for (const element of moved) {
      if (!moved.includes(element.parentElement)) defects.add(`not mirrored: ${describe(element)}`);
    }
  }

  const parts = elements.flatMap((element) =>
    contents(element).map((rect) => ({ element, rect: checkClipping(element, rect) })),
  );
  checkOverlaps(parts.filter(({ rect }) => rect));
  if (document.dir === "rtl") checkMirroring();
  return [...defects];
}
