// One reader for each project layout, as in cluster/projects/recognition.py. Build files are only read.

import { listStatements, listStrings } from "./gradle-script.js";
import { makeLayout, PLAIN } from "./layout.js";

/** @typedef {{layout: Layout, release: number | null}} Found */
/** @typedef {{names: string[], texts: Map<string, string>, malformed: string[]}} Folder */
/** @typedef {Partial<Pick<Layout, "mainRoots" | "testRoots" | "mainResources" | "testResources">>} Roots */

/** The files whose text the readers need. */
export const PROJECT_FILE =
  /(?:^|\/)(?:pom\.xml|build\.gradle(?:\.kts)?|\.classpath|[^/.][^/]*\.iml|\.idea\/misc\.xml)$/;

const MODULE = /^((?:[^/]+\/)*?)src\/(test|main)\//;
const PROPERTY_DEPTH_MAX = 5;
const MAVEN_PROPERTIES = {
  basedir: ".",
  "project.basedir": ".",
  "pom.basedir": ".",
  "project.build.sourceDirectory": "src/main/java",
  "project.build.testSourceDirectory": "src/test/java",
};
const GRADLE_RELEASE = /(?:^|\.)(?:languageVersion|sourceCompatibility|options\.release)(?:\.set)?$/;
const GRADLE_FOLDERS =
  /(?:^|\.)((?:main|test)\.(?:java|resources))\.(?:srcDirs?|setSrcDirs)(?:\.add(?:All)?)?$/;
const TEST_FOLDERS = ["test/", "tests/"];

/** Resolve a path of a project file; the result ends in a slash or is empty.
 * @type {(module: string, path: string) => string} */
function folderOf(module, path) {
  /** @type {string[]} */
  const parts = [];
  for (const part of `${module}/${path}`.split(/[\\/]/)) {
    if (part === ".." && parts.length && parts.at(-1) !== "../") parts.pop();
    else if (part && part !== ".") parts.push(`${part}/`);
  }
  return parts.join("");
}

/** Return the first Java release among texts such as `17`, `1.8` and `1_8`.
 * @param {string[]} texts */
const parseRelease = (texts) =>
  Number(texts.map((text) => text.match(/^(?:1[._])?(\d{1,3})/)?.[1]).find(Boolean)) || null;

/** @type {(text: string | null, separator: string) => string} */
const after = (text, separator) => text?.split(separator)[1] ?? "";

/** Return a function that selects elements of an XML file. A malformed file has none.
 * @type {(folder: Folder, name: string) => (selector: string) => Element[]} */
function readXml({ texts, malformed }, name) {
  const xml = new DOMParser().parseFromString(texts.get(name)?.trim() || "<empty/>", "text/xml");
  if (!xml.querySelector("parsererror")) return (selector) => [...xml.querySelectorAll(selector)];
  malformed.push(name);
  return () => [];
}

/** Return Maven's standard layout, for each folder with tests, or with sources and a build file.
 * @type {(name: string, names: string[], buildFiles?: string[]) => {layout: Layout, builds: string[]}} */
function standardLayout(name, names, buildFiles = []) {
  const known = new Set(names);
  /** @param {string} module */
  const buildsOf = (module) => buildFiles.map((file) => module + file).filter((file) => known.has(file));
  const found = names.flatMap((file) => {
    const [, module, kind] = file.match(MODULE) ?? [];
    return kind && (kind === "test" || !module || buildsOf(module).length) ? [module] : [];
  });
  const modules = found.length ? [...new Set(found)].sort() : [""];
  /** @param {string[]} roots */
  const each = (...roots) => modules.flatMap((module) => roots.map((root) => module + root));
  const layout = makeLayout({
    name,
    mainRoots: each("src/main/java/"),
    testRoots: each("src/test/java/", "src/test/"),
    mainResources: each("src/main/resources/"),
    testResources: each("src/test/resources/"),
    modules,
  });
  return { layout, builds: [...new Set(["", ...modules])].flatMap(buildsOf) };
}

