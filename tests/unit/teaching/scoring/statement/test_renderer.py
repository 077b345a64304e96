"""A statement's HTML: formulas, images, links, allowed tags, and its limits."""

import re
from html import unescape

import pytest

from cluster.teaching.scoring.statement.attachments import Attachment
from cluster.teaching.scoring.statement.parser import CELLS_MAX
from cluster.teaching.scoring.statement.renderer import render_statement
from tests.support.teaching.exercise_world import PLAN, PLAN_ID

FILES = {"img/a plan.png": Attachment.of(PLAN), "task.pdf": Attachment.of(b"%PDF")}


def render(markdown):
    return render_statement(markdown, FILES).html.strip().removeprefix("<p>").removesuffix("</p>")


@pytest.mark.parametrize(
    ("markdown", "formulas"),
    [
        (r"$a*b*c$, ($\{1,2\}$) and $10\,000$", ["a*b*c", r"\{1,2\}", r"10\,000"]),
        (r"$`\sqrt{\$4}`$ and $a<b$", [r"\sqrt{\$4}", "a<b"]),
        ("Text\n$$\na\n+ b\n=\nc\n$$\nText", ["a\n+ b\n=\nc"]),
        ("- Item\n  $$a\n  - b$$\n- $$ c $$ d", ["a\n- b", "c"]),
        ("```math\na_1 \\\\ a_2\n```", [r"a_1 \\ a_2"]),
        (r"$\\{1\\}$ $$\begin{cases}a\\{b}\end{cases}$$", [r"\{1\}", r"\begin{cases}a\\{b}\end{cases}"]),
        ("| $x_1$ |\n| - |\n| [$y$](https://example.org) |", ["x_1", "y"]),
        ('<p align="center">\n$$a*b*c$$\n</p>', ["a*b*c"]),
        ("计算$n$的值", ["n"]),
        ("From $5 to $10, or $5-$10\n\n5$ and 6$", []),
        ("Outer$Inner and Foo$Bar, $HOME/$USER, \\$a\\$", []),
        ("It costs $5, see `a$` and `$b$` and <code>$c$</code>\n\n    $d$", []),
        ("<span>$</span>5 and <span>$</span>, so $x$", ["x"]),
    ],
)
def test_formulas_keep_their_characters_and_other_dollar_signs_stay_text(markdown, formulas):
    html = render(markdown)
    assert [*map(unescape, re.findall('<span class="formula[^>]*>([^<]*)', html))] == formulas
    assert "<em>" not in html


@pytest.mark.parametrize(
    "markdown",
    [
        "![Plan](img/a%20plan.png)",
        "![Plan](<./img/a plan.png?raw=true>)",
        "![Plan][1]\n\n[1]: img/../img/a%20plan.png",
        r"<img src='img\a plan.png' alt=Plan onerror='alert(1)' style='margin: 0' />",
        '<IMG\n  SRC = "img/a plan.png"\n  ALT="Plan">',
    ],
)
def test_a_local_image_names_its_attachment(markdown):
    assert render(markdown) == f'<img data-attachment="{PLAN_ID}" data-type="image/png" alt="Plan">'
    assert render_statement(markdown, {}).paths == {"img/a plan.png": True}


@pytest.mark.parametrize(
    ("markdown", "html"),
    [
        ("[a](task.pdf#page=2)", f'<a data-attachment="{FILES["task.pdf"].id}" download="task.pdf">a</a>'),
        ("[a](solution/Main.java) <a href='javascript:alert(1)'>b</a>", "<a>a</a> <a>b</a>"),
        ("![](missing.png)", '<span class="absent-image">missing.png</span>'),
        ("![a](task.pdf)", '<span class="absent-image">a</span>'),
        ("![a](https://x.test/a)", '<a href="https://x.test/a"><span class="absent-image">a</span></a>'),
        ("[![a](//x.test/a)](#b)", '<a href="#b"><span class="absent-image">a</span></a>'),
        ("![a](data:image/png;base64,AAAA)", '<img src="data:image/png;base64,AAAA" alt="a">'),
        ("x<sup>2</sup><br>y", "x<sup>2</sup><br>y"),
        ("<center onclick=a()>&lt;*a*</center>", '<div align="center">&lt;*a*</div>'),
        ("<details open>\n\n*a*\n\n</details>", '<details open="">\n<p><em>a</em></p>\n</details>'),
        ("List<String>, Box<B>, <a> <code>", "List&lt;String&gt;, Box&lt;B&gt;, &lt;a&gt; &lt;code&gt;"),
        ("<script>*a*</script>", "&lt;script&gt;<em>a</em>&lt;/script&gt;"),
    ],
)
def test_links_images_and_tags_load_nothing_and_other_tags_stay_text(markdown, html):
    assert render(markdown) == html


@pytest.mark.parametrize(
    ("markdown", "words"),
    [
        ("![a](https://x.test/a.png)", "other hosts become links (https://x.test/a.png)"),
        ('<iframe src="https://x.test"></iframe>', "<iframe> is shown as text"),
        ("[a](C:/Users/a.pdf)", "can't follow the statement's links to C:/Users/a.pdf"),
        ("```mermaid\nclassDiagram\n```", "mermaid diagrams are shown as code"),
        ("![](plot.svg)", "need a description for screen readers (plot.svg)"),
        ('<img src="plot.svg">', "need a description for screen readers (plot.svg)"),
        ("![](data:image/png;base64,AAAA)", "need a description for screen readers (data:image/png"),
    ],
)
def test_a_part_that_cannot_be_shown_gets_a_warning(markdown, words):
    (warning,) = render_statement(f"List<String>\n\n{markdown}", {}).warnings
    assert words in warning


@pytest.mark.exhaustive
def test_all_tables_together_have_a_limited_number_of_cells():
    table = "|a" * 200 + "|\n" + "|-" * 200 + "|\n" + "x\n" * 69 + "\n"
    assert not render_statement(table, {}).warnings
    rendering = render_statement(table * 10, {})
    assert len(re.findall("<t[hd]>", rendering.html)) == CELLS_MAX
    assert (rendering.html.count("x"), len(rendering.warnings)) == (690, 1)


def test_an_empty_description_in_html_marks_a_decoration():
    rendering = render_statement('<img src="img/a plan.png" alt="">', FILES)
    assert ('alt=""' in rendering.html, rendering.warnings) == (True, [])


def test_a_valid_language_and_direction_are_kept():
    assert render('<span lang="pt-BR" dir="rtl">a</span>') == '<span lang="pt-BR" dir="rtl">a</span>'
    assert render('<span lang="a b" dir="up">a</span>') == "<span>a</span>"
