"""Files that a program saves."""

from __future__ import annotations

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
