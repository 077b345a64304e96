// The cluster dashboard.

import { requireBrowser } from "./browser.js";
import { drawCharts } from "./charts.js";
import { $ } from "./dom.js";
import { Gateway, OWN_URL } from "./gateway.js";
import { setUpHeader } from "./header.js";
import { LogView } from "./logs.js";
import { drawNodes } from "./nodes.js";
import { count, formatSize, formatTime } from "./text.js";

/** A host that is down may refuse nothing, and just stay silent. */
const SILENCE_MS = 5000;

requireBrowser();
const gateway = new Gateway(OWN_URL);
const log = new LogView(gateway);

/** Repeat a request, but not while one is pending or the page is hidden.
 * @type {(milliseconds: number, update: () => Promise<unknown>) => Promise<void>} */
async function poll(milliseconds, update) {
  if (!document.hidden) await update().catch(() => {});
  setTimeout(() => poll(milliseconds, update), milliseconds);
}

/** @type {(id: string, value: string, note: string, kind?: string) => void} */
function drawTile(id, value, note, kind = "") {
  const [, valueElement, noteElement] = $(id).children;
  $(id).className = `tile ${kind}`;
  // An unchanged text is not written, or a screen reader would repeat it.
  if (valueElement.textContent !== value) valueElement.textContent = value;
  if (noteElement.textContent !== note) noteElement.textContent = note;
}

/** @type {(view: ClusterInfo, alive: number) => void} */
function drawState(view, alive) {
  if (!view.ready) return drawTile("state", "Not ready", view.not_ready_reason, "bad");
  if (view.outage) return drawTile("state", "Unavailable", view.outage, "bad");
  const note = `${alive} of ${count(view.nodes.length, "node")} alive\ntolerates ${count(view.tolerated_failures, "more failure")}`;
  const isHealthy = view.health === "healthy";
  drawTile("state", isHealthy ? "Serving" : "Serving, degraded", note, isHealthy ? "good" : "warn");
}

/** @type {(view: ClusterInfo) => string[]} */
function listDatabaseRemarks({ database }) {
  if (!database) return [];
  const hostFaults = (database.hosts ?? []).flatMap(({ name, faults }) =>
    (faults ?? []).map(({ detail }) => `database host ${name}: ${detail}`),
  );
  const faults = (database.faults ?? []).map((text) => `database: ${text}`);
  return [...faults, ...hostFaults, ...(database.warnings ?? [])];
}

/** @type {(view: ClusterInfo) => void} */
function drawLoad({ load }) {
  $("refusals").hidden = !load?.refused;
  if (!load) return drawTile("wait", "–", "no report from a leader");
  const age = load.long_waiting ? `, the oldest for ${load.long_wait_s}\u00a0s` : "";
  const lines = [
    `${count(load.short_waiting, "short job")} waiting`,
    `${count(load.long_waiting, "long job")} waiting${age}`,
  ];
  drawTile("wait", `${load.short_wait_s} s`, lines.join("\n"));
  drawTile("refusals", count(load.refused, "job"), load.warning, load.refused ? "bad" : "");
}

async function updateCluster() {
  /** @type {ClusterInfo | null} */
  const view = await gateway.json("v1/cluster", SILENCE_MS).catch(() => null);
  $("dashboard").classList.toggle("unreachable", !view);
  if (!view)
    return drawTile("state", "No response", "The gateway can't be reached. This page keeps trying.", "bad");
  const alive = drawNodes(view);
  drawState(view, alive.length);
  /** @param {"running" | "waiting"} field */
  const sum = (field) => alive.reduce((total, node) => total + node[field], 0);
  if (view.leader === null) drawTile("leader", "None", "a majority of the voters must elect one", "bad");
  else drawTile("leader", `Node ${view.leader}`, `epoch ${view.epoch}`);
  const longJobs = view.load ? `\n${count(view.load.long_running, "long job")}` : "";
  drawTile(
    "slots",
    String(sum("running") + sum("waiting")),
    `${sum("waiting")} waiting for input\n${sum("running")} of ${count(view.usable_slots, "usable slot")} busy${longJobs}`,
  );
  drawLoad(view);
  const store = view.job_store;
  if (store) {
    const age = store.backlog ? `the oldest for ${formatTime(store.oldest_s)}` : "no stored job is waiting";
    const standbys = store.replication
      ? [`database with ${count(store.replication.standbys, "standby")}`]
      : [];
    const warnings = [...(store.warnings ?? []), ...listDatabaseRemarks(view)];
    const lines = [...(store.ok ? [age, ...standbys] : [store.error]), ...warnings];
    drawTile(
      "backlog",
      count(store.backlog, "job"),
      lines.join("\n"),
      store.ok && !warnings.length ? "" : "bad",
    );
  }
  $("name").textContent = `cluster name: ${view.cluster}`;
  log.setNodes(view);
}

async function updateRuntimes() {
  /** @type {Runtimes} */
  const { runtimes, limits } = await gateway.json("v1/runtimes");
  const java = runtimes.map(({ version }) => `Java ${version}`).join(", ") || "no JDK yet";
  $("runtime").textContent =
    `${java} · each run: ${limits.wall_s} s, ${limits.cpu_s} s of CPU time, ${formatSize(limits.memory_bytes)}`;
}

setUpHeader(gateway);
poll(1000, updateCluster);
poll(2000, async () => drawCharts(await gateway.json("v1/stats")));
poll(2000, async () => log.live && log.update());
poll(15_000, updateRuntimes);
