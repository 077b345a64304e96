// Types of the pages' own data. `python -m frontend lint` generates those of responses, in http.d.ts.

/** A file of a project. A binary file has `base64`, and its `text` is empty. */
interface ProjectFile {
  name: string;
  text: string;
  base64?: string;
  /** Set by the author of an exercise. A hidden file is compiled, but has no tab. */
  access?: "readonly" | "hidden";
  /** Its text in an earlier attempt, to which the editor shows the difference, and the kind of that change. */
  earlier?: string;
  change?: string;
}

interface Project {
  files: ProjectFile[];
  active: string;
  args: string;
  stdin: string;
  java: string;
  /** Only if the project came from a folder or an archive. */
  layout?: Layout;
  /** The files that can be restored, the latest last. No link, download or request has them. */
  deleted?: FileVersion[];
  /** Only for a replaced project: when that happened, in milliseconds; 0 if unknown. */
  time?: number;
}

/** A file as it was until something replaced or removed it. */
interface FileVersion extends ProjectFile {
  time?: number;
}

/** A project in the playground's list. */
interface ProjectEntry {
  /** Stays the same through edits, unlike `key`. */
  id: string;
  key: string;
  /** The frame that the project belongs to; empty for the gateway's own page. */
  place: string;
  /** Empty until the user chooses one. */
  name: string;
  changed: number;
  /** Whether it came from a link, and has no edits. */
  isViewed: boolean;
  project: Project;
}

interface ProjectChange {
  /** Keys. */
  removed: string[];
  added: ProjectEntry[];
}

/** Where a project keeps its files, as in cluster/projects/layout.py. A folder ends in a slash or is empty. */
interface Layout {
  name: string;
  mainRoots: string[];
  testRoots: string[];
  mainResources: string[];
  testResources: string[];
  modules: string[];
  jars: string[];
}

/** A place in a file. Both numbers count from 1, columns in UTF-16 code units. */
interface Position {
  line: number;
  column: number;
}

interface TextChange {
  from: number;
  to?: number;
  insert: string;
}

interface Editor {
  show(file: ProjectFile): void;
  select(position: Position): void;
  focus(): void;
  /** Change the file that is shown. */
  edit(changes: TextChange[]): void;
  mark(file: ProjectFile, diagnostics: EditorDiagnostic[]): void;
  /** Highlight the line of a trace's step in the file that is shown, and scroll to it. */
  markLine(marked: MarkedLine | null): void;
  /** Show texts below lines of the read-only file that is shown; for line 0, above the file. */
  annotate(notes: { line: number; text: string }[]): void;
  cursorLine(): number;
}

interface EditorHooks {
  changed(): void;
  clickLine?(clicked: ClickedLine): void;
  complete(file: ProjectFile, position: Position, explicit: boolean): Promise<CompletionsResponse | null>;
}

/** The files to which a result links. */
interface SourceView {
  project: { files: ProjectFile[] };
  goTo(file: ProjectFile, line: number): void;
}

/** A place in the output that names a line of the project. */
interface SourceLink {
  from: number;
  to: number;
  open(): void;
}

/** A message of the compiler, or a hint that is shown like one. */
interface EditorDiagnostic extends Diagnostic, Partial<Pick<SourceDiagnostic, "end_line" | "end_column" | "imports">> {
  /** A Java release of the cluster with which the error would not occur. */
  java?: number;
}

/** A unit test, or a test of an attempt, which has other verdicts. */
interface ShownTest extends Omit<UnitTestResult, "verdict" | "tags" | "wall_s" | "points" | "points_max"> {
  verdict: string;
}

interface ImportMeta {
  /** The style sheets that `frontend/pages.py` has put into a bundle, by name. */
  sheets?: Record<string, string>;
}

type RunEvent =
  | { type: "connected" }
  | { type: "compiled"; hints?: Hint[] }
  | { type: "output"; stream: "stdout" | "stderr"; text?: string; base64?: string }
  | { type: "waiting"; input_bytes: number }
  | { type: "restarted"; reason?: string }
  | ({ type: "frame" } & ScreenFrame)
  | { type: "input_unavailable" }
  | { type: "waiting_for_capacity" };

type RunEnd =
  | { type: "result"; result: ProgramResult }
  | { type: "error"; problem: Problem; retry_after_s?: number };

/** Adds a run's files to the project. `mark` is called with true afterwards, and with false after an undo. */
type FileAdder = (files: ReturnedFile[], mark: (isAdded: boolean) => void) => void;
