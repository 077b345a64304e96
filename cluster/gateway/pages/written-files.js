// Adds the files that a program wrote to its project, so that the next run finds them.

import { checkSize, decodeFile } from "./disk.js";
import { measureFiles, parseProject } from "./project.js";
import { fromBase64, listNames } from "./text.js";
import { keepVersions } from "./versions.js";

/** Throws if the project can't take all of the files. An exercise's drafts hold only text.
 * @type {(files: ProjectFile[], written: ReturnedFile[], isExercise: boolean) => ProjectFile[]} */
function mergeFiles(files, written, isExercise) {
  const decoded = written.map(({ name, base64 }) => decodeFile(name, fromBase64(base64), []));
  const byName = new Map(files.map((file) => [file.name, file]));
  for (const file of parseProject({ files: decoded }).files) {
    if (byName.get(file.name)?.access)
      throw new Error(`${file.name} belongs to the exercise, and can't be replaced`);
    if (isExercise && file.base64 !== undefined)
      throw new Error(`${file.name} is binary, and an exercise takes only text`);
    byName.set(file.name, file);
  }
  const merged = [...byName.values()];
  checkSize(measureFiles(merged));
  return merged;
}

/** @type {(playground: import("./playground.js").Playground, ...added: Parameters<FileAdder>) => void} */
export function addWrittenFiles(playground, written, mark) {
  const { project, workspace } = playground;
  const { files: before, deleted } = project;
  project.files = mergeFiles(before, written, workspace.restricted);
  const replaced = keepVersions(project, before).map(({ name }) => name);
  workspace.load(project);
  mark(true);
  // The next edit removes the announcement, so its action can't undo other work.
  const undo = () => {
    project.files = before;
    project.deleted = deleted;
    workspace.load(project);
    mark(false);
  };
  const names = written.map(({ name }) => name);
  const replacement = replaced.length
    ? ` This replaced the earlier ${listNames(replaced)}, which stays under Versions.`
    : "";
  playground.announce(`Added ${listNames(names)} to the project.${replacement}`, { action: ["Undo", undo] });
}
