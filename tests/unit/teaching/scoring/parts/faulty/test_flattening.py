"""Sources without comments and layout."""

from cluster.teaching.scoring.parts.faulty.flattening import flatten, split_tokens


def test_flattening_keeps_literals_and_the_lines_of_text_blocks():
    source = 'a /* x\n */ = "b  // \\" c" // d\r\n\t+ \'"\' + """\n  e \\""" /* f */\n""";\n'
    assert flatten(source) == 'a = "b  // \\" c" + \'"\' + """\n  e \\""" /* f */\n""";'


def test_tokens_ignore_layout_but_not_literals_or_operators():
    assert split_tokens("a=b /* c */ +1;") == split_tokens("a = b + 1; // d")
    assert split_tokens('"a b"') != split_tokens('"ab"')
    assert split_tokens("a++ + b") != split_tokens("a + ++b")
