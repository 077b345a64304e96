// The request for a trace. Unlike the rest of this folder, every playground loads it.

import { codeOf } from "./java-text.js";
import { isTest, isVisible, runRequest, testRequest } from "./project.js";

/** A trace shows the values of all code that runs, so a project with hidden tests has no traces of tests.
 * @param {Project} project */
export const mayTraceTests = ({ files }) => files.filter(isTest).every(isVisible);

/** Return a test's name as `trace.test` takes it.
 * @param {ShownTest} test */
export const nameTest = (test) => `${test.class}.${test.name.split(/[([]/)[0]}`;

const USES_CHANCE = /random|shuffle/i;

/** The sources of values that no seed fixes, as far as code shows them. */
const UNSEEDED = [
  { name: "the numbers of SecureRandom", pattern: /\bSecureRandom\b/ },
  { name: "random UUIDs", pattern: /\brandomUUID\b/ },
  {
    name: "the time",
    pattern: /\b(?:currentTimeMillis|nanoTime|Calendar\.getInstance)\b|\.now\(|\bnew Date\(\)/,
  },
];

/** Name the values of a program that Step can't repeat; empty if its code shows none.
 * @param {Project} project */
function nameUnseeded({ files }) {
  const sources = files.filter(({ name }) => name.endsWith(".java"));
  const code = sources.map(({ text }) => codeOf(text)).join("\n");
  const used = UNSEEDED.filter(({ pattern }) => pattern.test(code));
  return used.map(({ name }) => name).join(" or ");
}

/** Say why a trace may not show the run that its reader expects; empty if there is no sign of that.
 * @type {(project: Project, differs: boolean) => string} */
export function explainOtherRun(project, differs) {
  const unseeded = nameUnseeded(project);
  if (differs) {
    const causes = unseeded || "SecureRandom, the time, identity hash codes or the order of threads";
    return `These steps differ from your last run. Step can't repeat ${causes}.`;
  }
  return unseeded && `Step can't repeat ${unseeded}, so these steps may differ from an earlier run.`;
}

/** A run that Step can repeat: its seed and its typed input, and what it printed. */
export class Replay {
  seed = Math.floor(Math.random() * 2 ** 32);
  typed = "";
  stdout = "";
  /** Empty if the run was stopped, or has not ended. */
  verdict = "";
  /** The run's request; the output of another one is no reference. */
  #request;

  /** @param {Project | null} project null if nothing has run */
  constructor(project = null) {
    this.#request = project && JSON.stringify(runRequest(project));
  }

  /** Return a request's `seed`. A program without random numbers needs none, so its result may be cached.
   * @param {Project} project */
  seedField({ files }) {
    return files.some(({ text }) => USES_CHANCE.test(text)) ? { seed: this.seed } : {};
  }

  /** Whether a trace of the same program took another course. A stop or a limit only shortens the output.
   * @type {(project: Project, result: ProgramResult) => boolean} */
  differsFrom(project, { verdict, runs }) {
    const traced = runs.at(0)?.stdout;
    if (traced === undefined || this.#request !== JSON.stringify(runRequest(project))) return false;
    if ([verdict, this.verdict].every((each) => ["ok", "runtime_error"].includes(each)))
      return verdict !== this.verdict || traced !== this.stdout;
    return !traced.startsWith(this.stdout) && !this.stdout.startsWith(traced);
  }
}

/** A traced program can't wait for the keyboard: without prepared input, it gets what was typed.
 * @type {(project: Project, choice: TraceChoice, replay: Replay) => object} */
export function traceRequest(project, { test, last }, replay) {
  const isTyped = !test && !project.stdin && replay.typed !== "";
  const trace = {
    keep: last ? "last" : "first",
    ...(test && { test }),
    ...(isTyped && { typed_input: true }),
  };
  const request = test ? testRequest(project) : { stdin: replay.typed, ...runRequest(project) };
  return { ...request, ...replay.seedField(project), trace };
}
