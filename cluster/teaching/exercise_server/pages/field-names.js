// The names that the editor's fields have on the screen, by their places in assignment.yml.

/** @type {Record<string, string>} */
const NAMES = {
  title: "Title",
  hidden: "Hidden tests",
  calls: "Calls",
  show: "Give this file to students",
  sealed: "Show nothing of the hidden tests",
  out_of: "Total points",
  points: "Points of each test",
  manual: "Parts that you mark",
  "limits.cpu_s": "Time limit",
  "limits.wall_s": "Elapsed time",
};

/** Return the name of a setting's field, such as “Time limit” for `limits.cpu_s`; empty if it has no field.
 * @param {string} setting */
export function nameField(setting) {
  if (Object.hasOwn(NAMES, setting)) return `“${NAMES[setting]}”`;
  const [, key, entry] = /^(points|manual)\.(.*)$/.exec(setting) ?? [];
  if (key) return `“${NAMES[key]}”${entry && `, ${entry}`}`;
  const call = /^calls(?:\[(\d+)\]|\.(\d+))$/.exec(setting);
  return call ? `“${NAMES.calls}”, call ${Number(call[1] ?? call[2]) + 1}` : "";
}
