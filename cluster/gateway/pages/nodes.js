// The dashboard's view of the nodes: a ring, a table, their faults, and recent changes.

import { $, el, svg } from "./dom.js";
import { formatFixed } from "./text.js";

/** @type {ClusterInfo | null} */
let before = null;

/** The words for causes; each other cause is its own word.
 * @type {Record<string, string>} */
const CAUSES = {
  host: "can't run programs",
  jdk: "damaged JDK",
  disk: "disk fails",
  slow_disk: "disk stalls",
  slow_link: "slow link",
  store: "job store fails",
  no_channel: "not connected",
  no_heartbeats: "no heartbeats",
  unreached: "unreached",
  no_vote: "no vote",
  duplicate_id: "duplicate id",
  duplicate_address: "duplicate address",
  quota: "quota full",
  preparing: "starting",
};

/** @param {NodeInfo} node */
const isDown = ({ status, state }) => state === "LEFT" || status === "FAILED" || status === "UNKNOWN";

/** @type {(node: NodeInfo, view: ClusterInfo) => string} */
function kindOf(node, view) {
  if (node.state === "LEFT") return "off";
  if (isDown(node)) return "bad";
  if (node.id === view.leader) return "lead";
  if (node.status === "SUSPECT" || node.state === "LOOKING" || node.faults.length) return "warn";
  return node.role === "gateway" ? "gate" : "good";
}

/** @type {(node: NodeInfo, view: ClusterInfo) => string} */
function wordOf(node, view) {
  if (node.state === "LEFT") return "stopped";
  if (node.status === "FAILED") return "failed";
  if (node.status === "UNKNOWN") return "unknown";
  if (node.id === view.leader) return "leader";
  if (node.status === "SUSPECT") return "suspect";
  if (node.draining) return "stopping";
  if (node.faults.length) return CAUSES[node.faults[0].cause] ?? node.faults[0].cause;
  if (node.role === "gateway") return "gateway";
  return (node.state ?? "alive").toLowerCase();
}

/** @type {(text: string, kind: string) => void} */
function news(text, kind) {
  $("news").prepend(
    el("li", { class: kind }, el("time", {}, new Date().toLocaleTimeString([], { hour12: false })), text),
  );
  while ($("news").children.length > 5) $("news").lastChild?.remove();
}

/** @type {(view: ClusterInfo) => void} */
function compare(view) {
  if (before) {
    if (view.leader !== before.leader) {
      if (view.leader === null) news("no leader", "bad");
      else news(`node ${view.leader} leads, epoch ${view.epoch}`, "lead");
    }
    const was = new Map(before.nodes.map((node) => [node.id, isDown(node)]));
    for (const node of view.nodes) {
      const down = isDown(node);
      if (was.get(node.id) === false && down)
        news(`node ${node.id} ${node.state === "LEFT" ? "was stopped" : "failed"}`, kindOf(node, view));
      if (was.get(node.id) === true && !down) news(`node ${node.id} is back`, "good");
    }
  }
  before = view;
}

/** @type {(view: ClusterInfo) => void} */
function ring(view) {
  const leader = view.nodes.find((node) => node.id === view.leader);
  const gateways = view.nodes.filter((node) => node.role === "gateway");
  const others = view.nodes.filter((node) => node !== leader && node.role !== "gateway");
  const places = new Map();
  if (leader) places.set(leader, [0, 0]);
  const around = [...gateways, ...others];
  around.forEach((node, index) => {
    const turn = (index / around.length) * 2 * Math.PI - Math.PI / 2;
    places.set(node, [112 * Math.cos(turn), 76 * Math.sin(turn)]);
  });
  const size = Math.max(6, Math.min(18, 190 / (around.length + 1)));
  const edges = (leader ? around : []).map((node) => {
    const [x, y] = places.get(node);
    return svg("line", { x1: 0, y1: 0, x2: x, y2: y, class: isDown(node) ? "edge" : "edge live" });
  });
  const dots = [...places].map(([node, [x, y]]) => {
    const group = svg("g", { class: kindOf(node, view) });
    group.append(
      svg("circle", { cx: x, cy: y, r: node === leader ? size * 1.25 : size }),
      svg("text", { x, y: y + 0.5 }, size < 9 ? "" : String(node.id)),
      svg(
        "text",
        { x, y: y < -30 ? y - size - 10 : y + size + (node === leader ? 15 : 11), class: "word" },
        size < 14 ? "" : wordOf(node, view),
      ),
    );
    return group;
  });
  $("ring").replaceChildren(...edges, ...dots);
}

/** @type {(node: NodeInfo, view: ClusterInfo) => HTMLElement} */
function row(node, view) {
  const kind = kindOf(node, view);
  const age = node.heartbeat_age_s;
  const ago = age === null ? "–" : age < 100 ? `${formatFixed(age, 1)} s ago` : "long ago";
  const pips = el("span", { class: "pips" });
  for (let slot = 0; slot < Math.min(node.slots, 16); slot += 1)
    pips.append(el("i", slot < node.running ? { class: "on" } : {}));
  const waiting = [
    node.waiting && `${node.waiting} waiting for input`,
    node.queued && `${node.queued} queued`,
  ];
  const note = el("small", {}, waiting.filter(Boolean).join(", "));
  const title = `${node.running} of ${node.slots} slots busy`;
  const load = isDown(node) || !node.slots ? "–" : el("span", { title }, pips, note);
  return el(
    "tr",
    { class: kind, "data-node": node.id },
    el("td", {}, `${node.id} `, el("small", {}, node.host)),
    el("td", {}, node.software || "–"),
    el("td", { class: "word" }, wordOf(node, view)),
    el("td", {}, node.id === view.node ? "this node" : ago),
    el("td", {}, node.role === "gateway" ? "–" : String(node.usable_slots)),
    el("td", {}, load),
  );
}

/** @type {(view: ClusterInfo) => void} */
function drawFaults(view) {
  const items = view.nodes.flatMap((node) =>
    node.faults.map(({ cause, detail }) =>
      el("li", {}, el("b", {}, `Node ${node.id}, ${CAUSES[cause] ?? cause}: `), detail),
    ),
  );
  const warnings = view.nodes.flatMap((node) =>
    (node.warnings ?? []).map((text) => el("li", {}, el("b", {}, `Node ${node.id}, warning: `), text)),
  );
  $("faults").replaceChildren(...items, ...warnings);
}

/** @type {(milliseconds: number | null | undefined) => string} */
const formatMilliseconds = (milliseconds) => (typeof milliseconds === "number" ? `${milliseconds} ms` : "–");

/** @type {(node: NodeInfo) => HTMLElement} */
function buildLatencyRow({ id, latency }) {
  const pauses = latency?.pauses ? `${latency.pauses}, up to ${latency.pause_ms} ms` : "0";
  const cells = [
    String(id),
    formatMilliseconds(latency?.rtt_ms),
    latency ? `${latency.loss_percent ?? 0} %` : "–",
    formatMilliseconds(latency?.fsync_ms),
    latency ? pauses : "–",
  ];
  return el("tr", {}, ...cells.map((text) => el("td", {}, text)));
}

/** Draw the nodes, and return those that are alive.
 * @param {ClusterInfo} view */
export function drawNodes(view) {
  compare(view);
  ring(view);
  drawFaults(view);
  $("nodes").replaceChildren(...view.nodes.map((node) => row(node, view)));
  $("node-latency").replaceChildren(...view.nodes.map(buildLatencyRow));
  return view.nodes.filter((node) => !isDown(node));
}
