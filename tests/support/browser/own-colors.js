// Returns the elements whose contrast axe must judge: all texts, except those in a plain colour on
// an ancestor's plain background, with enough contrast for any font size.
() => {
  const MIN_CONTRAST = 4.5;
  const TRANSPARENT = "rgba(0, 0, 0, 0)";

  /** WCAG's relative luminance; NaN for a translucent or mixed colour. */
  function luminance(color) {
    const channels = /^rgb\((\d+), (\d+), (\d+)\)$/.exec(color)?.slice(1) ?? [];
    const [red, green, blue] = channels
      .map((value) => value / 255)
      .map((value) => (value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4));
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
  }

  function contrast(...colors) {
    const values = colors.map((color) => luminance(color) + 0.05);
    return Math.max(...values) / Math.min(...values);
  }

  function overlap(one, other) {
    const [a, b] = [one.getBoundingClientRect(), other.getBoundingClientRect()];
    return a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
  }

  const styles = new Map(
    [...document.querySelectorAll("*")].map((element) => [element, getComputedStyle(element)]),
  );
  const visible = [...styles.keys()].filter((element) => element.checkVisibility());
  const painted = visible.filter((element) => styles.get(element).backgroundColor !== TRANSPARENT);

  function hasText(element) {
    const isText = (node) => node.nodeType === Node.TEXT_NODE && node.data.trim();
    return element.matches("input, select, textarea") || [...element.childNodes].some(isText);
  }

  function isPlain(element) {
    const ancestors = [];
    for (let one = element; one; one = one.parentElement) ancestors.push(one);
    const ground = ancestors.find((one) => painted.includes(one));
    const { textShadow, webkitTextFillColor } = styles.get(element);
    const isLayer = (one) =>
      ground.contains(one) && !one.contains(element) && overlap(one, element);
    return (
      ground &&
      textShadow === "none" &&
      ancestors.every((one) => styles.get(one).opacity === "1") &&
      contrast(webkitTextFillColor, styles.get(ground).backgroundColor) >= MIN_CONTRAST &&
      !painted.some(isLayer)
    );
  }

  function isLinkByColorAlone(element) {
    const { display, textDecorationLine } = styles.get(element);
    const isLink = element.matches("a[href], [role=link]");
    return isLink && display.startsWith("inline") && textDecorationLine === "none";
  }

  return visible.filter(
    (element) =>
      element.shadowRoot ||
      isLinkByColorAlone(element) ||
      (hasText(element) && !element.closest(":disabled, .unseen") && !isPlain(element)),
  );
};
