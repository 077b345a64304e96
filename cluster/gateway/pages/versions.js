// Keeps the earlier version of a file that something replaces or removes, so that its author can restore it.
// The versions are a part of the project, in the field `deleted`. No link, download or request has them.

const VERSIONS_MAX = 50;
const CHARACTERS_MAX = 16 * 2 ** 20;

/** @type {(one: ProjectFile, other: ProjectFile) => boolean} */
const isSame = (one, other) =>
  one.name === other.name && one.text === other.text && one.base64 === other.base64;

/** @param {ProjectFile[]} files */
const measure = (files) => files.reduce((sum, file) => sum + (file.base64 ?? file.text).length, 0);

/** Keep those of the earlier files that the project no longer has unchanged, and return their versions.
 * The oldest versions make room, but never those that are added now.
 * @type {(project: Project, earlier: ProjectFile[]) => FileVersion[]} */
export function keepVersions(project, earlier) {
  const lost = earlier.filter((file) => !file.access && !project.files.some((each) => isSame(each, file)));
  const versions = project.deleted ?? [];
  // A version that is kept again stays the same object, which an Undo button may refer to.
  /** @type {FileVersion[]} */
  const added = lost.map((file) =>
    Object.assign(versions.find((each) => isSame(each, file)) ?? { ...file }, { time: Date.now() }),
  );
  const older = versions.filter((version) => !added.includes(version));
  const isFull = () =>
    older.length + added.length > VERSIONS_MAX || measure(older) + measure(added) > CHARACTERS_MAX;
  while (older.length && isFull()) older.shift();
  if (added.length) project.deleted = [...older, ...added];
  return added;
}

/** Keep what a project has lost since an earlier state. Its prepared input and its arguments become files.
 * Return the rest of that state, which a later edit may still replace.
 * @type {(project: Project, earlier: Project) => Project} */
export function keepEarlierState(project, earlier) {
  const fields = /** @type {const} */ (["stdin", "args"]);
  const changed = fields.filter((field) => earlier[field] && earlier[field] !== project[field]);
  const texts = changed.map((field) => ({ name: `${field}.txt`, text: earlier[field] }));
  const kept = keepVersions(project, [...texts, ...earlier.files]);
  const files = earlier.files.filter((file) => !kept.some((each) => isSame(each, file)));
  return { ...earlier, ...Object.fromEntries(changed.map((field) => [field, ""])), files };
}

/** Return a menu's label for a version. Those that earlier releases stored have no time.
 * @type {(subject: string, time?: number) => string} */
export const labelVersion = (subject, time) =>
  `Restore ${subject}${time ? ` (${new Date(time).toLocaleString([], { dateStyle: "medium", timeStyle: "medium" })})` : ""}`;