/** Add the folders that a project file declares. One that also holds the main sources is no test root.
 * @type {(layout: Layout, declared: Roots) => void} */
function addRoots(layout, { mainRoots = [], testRoots = [], mainResources = [], testResources = [] }) {
  layout.mainRoots.unshift(...mainRoots);
  layout.testRoots.unshift(
    ...testRoots.filter((root) => !layout.mainRoots.some((main) => main.startsWith(root))),
  );
  layout.mainResources.unshift(...mainResources.filter(Boolean));
  layout.testResources.unshift(...testResources.filter(Boolean));
}

/** Return the properties of a POM and of its default profiles, in ascending precedence.
 * @type {(select: (selector: string) => Element[]) => Element[]} */
function listProperties(select) {
  const profiles = select(":root > profiles > profile").filter(
    (profile) => profile.querySelector("activation > activeByDefault")?.textContent?.trim() === "true",
  );
  return [...select(":root"), ...profiles].flatMap((each) => [
    ...each.querySelectorAll(":scope > properties > *"),
  ]);
}

/** @type {(folder: Folder) => Found | null} */
function readMaven(folder) {
  const { layout, builds } = standardLayout("Maven", folder.names, ["pom.xml"]);
  let release = null;
  for (const file of builds) {
    const [select, module] = [readXml(folder, file), file.slice(0, -"pom.xml".length)];
    const properties = new Map(Object.entries(MAVEN_PROPERTIES));
    const inherits = module && folder.texts.has("pom.xml") && select(":root > parent").length;
    const lineage = inherits ? [readXml({ ...folder, malformed: [] }, "pom.xml"), select] : [select];
    for (const each of lineage.flatMap(listProperties))
      properties.set(each.localName, each.textContent ?? "");
    /** @param {string} text */
    const expand = (text) => {
      for (let depth = 0; depth < PROPERTY_DEPTH_MAX; depth += 1)
        text = text
          .slice(0, 1000)
          .replace(/\$\{([^}]*)\}/g, (all, name) => (properties.get(name) ?? all).slice(0, 200));
      return text.trim();
    };
    /** @param {string} path */
    const values = (path) => select(`:root > ${path}`).map((element) => expand(element.textContent ?? ""));
    /** @param {string} path */
    const folders = (path) => values(`build > ${path}`).map((text) => folderOf(module, text));
    addRoots(layout, {
      mainRoots: folders("sourceDirectory"),
      testRoots: folders("testSourceDirectory"),
      mainResources: folders("resources > resource > directory"),
      testResources: folders("testResources > testResource > directory"),
    });
    for (const jar of values("dependencies > dependency > systemPath"))
      layout.jars.push(folderOf(module, jar).slice(0, -1));
    const versions = ["release", "source"].flatMap((key) => [
      ...values(`build plugin > configuration > ${key}`),
      expand(properties.get(`maven.compiler.${key}`) ?? ""),
    ]);
    release = parseRelease([...versions, expand(properties.get("java.version") ?? "")]) ?? release;
  }
  return builds.length ? { layout, release } : null;
}

