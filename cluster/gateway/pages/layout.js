// The rules that give each path of a project a purpose, as in cluster/projects/layout.py and model.py.
// tests/support/projects/project_layouts.json keeps both in agreement.

export const PLAIN = "plain folder";

const BUILD_OUTPUT = /^(?:target|build|bin|out|dist)\//i;
const LIBRARY = /^[^/]*$|(?:^|\/)(?:\+?libs|lib|javalib|library|libraries|jars)\//i;
const GENERATED = /(?:\.class|\.ctxt|\.iml|package\.bluej|~|(?:^|\/)(?:module|package)-info\.java)$/;
const TEST_FRAMEWORK_JAR = new RegExp(
  "(?:^|/)(?:(?:junit4?|junit-(?:jupiter(?:-(?:api|engine|params|migrationsupport))?|platform-[a-z-]+|vintage-engine)" +
    "|opentest4j|apiguardian-api|hamcrest(?:-core|-library|-all)?)(?:[-_]\\d[^/]*)?|org\\.(?:junit|hamcrest)[._][^/]*)\\.jar$",
  "i",
);

/** Return a layout with these fields; also validates a stored or shared one.
 * @type {(fields: Partial<Layout>) => Layout} */
export function makeLayout(fields) {
  /** @param {unknown} value */
  const list = (value) => (Array.isArray(value) ? value.map(String) : []);
  return {
    name: String(fields.name ?? PLAIN),
    mainRoots: list(fields.mainRoots),
    testRoots: list(fields.testRoots),
    mainResources: list(fields.mainResources),
    testResources: list(fields.testResources),
    modules: list(fields.modules ?? [""]),
    jars: list(fields.jars),
  };
}

/** @type {(path: string, folders: string[]) => boolean} */
export const isIn = (path, folders) => folders.some((folder) => path.startsWith(folder));

/** @type {(layout: Layout, path: string) => string} */
const moduleOf = ({ modules }, path) =>
  modules.reduce((best, one) => (path.startsWith(one) && one.length > best.length ? one : best), "");

/** Return a path relative to the working directory of its module.
 * @type {(layout: Layout, path: string) => string} */
export const inModule = (layout, path) => path.slice(moduleOf(layout, path).length);

/** Return the length of the innermost folder that has a path; -1 if none has it.
 * @type {(path: string, folders: string[]) => number} */
const measureDepth = (path, folders) =>
  folders.reduce((depth, folder) => (path.startsWith(folder) ? Math.max(depth, folder.length) : depth), -1);

/** A folder may be declared for both sources and resources. For a Java file, the innermost one decides.
 * @type {(layout: Layout, path: string) => boolean} */
function isResource({ testResources, mainResources, testRoots, mainRoots }, path) {
  const depth = measureDepth(path, [...testResources, ...mainResources]);
  return depth > (path.endsWith(".java") ? measureDepth(path, [...testRoots, ...mainRoots]) : -1);
}

/** Return whether a file is in a folder that only the tests use.
 * @type {(layout: Layout, path: string) => boolean} */
export const isForTests = (layout, path) => isIn(path, [...layout.testResources, ...layout.testRoots]);

/** Return the name of a data file on the class path; null if a build does not copy it there.
 * @type {(layout: Layout, path: string) => string | null} */
export function onClassPath({ testResources, mainResources, testRoots, mainRoots }, path) {
  const roots = [...testResources, ...mainResources, ...testRoots, ...mainRoots, "test/", "src/"];
  const root = roots.find((one) => one && path.startsWith(one));
  return root ? path.slice(root.length) : null;
}

/** Return whether a jar belongs on the class path: the project names it, or it is at the top or in `lib`.
 * @type {(layout: Layout, jar: string) => boolean} */
export const isLibrary = (layout, jar) =>
  layout.jars.includes(jar) || (LIBRARY.test(jar) && !isResource(layout, jar));

/** Return whether a jar is neither a library nor a resource. The page uses it with a warning.
 * @type {(layout: Layout, jar: string) => boolean} */
export const isStrayJar = (layout, jar) =>
  jar.endsWith(".jar") &&
  !jar.endsWith("-wrapper.jar") &&
  !isLibrary(layout, jar) &&
  !isResource(layout, jar);

/** @type {(layout: Layout, path: string) => boolean} */
function isBuildOutput(layout, path) {
  const declared = isIn(path, [...layout.testRoots, ...layout.mainRoots.filter(Boolean)]);
  const output = layout.name !== PLAIN && BUILD_OUTPUT.test(inModule(layout, path));
  return output && !declared && !isResource(layout, path);
}

/** Return the paths that a build uses: no build output, no jar of JUnit, no source outside the source folders.
 * @type {(layout: Layout, paths: string[]) => string[]} */
export function selectFiles(layout, paths) {
  const own = paths.filter(
    (path) =>
      !isBuildOutput(layout, path) &&
      !GENERATED.test(path) &&
      !(TEST_FRAMEWORK_JAR.test(path) && isLibrary(layout, path)),
  );
  const sources = own.filter((path) => path.endsWith(".java") && !isResource(layout, path));
  const rooted = sources.filter((path) => layout.name !== PLAIN && isIn(path, layout.mainRoots));
  const strict = new Set(rooted.map((path) => moduleOf(layout, path)));
  const roots = [...layout.mainRoots, ...layout.testRoots];
  const used = new Set(
    sources.filter((path) => {
      const module = moduleOf(layout, path);
      return layout.modules.includes(module) && (!strict.has(module) || isIn(path, roots));
    }),
  );
  return own.filter((path) => !path.endsWith(".java") || used.has(path));
}

/** Return the oldest JDK for a project's Java release; null if the default suffices, or none does.
 * @type {(release: number | null, available: number[], standard: number | null) => number | null} */
export function chooseJdk(release, available, standard) {
  if (!release || release <= (standard ?? Math.min(...available))) return null;
  const suitable = available.filter((one) => one >= release);
  return suitable.length ? Math.min(...suitable) : null;
}
