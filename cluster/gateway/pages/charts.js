// Throughput and latency of the last five minutes.

import { $, el, svg } from "./dom.js";
import { count, formatFixed, formatTime } from "./text.js";

const SPAN_S = 300;

/** @param {{interval_s: number, intervals: Interval[]}} stats */
export function drawCharts({ interval_s: step, intervals }) {
  // A whole interval's width each; the one that is still filling up is left out of the rates.
  /** @param {Interval} one */
  const x = (one) => 600 * (1 - one.at_s / SPAN_S);
  const width = (600 * step) / SPAN_S;
  const most = Math.max(5, ...intervals.map((one) => one.answers / step));
  const bars = [drawGridLine(0.5)];
  label($("throughput"), [[57 / 110, `${Math.round(most / 2)} /s`]]);
  for (const one of intervals) {
    const parts = {
      failed: one.cluster_failures,
      program: one.failures - one.cluster_failures,
      bars: one.answers - one.failures,
    };
    let top = 110;
    for (const [kind, responses] of Object.entries(parts)) {
      const height = (104 * responses) / step / most;
      top -= height;
      if (height) bars.push(svg("rect", { class: kind, x: x(one), width: width * 0.8, y: top, height }));
    }
  }
  $("throughput").replaceChildren(...bars);
  const last = intervals
    .filter((one) => one.at_s >= step && one.at_s < 10 + step)
    .reduce((sum, one) => sum + one.answers, 0);
  $("rate").textContent = `${formatFixed(last / 10, 1)} /s`;
  /** @param {number} seconds */
  const y = (seconds) =>
    106 - 100 * Math.min(1, Math.max(0, Math.log10(seconds / 0.0005) / Math.log10(20 / 0.0005)));
  /** @type {[number, string][]} */
  const decades = [
    [0.001, "1 ms"],
    [0.01, "10 ms"],
    [0.1, "100 ms"],
    [1, "1 s"],
    [10, "10 s"],
  ];
  label(
    $("latency"),
    decades.map(([seconds, text]) => [y(seconds) / 110, text]),
  );
  /** @param {"p50" | "p99"} name */
  const curve = (name) =>
    svg("path", {
      class: `curve ${name}`,
      d: intervals
        .map((one, index) => {
          const near = index && intervals[index - 1].at_s - one.at_s < 4 * step;
          return `${near ? "L" : "M"}${(x(one) + width / 2).toFixed(1)} ${y(one[`${name}_s`] ?? 0).toFixed(1)}${near ? "" : "h.01"}`;
        })
        .join(""),
    });
  $("latency").replaceChildren(
    ...decades.map(([seconds]) => drawGridLine(y(seconds) / 110)),
    curve("p99"),
    curve("p50"),
  );
  const recent = intervals.at(-1);
  $("latency-now").textContent = recent ? formatTime(recent.p50_s ?? 0) : "–";
  const total = intervals.reduce((sum, one) => sum + one.answers, 0);
  const cached = intervals.reduce((sum, one) => sum + one.cached, 0);
  $("reading").textContent = total
    ? `${count(total, "response")}, ${Math.round((100 * cached) / total)} % from the cache`
    : "no responses yet";
}

/** Put labels beside a chart: inside it they would be stretched.
 * @type {(drawing: HTMLElement, marks: [number, string][]) => void} */
function label(drawing, marks) {
  const figure = /** @type {HTMLElement} */ (drawing.parentElement);
  for (const old of figure.querySelectorAll(".mark")) old.remove();
  for (const [share, text] of marks) {
    const made = el("span", { class: "mark" }, text);
    const inner = drawing.getBoundingClientRect();
    made.style.top = `${inner.top - figure.getBoundingClientRect().top + inner.height * share}px`;
    figure.append(made);
  }
}

/** @param {number} share of the height */
const drawGridLine = (share) =>
  svg("line", { class: "grid", x1: 0, x2: 600, y1: 110 * share, y2: 110 * share });
