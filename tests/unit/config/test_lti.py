"""The registration of learning platforms."""

import msgspec
import pytest

from cluster.config.lti import LtiSettings, parse_origin
from tests.support.network.lti_platform import LearningPlatform
from tests.support.node_config import parse_node, problems_of


@pytest.mark.parametrize(
    ("url", "origin"),
    [
        ("https://LMS.test:443/a?b=c", "https://lms.test"),
        ("https://lms.test:4430", "https://lms.test:4430"),
        ("http://moodle.localhost:80/", "http://moodle.localhost"),
        ("http://lms.test/", ""),
        ("http://127.0.0.1.other.test/", ""),
        ("https://lms.test@other.test/", ""),
        ("https://lms.test\\@other.test/", ""),
        ("https://lms.test/a#b", ""),
        ("https://lms.test/a b", ""),
        ("javascript://lms.test/", ""),
    ],
)
def test_only_plain_secure_urls_have_an_origin(url, origin):
    assert parse_origin(url) == origin


def test_wrong_registrations_are_reported():
    def list_problems(document):
        return " ".join(msgspec.convert(document, LtiSettings).problems())

    good = LearningPlatform(tenant="ann").configure("https://tool.test")
    assert list_problems(good) == list_problems({}) == ""
    assert "lti.url" in list_problems(good | {"url": ""})
    assert "same issuer" in list_problems(good | {"platforms": good["platforms"] * 2})
    plain = list_problems(LearningPlatform("http://lms.test").configure("https://tool.test"))
    assert "token_url" in plain


@pytest.mark.parametrize(
    ("tenant", "tokens_file", "message"), [("ann", "", "no tenants"), ("", "tokens.yml", "name the tenant")]
)
def test_only_gateways_check_that_tenants_and_tokens_go_together(tenant, tokens_file, message):
    """The chart gives its `settings` to all nodes, and the tokens only to gateways."""
    lti = LearningPlatform(tenant=tenant).configure("https://tool.test")
    gateway = {"lti": lti, "tokens_file": tokens_file, "allow_anonymous": True, "allow_plain_http": True}
    (problem,) = problems_of(node=0, gateway=gateway)
    assert message in problem
    parse_node(node=1, gateway=gateway)
    parse_node(node=0, gateway=gateway | {"tokens_file": "" if tokens_file else "tokens.yml"})


def list_platform_problems(**changes):
    lti = LearningPlatform().configure("https://tool.test")
    lti["platforms"][0] |= changes
    return problems_of(node=0, gateway={"lti": lti, "allow_anonymous": True, "allow_plain_http": True})


def test_a_number_as_an_id_is_refused_with_its_remedy():
    problems = list_platform_problems(client_id=10000000000001, deployments=[1])
    assert ["put the number in quotes" in each for each in problems] == [True, True]


@pytest.mark.parametrize("proxy", ["p.test:1", "socks5://p.test:1", "http://a:secret@p.test:1"])
def test_a_proxy_of_another_form_is_refused_without_repeating_it(proxy):
    (problem,) = list_platform_problems(proxy=proxy)
    assert ("`http://HOST:PORT`" in problem, "p.test" in problem) == (True, False)
