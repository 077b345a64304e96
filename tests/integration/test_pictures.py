"""Pictures of windows and console dialogs, from each client through a real cluster."""

import asyncio
import base64
from pathlib import Path

import pytest

from cluster.client import Client

EXAMPLE = Path(__file__).parents[2] / "examples" / "Counter.java"
DIALOGS = """import javax.swing.JOptionPane;
public class Greeting {
    public static void main(String[] args) {
        String name = JOptionPane.showInputDialog("Name?");
        JOptionPane.showMessageDialog(null, "Hi " + name);
    }
}
"""


@pytest.fixture
def gateway(shared):
    return f"http://127.0.0.1:{shared.http_port}"


def call_run_java(gateway, **arguments):
    import mcp  # slow to import

    async def call():
        async with mcp.Client(f"{gateway}/mcp") as assistant:
            return await assistant.call_tool("run_java", arguments)

    return asyncio.run(call())


def read_windows(result):
    assert result.verdict == "ok"
    return result.runs[0].windows


def test_each_interface_returns_the_same_picture(shared, gateway, tmp_path):
    source = EXAMPLE.read_text()
    client = Client(gateway)
    assert [hint.code for hint in client.run(source).hints] == ["needs_display"]

    (picture,) = read_windows(client.run(source, display="windows"))
    assert picture.title == "Counter"
    assert int.from_bytes(picture.png[16:20]) == picture.width == 240

    job = client.submit(source, display="auto")
    assert read_windows(client.result(job.job)) == (picture,)

    with client.connect(source, display="windows") as program:
        program.read()
        assert read_windows(program.result) == (picture,)

    text, image = call_run_java(gateway, source=source).content
    assert text.text.startswith("The program ran without an error")
    assert 'Window "Counter"' in text.text
    assert base64.b64decode(image.data) == picture.png

    assert shared.command("run", "--save-files", str(tmp_path), str(EXAMPLE)).code == 0
    assert (tmp_path / "Counter-window.png").read_bytes().endswith(picture.png[33:])


def test_an_assistant_answers_dialogs_in_a_trace(gateway):
    answer = call_run_java(gateway, source=DIALOGS, stdin="Ada\n", trace_lines=["5"]).structured_content
    assert "Hi Ada" in answer["stdout"]
    assert '"Ada"' in answer["trace"]