/** @type {(folder: Folder) => Found | null} */
function readGradle({ names, texts }) {
  const { layout, builds } = standardLayout("Gradle", names, ["build.gradle", "build.gradle.kts"]);
  let release = null;
  for (const file of builds) {
    const statements = listStatements(texts.get(file) ?? "");
    /** @type {(sourceSet: string, kind: string) => string[]} */
    const folders = (sourceSet, kind) =>
      statements
        .filter(({ name }) => name.match(GRADLE_FOLDERS)?.[1] === `${sourceSet}.${kind}`)
        .flatMap(({ values }) => listStrings(values))
        .map((path) => folderOf(file.replace(/[^/]*$/, ""), path));
    addRoots(layout, {
      mainRoots: folders("main", "java"),
      testRoots: folders("test", "java"),
      mainResources: folders("main", "resources"),
      testResources: folders("test", "resources"),
    });
    const versions = statements
      .filter(({ name }) => GRADLE_RELEASE.test(name))
      .flatMap(({ values }) => values);
    release =
      parseRelease(versions.map((each) => each.replace(/^(?:['"]|JavaVersion\.VERSION_)/, ""))) ?? release;
  }
  return builds.length ? { layout, release } : null;
}

/** @type {(name: string, names: string[], roots: {root: string, test: boolean}[], jars: string[]) => Layout} */
function ideLayout(name, names, roots, jars) {
  const { layout } = standardLayout(name, names);
  const tests = roots.filter(({ root, test }) => root && (test || TEST_FOLDERS.includes(root)));
  addRoots(layout, {
    mainRoots: roots.filter((one) => !tests.includes(one)).map(({ root }) => root),
    testRoots: tests.map(({ root }) => root),
  });
  return { ...layout, jars };
}

/** @type {(folder: Folder) => Found | null} */
function readEclipse(folder) {
  if (!folder.texts.has(".classpath")) return null;
  const select = readXml(folder, ".classpath");
  /** @param {string} filter */
  const paths = (filter) =>
    select(`:root > classpathentry${filter}`).map((one) => one.getAttribute("path") ?? "");
  const marked = select(":root > classpathentry attribute[name=test][value=true]").map(
    (one) => one.closest("classpathentry")?.getAttribute("path") ?? "",
  );
  const roots = paths("[kind=src]").map((path) => ({
    root: folderOf("", path),
    test: marked.includes(path),
  }));
  return {
    layout: ideLayout("Eclipse", folder.names, roots, paths("[kind=lib]")),
    release: parseRelease(paths("").map((path) => after(path, "/JavaSE-"))),
  };
}

/** @type {(folder: Folder) => Found | null} */
function readIntelliJ(folder) {
  const [file] = [...folder.texts.keys()].filter((name) => /^(?:\.idea\/)?[^/]*\.iml$/.test(name)).sort();
  if (!file) return null;
  const select = readXml(folder, file);
  const roots = select("sourceFolder").map((one) => ({
    root: folderOf("", after(one.getAttribute("url"), "$MODULE_DIR$")),
    test: one.matches("[isTestSource=true], [type=java-test-resource]"),
  }));
  const jars = select("CLASSES > root").map((one) =>
    after(one.getAttribute("url"), "$MODULE_DIR$/").replace(/!\/$/, ""),
  );
  const levels = [
    ...select("component").map((one) => one.getAttribute("LANGUAGE_LEVEL")),
    ...readXml(folder, ".idea/misc.xml")(":root > *").map((one) => one.getAttribute("languageLevel")),
  ];
  return {
    layout: ideLayout("IntelliJ", folder.names, roots, jars),
    release: parseRelease(levels.map((level) => level?.replace(/^JDK_/, "") ?? "")),
  };
}

/** Return the layout of a folder whose project files, if any, declare nothing.
 * @param {string[]} names */
function guessLayout(names) {
  if (names.includes("package.bluej")) return makeLayout({ name: "BlueJ", mainRoots: [""] });
  if (names.some((name) => name.match(MODULE)?.[2] === "test")) return standardLayout("Maven", names).layout;
  const plain = { name: PLAIN, mainRoots: ["src/"], testRoots: TEST_FOLDERS };
  if (names.some((name) => name.startsWith("src/main/java/")))
    return makeLayout({
      ...plain,
      mainRoots: ["src/main/java/", "src/"],
      mainResources: ["src/main/resources/"],
    });
  return makeLayout(names.some((name) => name.startsWith("src/")) ? plain : {});
}

/** Recognise the layout of a folder, from its paths and the texts of its project files.
 * @type {(names: string[], texts: Map<string, string>) => Found & {malformed: string[]}} */
export function readLayout(names, texts) {
  const folder = { names, texts, malformed: [] };
  const found = readMaven(folder) ?? readGradle(folder) ?? readEclipse(folder) ?? readIntelliJ(folder);
  return {
    layout: found?.layout ?? guessLayout(names),
    release: found?.release ?? null,
    malformed: folder.malformed,
  };
}
