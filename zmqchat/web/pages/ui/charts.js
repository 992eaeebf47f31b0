/** Small SVG charts: a line chart and a network graph. Their data is also shown as text. */

const SVG = "http://www.w3.org/2000/svg";
const WIDTH = 300;
const HEIGHT = 60;
const MIDDLE = { x: 200, y: 130 };

/**
 * @typedef {object} Point
 * @property {string} name
 * @property {boolean} isGood
 *
 * @typedef {object} Line
 * @property {string} from
 * @property {string} to
 * @property {boolean} isGood
 */

/**
 * @param {string} tag
 * @param {Record<string, string | number>} attributes
 * @param {...(Node | string)} children
 */
function shape(tag, attributes, ...children) {
  const element = document.createElementNS(SVG, tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
  element.append(...children);
  return element;
}

/**
 * Draw a time series, with the newest value on the right.
 * @param {number[]} values
 * @param {number} most number of values that fit
 */
export function lineChart(values, most) {
  const highest = Math.max(...values, 0) || 1;
  const points = values.map((value, index) => {
    const x = WIDTH - ((values.length - 1 - index) * WIDTH) / (most - 1);
    return `${x.toFixed(1)},${(HEIGHT - 2 - ((HEIGHT - 4) * value) / highest).toFixed(1)}`;
  });
  const box = { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none" };
  return shape("svg", box, shape("polyline", { points: points.join(" ") }));
}

/**
 * Draw points on a circle, the `inner` ones within, and lines between them.
 * @param {Point[]} outer
 * @param {Point[]} inner
 * @param {Line[]} lines
 */
export function network(outer, inner, lines) {
  const places = new Map([...around(outer, 150, 95), ...around(inner, 45, 0)]);
  const drawn = lines.flatMap(({ from, to, isGood }) => {
    const [a, b] = [places.get(from), places.get(to)];
    if (a === undefined || b === undefined) return [];
    const ends = { x1: a.x, y1: a.y, x2: b.x, y2: b.y };
    return [shape("line", { ...ends, class: isGood ? "good" : "bad" })];
  });
  const named = [...outer, ...inner].map(({ name, isGood }) => {
    const { x, y } = places.get(name) ?? MIDDLE;
    const circle = shape("circle", { cx: x, cy: y, r: 22, class: isGood ? "good" : "bad" });
    return shape("g", {}, circle, shape("text", { x, y: y + 5 }, name));
  });
  return shape("svg", { viewBox: "0 0 400 260" }, ...drawn, ...named);
}

/**
 * @param {Point[]} points
 * @param {number} width
 * @param {number} height
 * @returns {[string, {x: number, y: number}][]}
 */
function around(points, width, height) {
  if (points.length === 1 && height === 0) return [[points[0].name, MIDDLE]];
  return points.map(({ name }, index) => {
    const angle = (2 * Math.PI * index) / points.length - Math.PI / 2 - (height ? 0 : Math.PI / 2);
    return [
      name,
      { x: MIDDLE.x + width * Math.cos(angle), y: MIDDLE.y + height * Math.sin(angle) },
    ];
  });
}
