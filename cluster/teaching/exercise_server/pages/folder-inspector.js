// Asks the gateway about a draft while the teacher types: which values are wrong, and which JUnit tests there are.
// No Java runs for that. The responses never change the draft, so a late one can't bring back a discarded draft.

import { listRows } from "./test-rows.js";

const TYPING_PAUSE_MS = 500;

export class FolderInspector {
  /** The wrong values of assignment.yml. A check would refuse each of them.
   * @type {SettingFault[]} */
  settingFaults = [];
  /** The values that do not fit the tests in the sources. Only a check knows all tests for certain.
   * @type {SettingFault[]} */
  #testFaults = [];
  /** @type {CheckedTest[]} */
  tests = [];
  #gateway;
  #draft;
  #notify;
  #timer = 0;
  #lastRefresh = Promise.resolve();
  /** What the last responses depend on, as JSON. */
  #seen = { settings: "", tests: "" };
  /** The text of assignment.yml with the changes of the fields. */
  #settingsText = "";

  /**
   * @param {TeacherGateway} gateway
   * @param {import("./folder-draft.js").FolderDraft} draft
   * @param {() => void} notify is called after each refresh
   */
  constructor(gateway, draft, notify) {
    this.#gateway = gateway;
    this.#draft = draft;
    this.#notify = notify;
  }

  get faults() {
    return [...this.settingFaults, ...this.#testFaults];
  }

  /** Refresh when the teacher pauses typing. */
  schedule(delay = TYPING_PAUSE_MS) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#enqueue(true), delay);
  }

  /** Bring `settingFaults` up to date. */
  judgeSettings() {
    return this.#enqueue(false);
  }

  /** Take the tests of a check that has passed.
   * @param {CheckedTest[]} tests */
  adopt(tests) {
    this.tests = tests;
    this.#testFaults = [];
    this.#seen.tests = this.#describeTests();
  }

  /** Each request occupies one of the gateway's few readers, so it waits for the request before it.
   * A failure shows nothing, because the next check reports it.
   * @param {boolean} withTests */
  #enqueue(withTests) {
    const refresh = async () => {
      const seen = this.#describeTests();
      await this.#fetchSettings();
      this.#notify();
      if (withTests && !this.settingFaults.length) await this.#fetchTests(seen);
    };
    this.#lastRefresh = this.#lastRefresh
      .then(refresh)
      .catch(() => {})
      .then(this.#notify);
    return this.#lastRefresh;
  }

  async #fetchSettings() {
    const { settingsFile, changes } = this.#draft.state;
    const body = { text: this.#draft.find(settingsFile)?.text ?? "", changes };
    const seen = JSON.stringify(body);
    if (seen === this.#seen.settings) return;
    try {
      /** @type {SettingsText} */
      const { text, faults = [] } = await this.#gateway.call("POST", "v1/authoring/settings", body);
      [this.#settingsText, this.settingFaults, this.#seen.settings] = [text, faults, seen];
    } catch (error) {
      [this.settingFaults, this.#seen.settings] = [[], ""];
      throw error;
    }
  }

  /** The request has the whole folder, so only a change of these things is worth one. */
  #describeTests() {
    const draft = this.#draft;
    const rows = draft.list("rows").map(({ name }) => name);
    const settings = [draft.listNames("calls").length, draft.listNames("hidden")];
    return JSON.stringify([draft.list("junit"), rows, settings]);
  }

  /** @param {string} seen the result of `#describeTests` when the settings were sent */
  async #fetchTests(seen) {
    if (seen === this.#seen.tests) return;
    const draft = this.#draft;
    const rows = listRows(draft);
    if (!draft.list("junit").length && draft.listNames("hidden").every((name) => rows.includes(name))) {
      this.adopt(this.tests.filter(({ kind }) => kind !== "unit")); // the gateway could add nothing
      return;
    }
    const { folder, state } = draft;
    const files = { ...folder.files, [state.settingsFile]: this.#settingsText };
    /** @type {OpenedFolder} */
    const opened = await this.#gateway.call("POST", "v1/authoring/folders", { folder: { ...folder, files } });
    if (seen === this.#seen.tests) return; // a check has been faster
    this.tests = opened.unit_tests ?? [];
    this.#testFaults = opened.faults ?? [];
    this.#seen.tests = opened.errors.length ? "" : seen; // an edit of any other file may remove the errors
  }
}
