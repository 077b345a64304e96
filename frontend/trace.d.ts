// Types of the display of traces.

/** The number of an object, a primitive value as Java text, or null. */
type TraceValue = number | string | null;
type TraceVariables = Record<string, TraceValue>;

/** The program's complete state at a step. */
interface TraceState {
  step: TraceStep;
  frames: TraceFrame[];
  statics: Map<string, TraceVariables>;
  objects: Map<number, TraceObject>;
}

/** A variable, a field, an element or an entry. */
interface Slot {
  label: string;
  text: string;
  /** The object to which its arrow points. */
  target: number | null;
  changed: boolean;
  /** Set if the slot has a method's returned value or exception. */
  outcome?: string;
}

/** A frame, the static fields of a class, or an object. */
interface Box {
  kind: "statics" | "running" | "waiting" | TraceObject["kind"];
  title: string;
  detail: string;
  rows: Slot[];
  /** Elements without arrows, side by side. */
  cells?: Slot[];
  /** The fields of a tree's node whose arrows point downward. */
  children?: Slot[];
  /** The rows of a two-dimensional array. */
  table?: TableRow[];
  text?: string;
  textChanged?: boolean;
  note?: string;
  created?: boolean;
}

interface TableRow {
  /** The array that is this row. */
  id: number | null;
  /** Whether another array was this row before. */
  changed: boolean;
  cells: Slot[];
  note: string;
}

/** The user's choice of how values are drawn. */
interface TraceView {
  strings: boolean;
  boxed: boolean;
  tables: boolean;
}

/** A step that a link opens. Its line shows whether the run is the same. */
interface Bookmark {
  position: number;
  line: number;
  view: TraceView;
}

interface ClickedLine {
  file: ProjectFile;
  line: number;
  onNumber: boolean;
}

interface Scene {
  stack: Box[];
  objects: Map<number, Box>;
  /** The number of frames that the trace lacks. */
  outerFrames: number;
  /** Whether there are more objects than are drawn. */
  crowded: boolean;
}

interface Rectangle {
  x: number;
  y: number;
  width: number;
  height: number;
}

/** The line of the current step; `kind` is its event. */
interface MarkedLine {
  file: ProjectFile;
  line: number;
  kind: string;
  /** The line of the step before, if it is in this file; else 0. */
  before: number;
}

/** What a run records: the steps of a unit test instead of `main`, and the last steps instead of the first. */
interface TraceChoice {
  test?: string;
  last?: boolean;
  /** With `typed`, these two replace the last run as the one that is repeated. */
  seed?: number;
  typed?: string;
  bookmark?: Bookmark;
}
