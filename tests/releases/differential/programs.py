"""Cases of `javacluster run`: a program that prints what it finds, in projects of each layout."""

from functools import partial

from tests.releases.differential.builds import JAR, LAYOUTS, Build, write_build
from tests.releases.differential.case import Case, combine_pairwise

PROJECTS = ("flat", "plain", "eclipse", "maven", "named-pom", "gradle", "modules")
RESOURCES = ("resource", "resource-path", "same-name", "overwritten", "service")
DATA = ("no-data", "data-file", "data-folder")
JAVA = ("default-java", "declares-21", "java-25", "release-11")
SOURCES = ("one-class", "package", "windows-1252", "source-folder")
ENDINGS = ("returns", "throws", "exits")
OUTPUTS = ("text", "json", "save-files")
CONFLICTS = [
    (("flat", "plain"), ("declares-21",)),
    (("flat",), ("source-folder",)),
]

APP = """import java.nio.file.*;

public class App {
    static void show(String name, java.util.concurrent.Callable<Object> probe) {
        try {
            System.out.println(name + ": " + probe.call());
        } catch (Exception | java.util.ServiceConfigurationError error) {
            System.out.println(name + ": " + error.getClass().getName());
        }
    }

    public static void main(String[] args) throws Exception {
        show("java", () -> System.getProperty("java.specification.version"));
        show("class file", () -> App.class.getResourceAsStream("App.class").readAllBytes()[7]);
        show("input", () -> new String(System.in.readAllBytes()) + java.util.List.of(args));
        %s
        Files.writeString(Path.of("written.txt"), "written");
        System.err.println("a message");
        %s
    }
}
// %s
"""
PROVIDER = """import java.nio.charset.Charset;
public class Extra extends java.nio.charset.spi.CharsetProvider {
    public java.util.Iterator<Charset> charsets() { return java.util.Collections.emptyIterator(); }
    public Charset charsetForName(String name) { return null; }
}
"""
_ENDINGS = {
    "returns": "",
    "throws": 'throw new IllegalStateException("the end");',
    "exits": "System.exit(3);",
}
_OPTIONS = {
    "declares-21": ("--lint=all", "--werror"),
    "java-25": ("--java=25",),
    "release-11": ("--release=11", "--assertions", "-D", "mode=strict"),
    "json": ("--json",),
    "save-files": ("--save-files=saved",),
}

_MAIN = "public class App { public static void main(String[] args) { %s } }\n"
_FALLBACK = """
try { javax.swing.JOptionPane.showInputDialog("Name?"); }
catch (java.awt.HeadlessException error) { System.out.print("text mode"); }
"""
SINGLES = {
    "syntax-error": ({"App.java": _MAIN % "int x = 1"}, ()),
    "missing-import": ({"App.java": _MAIN % "new ArrayList<String>();"}, ()),
    "newer-api": ({"App.java": _MAIN % "java.util.List.of(1).getFirst();"}, ()),
    "no-main": ({"App.java": "public class App { }\n"}, ()),
    "broken-neighbour": ({"App.java": _MAIN % "int Other = 1;", "Other.java": "class Other {"}, ()),
    "utf-16": ({"App.java": (_MAIN % 'System.out.println("ä");').encode("utf-16")}, ()),
    "output-limit": (
        {"App.java": _MAIN % 'for (long n = 0; n >= 0; n++) System.out.print("x");'},
        ("--limit=output_bytes=1024",),
    ),
    "assertion": ({"App.java": _MAIN % 'assert args.length > 0 : "none";'}, ("--assertions",)),
    "image": ({"App.java": _MAIN % "System.out.print(new java.awt.Color(1, 2, 3).brighter());"}, ()),
    "own-fallback": ({"App.java": _MAIN % _FALLBACK}, ()),
    "traced-fallback": ({"App.java": _MAIN % _FALLBACK}, ("--trace-steps=1",)),
    "jar": (
        {"App.java": _MAIN % 'System.out.print(App.class.getResource("/tables/primes.txt") != null);', **JAR},
        ("--jar=lib/tables.jar",),
    ),
}


def list_cases():
    for row in combine_pairwise(
        PROJECTS, RESOURCES, DATA, JAVA, SOURCES, ENDINGS, OUTPUTS, conflicts=CONFLICTS
    ):
        yield _build_case(("run", *row))
    for name, (files, options) in SINGLES.items():
        yield Case(("run", name), files, partial(_run, (*options, "App.java")))


def _run(arguments, session):
    session.command("run", "run", session.gateway, *arguments, "--", "an argument", stdin="typed")


def _build_case(features):
    _kind, project, resource, data, java, source, ending, _output = features
    name = "maven" if project == "named-pom" else project
    layout = LAYOUTS[name]
    files = write_build(name, Build(release=21 if java == "declares-21" else 0))
    named = [layout.main if source == "source-folder" else f"{layout.main}App.java"]
    if project == "named-pom":
        named.insert(0, "pom.xml")
    probes = _add_resources(resource, layout, files, named)
    if data != "no-data":
        files["data/side.txt"] = "side"
        named.append("data" if data == "data-folder" else "data/side.txt")
        probes["data"] = 'Files.readString(Path.of("data/side.txt"))'
    if source in {"package", "source-folder"}:
        files[f"{layout.main}shapes/Square.java"] = (
            "package shapes; public class Square { public int side = 2; }"
        )
        probes["package"] = "new shapes.Square().side"
    if source == "windows-1252":
        probes["text"] = '"Größe"'
    if java == "release-11":
        probes["options"] = 'App.class.desiredAssertionStatus() + System.getProperty("mode")'
    statements = "\n        ".join(f'show("{label}", () -> {code});' for label, code in probes.items())
    text = APP % (statements, _ENDINGS[ending], " ".join(features))  # so that no case finds a cached result
    files[f"{layout.main}App.java"] = text.encode("cp1252" if source == "windows-1252" else "utf-8")
    options = [option for feature in features for option in _OPTIONS.get(feature, ())]
    return Case(features, files, partial(_run, (*options, *named)))


def _add_resources(feature, layout, files, named):
    """Add a feature's files, and return Java expressions that use them."""
    folder = layout.resources
    match feature:
        case "resource":
            files[f"{folder}texts/greeting.txt"] = "hello"
            return {
                "resource": 'new String(App.class.getResourceAsStream("/texts/greeting.txt").readAllBytes())'
            }
        case "resource-path":
            files[f"{folder}words.txt"] = "words"
            paths = {"by its name": "words.txt", "by its path": f"{folder}words.txt"}
            return {label: f'Files.readString(Path.of("{path}"))' for label, path in paths.items()}
        case "same-name":
            files |= {f"{folder}input.txt": "the resource", "input.txt": "the named file"}
            named.append("input.txt")
            return {"same name": 'Files.readString(Path.of("input.txt"))'}
        case "overwritten":
            files |= {f"{folder}reports/template.txt": "template", f"{folder}log.txt": "old "}
            files[f"{folder}written.txt"] = "written"
            append = 'Path.of("log.txt"), "new", StandardOpenOption.CREATE, StandardOpenOption.APPEND'
            return {
                "folder": 'Files.createDirectory(Path.of("reports"))',
                "log": f"Files.readString(Files.writeString({append}))",
            }
    files[f"{layout.main}Extra.java"] = PROVIDER
    files[f"{folder}META-INF/services/java.nio.charset.spi.CharsetProvider"] = "Extra\n"
    return {"service": "java.nio.charset.Charset.availableCharsets().isEmpty()"}
