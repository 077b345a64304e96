// Copies the diagram into an SVG file. It has only shapes and text, so that slide programs can import it.

import { svg } from "./dom.js";

const MARGIN = 30;
const SIDES = /** @type {const} */ (["Top", "Right", "Bottom", "Left"]);
const TRANSPARENT = "rgba(0, 0, 0, 0)";

/** Split a text where the browser has wrapped it.
 * @type {(node: Text) => {text: string, place: DOMRect}[]} */
function listLines(node) {
  const range = new Range();
  range.selectNodeContents(node);
  if (range.getClientRects().length < 2) return [{ text: node.data, place: range.getBoundingClientRect() }];
  /** @type {{text: string, place: DOMRect}[]} */
  const lines = [];
  let offset = 0;
  for (const character of node.data) {
    range.setStart(node, offset);
    offset += character.length;
    range.setEnd(node, offset);
    const place = range.getBoundingClientRect();
    const last = lines.at(-1);
    if (last && place.y < last.place.y + last.place.height / 2) last.text += character;
    else lines.push({ text: character, place });
  }
  return lines;
}

/** @type {(node: Text, style: CSSStyleDeclaration, origin: DOMRect) => SVGElement[]} */
function copyText(node, style, origin) {
  return listLines(node).map(({ text, place }) => {
    const attributes = {
      x: place.x - origin.x,
      y: place.y - origin.y + 0.8 * place.height,
      fill: style.color,
      "font-family": style.fontFamily,
      "font-size": style.fontSize,
      "font-style": style.fontStyle,
      "font-weight": style.fontWeight,
    };
    // XML has no notation for these characters.
    return svg("text", attributes, text.replace(/[\p{Cc}\p{Cs}\ufffe\uffff]/gu, " "));
  });
}

/** @type {(element: HTMLElement, origin: DOMRect) => SVGElement[]} */
function copyElement(element, origin) {
  if (element.classList.contains("hidden")) return [];
  const style = getComputedStyle(element);
  const { left, top, width, height } = element.getBoundingClientRect();
  const x = left - origin.x;
  const y = top - origin.y;
  const rx = element.classList.contains("dot") ? width / 2 : 0;
  const shapes = [];
  if (style.backgroundColor !== TRANSPARENT)
    shapes.push(svg("rect", { x, y, width, height, rx, fill: style.backgroundColor }));
  for (const child of element.childNodes) {
    if (child instanceof HTMLElement) shapes.push(...copyElement(child, origin));
    else if (child instanceof Text && child.data.trim()) shapes.push(...copyText(child, style, origin));
  }
  const edges = {
    Top: `M${x} ${y}h${width}`,
    Right: `M${x + width} ${y}v${height}`,
    Bottom: `M${x} ${y + height}h${width}`,
    Left: `M${x} ${y}v${height}`,
  };
  // A shadow separates the cells of an array.
  const isCell = element.matches(".cells > div, .children > div");
  for (const side of SIDES) {
    if (style[`border${side}Width`] !== "0px" || (isCell && side === "Right"))
      shapes.push(svg("path", { d: edges[side], stroke: style[`border${isCell ? "Top" : side}Color`] }));
  }
  return shapes;
}

/** Return a copy of the arrows in which attributes replace the style sheet.
 * @param {Element} arrows */
function copyArrows(arrows) {
  const copy = svg("g", {}, ...[...arrows.children].map((child) => child.cloneNode(true)));
  const copies = copy.querySelectorAll("path, polygon");
  for (const [index, original] of [...arrows.querySelectorAll("path, polygon")].entries()) {
    const { color, strokeWidth } = getComputedStyle(original);
    const isLine = original.tagName === "path";
    copies[index].setAttribute("fill", isLine ? "none" : color);
    copies[index].setAttribute("stroke", isLine ? color : "none");
    copies[index].setAttribute("stroke-width", strokeWidth);
  }
  return copy;
}

/** Return the text of an SVG file with a canvas, which must not be scaled.
 * @type {(canvas: HTMLElement, size: {width: number, height: number}, title: string) => string} */
export function exportSvg(canvas, { width, height }, title) {
  const origin = canvas.getBoundingClientRect();
  const background = getComputedStyle(canvas.querySelector(".box") ?? canvas).backgroundColor;
  const area = { x: -MARGIN / 2, y: -MARGIN, width, height };
  const picture = svg(
    "svg",
    { width, height, viewBox: Object.values(area).join(" ") },
    svg("title", {}, title.replace(/[\p{Cc}\p{Cs}]/gu, " ")),
    svg("rect", { ...area, fill: background }),
  );
  picture.setAttribute("xml:space", "preserve");
  for (const part of canvas.children) {
    if (part instanceof HTMLElement) for (const shape of copyElement(part, origin)) picture.append(shape);
    else picture.append(copyArrows(part));
  }
  return new XMLSerializer().serializeToString(picture);
}
