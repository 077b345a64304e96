"""The playground reads an archive by the rules by which `run`, `test` and `grade` read a folder."""

from __future__ import annotations

import io
import json
import zipfile
from pathlib import Path

import pytest

from tests.browser.pages import Playground

LAYOUTS = json.loads(
    (Path(__file__).parents[1] / "support/projects/project_layouts.json").read_text(encoding="utf-8")
)

OPEN = """const [files, done] = arguments;
    const {openFiles} = await import('/pages/disk.js');
    const projects = await import('/pages/project.js');
    const opened = await openFiles(files.map(([name, text]) => ({name, file: new Blob([text])})));
    const project = projects.parseProject(JSON.parse(JSON.stringify(opened)));
    done([opened, projects.runRequest(project), projects.testRequest(project)])"""


def zip_files(files, root=""):
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w") as archive:
        for name, text in files.items():
            archive.writestr(root + name, text)
    return data.getvalue()


@pytest.mark.parametrize("row", LAYOUTS, ids=[row["name"] for row in LAYOUTS])
def test_a_folder_gives_the_sources_tests_resources_jars_and_java_version_of_its_layout(browser, url, row):
    browser.get(f"{url}livez")
    files = [(f"lab/{name}", text) for name, text in row["files"].items()]
    opened, run, test = browser.execute_async_script(OPEN, files)
    assert (opened["layout"]["name"], opened["release"]) == (row["layout"], row["java"])
    kept = {file["name"] for file in opened["files"]}
    for request, sources, resources in (
        (run, ["sources"], ["resources"]),
        (test, ["sources", "tests"], ["resources", "test_resources"]),
    ):
        sent = request["files"]
        assert list(request.get("jars", ())) == row["jars"]
        paths = {path for module in row["modules"] for key in sources for path in module[key]}
        assert {name for name in sent if name.endswith(".java")} == paths
        names = dict(item for one in row["modules"] for key in resources for item in one[key].items())
        in_modules = {path.removeprefix(module["folder"]) for module in row["modules"] for path in kept}
        aliases = {name: text for name, text in sent.items() if name not in kept | in_modules}
        assert aliases == {name: row["files"][path] for name, path in names.items()}
    assert "old" not in test["files"].values(), "build output is skipped"


def test_an_eclipse_archive_runs_with_its_resources_after_a_reload(page: Playground, tmp_path):
    source = """public class App { public static void main(String[] a) throws Exception {
        System.out.write(App.class.getResourceAsStream("/greeting.txt").readAllBytes()); } }"""
    entries = '<classpathentry kind="src" path="code"/><classpathentry kind="src" path="test"/>'
    files = {
        ".classpath": f'<classpath>{entries}<classpathentry kind="con" path="x/JavaSE-99"/></classpath>',
        "code/App.java": source,
        "code/greeting.txt": "hello\n",
        "test/Unfinished.java": "class Unfinished {",
        "old/App.java": "class App { }",
    }
    (tmp_path / "lab.zip").write_bytes(zip_files(files, "lab/"))
    page.wait_for("#java", "Java ")
    page.get("#pick-files").send_keys(str(tmp_path / "lab.zip"))
    page.wait_for("#notice.warning", "(old/App.java). The project is for Java 99, which this server lacks.")
    page.reload()
    assert (page.run(), page.console()) == ("Finished", "hello\n")


def test_a_malformed_build_file_and_a_jar_outside_lib_are_reported(page: Playground, tmp_path):
    files = {"pom.xml": "<project>", "src/main/java/A.java": "class A { }", "extra/a.jar": b"\0"}
    (tmp_path / "lab.zip").write_bytes(zip_files(files))
    page.get("#pick-files").send_keys(str(tmp_path / "lab.zip"))
    page.wait_for(
        "#notice.warning", "pom.xml is not valid XML, and was ignored. extra/a.jar is used here, but"
    )
    assert page.tabs()[0] == "src/main/java/A.java"
    page.chrome.get_log("browser")  # the page's policy refuses the inline style of the parser's error report


def test_a_project_near_the_limit_runs_with_its_resource_at_both_paths(page: Playground, tmp_path):
    source = """public class App { public static void main(String[] a) throws Exception {
        System.out.println(App.class.getResourceAsStream("/music.wav").readAllBytes().length
            + new java.io.File("src/music.wav").length()); } }"""
    (tmp_path / "lab.zip").write_bytes(zip_files({"src/App.java": source, "src/music.wav": bytes(8_000_000)}))
    page.get("#pick-files").send_keys(str(tmp_path / "lab.zip"))
    page.until(lambda: "src/App.java" in page.tabs(), "the archive is open")
    assert (page.run(), page.console()) == ("Finished", "16000000\n")
