"""Windows in the result of `run_java`."""

from cluster.api.schemas import ProgramResult, ReturnedFile, RunResult
from cluster.gateway.mcp.results import format_run_result
from cluster.gateway.mcp.returned_files import IMAGE_BYTES_MAX, format_windows, select_pictures
from cluster.wire.jobs import Verdict
from cluster.wire.windows import Picture


def create_result(verdict=Verdict.OK, **fields):
    return ProgramResult(job="j", verdict=verdict, runs=(RunResult(verdict=verdict, **fields),))


def test_the_front_windows_get_the_images_that_returned_files_leave():
    files = tuple(ReturnedFile(f"{name}.png", 3, "image/png", "AAAA") for name in "abc")
    small = [Picture(title, 2, 1, b"png") for title in ("back", "middle", "front")]
    result = create_result(files=files, windows=(*small, Picture("large", 2, 1, bytes(IMAGE_BYTES_MAX + 1))))
    assert [each.title for each in select_pictures(result)] == ["front", "middle"]
    notes = [each.note.removeprefix("2 x 1 pixels; ").partition(":")[0] for each in format_windows(result)]
    assert notes == ["not shown", "attached image 4", "attached image 5", "not shown"]


def test_an_animation_is_not_taken_for_an_endless_loop():
    result = create_result(Verdict.TIME_LIMIT, windows=(Picture("Ball\n", 2, 1, b"png"),))
    text = format_run_result(result, {}).text()
    assert "For an animation this is no error" in text
    assert text.endswith('Window "Ball\\u000a" (2 x 1 pixels; attached image 1)')


def test_a_drawing_that_runs_out_of_cpu_time_gets_a_remedy():
    result = create_result(Verdict.TIME_LIMIT, detail="cpu", windows=(Picture("Tree", 2, 1, b"png"),))
    assert "enableDoubleBuffering" in format_run_result(result, {}).text()
