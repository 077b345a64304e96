"""Files that a program saves, and projects that exceed the browser's storage."""

from __future__ import annotations

import zipfile

from tests.browser.desktop import ShownWindow
from tests.browser.pages import Playground

GAME = """import java.nio.file.*;
public class Main {
    public static void main(String[] args) throws Exception {
        Path save = Files.createDirectories(Path.of("saves")).resolve("level.dat");
        byte level = Files.exists(save) ? Files.readAllBytes(save)[0] : -1;
        Files.write(save, new byte[] {(byte) (level - 1)});
        Files.writeString(Path.of("score.txt"), "score " + level);
        var frame = new javax.swing.JFrame("Level " + level);
        frame.setSize(200, 100);
        frame.setVisible(true);
    }
}"""
EDITED = "class Lab { int edited; }"


def test_files_are_offered_after_stop_and_the_next_run_reads_the_added_ones(page: Playground):
    page.load({"Main.java": GAME, "score.txt": "none"}, active="score.txt")
    page.click("Run")
    ShownWindow(page, "Level -1").wait()
    assert page.run("Stop") == "Stopped"
    assert page.texts("#files .name") == ["saves/level.dat", "score.txt"]
    page.click("Add all to project")
    page.wait_for("#notice", "replaced the earlier score.txt")
    assert page.code() == "score -1"
    page.click("Undo")
    assert page.code() == "none"
    page.click("Add to project")
    page.wait_for("#notice", "Added saves/level.dat to")
    page.reload()
    page.click("Run")
    ShownWindow(page, "Level -2").wait()


def test_a_written_file_does_not_replace_a_locked_one(page: Playground):
    script = """const project = {files: [{name: 'a.txt', text: '', access: 'readonly'}]};
        const written = [{name: 'a.txt', base64: 'eA=='}];
        return import('./pages/written-files.js')
            .then(module => module.addWrittenFiles({project, workspace: {}}, written)).catch(String)"""
    assert "a.txt belongs to the exercise" in page.script(script)


def test_a_project_beyond_the_storage_keeps_its_edits_and_gets_its_files_back(page: Playground, tmp_path):
    path = tmp_path / "lab.zip"
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("Lab.java", "class Lab { }")
        archive.writestr("res/map.txt", "#")
        archive.writestr("res/music.wav", bytes(4 * 2**20))
    page.get("#pick-files").send_keys(str(path))
    page.wait_for("#notice.error", "keeps your sources, but not res/music.wav.")
    page.paste(EDITED)
    page.reload()
    page.wait_for("#notice.error", "no room for res/music.wav.")
    assert page.tabs() == ["Lab.java", "res/map.txt"]
    page.get("#pick-files").send_keys(str(path))
    page.wait_for("#notice", "Added 1 file")
    assert page.tabs() == ["Lab.java", "res/map.txt", "res/music.wav"]
    assert page.code() == EDITED
    page.click("Open all files instead")
    page.wait_for("#notice.error", "Its sources are kept")
    assert page.code() == "class Lab { }"
    page.reload()
    page.click("Project")
    page.click("Restore")
    assert page.code() == EDITED
    page.click("Continue without")
    page.reload()
    assert page.text("#notice") == ""
