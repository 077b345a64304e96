"""Forms that are sent to Judge0's interface."""

from urllib.parse import parse_qsl

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cluster.gateway.compat.judge0 import query_and_body


@given(
    st.lists(st.sampled_from(["a", "é", "+", "=", "&", "%", "%2B", "%C3", "%A9", "%FF", "0"])).map("".join)
)
def test_a_form_is_decoded_in_slices_as_werkzeug_decodes_it(form):
    expected = dict(parse_qsl(form, keep_blank_values=True, errors="werkzeug.url_quote"))
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(query_and_body, "CHUNK_BYTES", 1)
        assert query_and_body.parameters_of({}, query_and_body.URL_ENCODED, form.encode()) == expected
