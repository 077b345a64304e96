"""The reuse of TLS contexts for the gateway's own requests."""

from twisted.internet.task import Clock

from cluster.gateway.https_policy import HOSTS_MAX, KEPT_S, HttpsPolicy


def test_a_host_keeps_its_own_context_until_the_authorities_are_read_again():
    clock = Clock()
    policy = HttpsPolicy(clock)
    first = policy.creatorForNetloc(b"a.test", 443)
    assert policy.creatorForNetloc(b"b.test", 443) is not first
    assert policy.creatorForNetloc(b"a.test", 443) is first
    clock.advance(KEPT_S)
    assert policy.creatorForNetloc(b"a.test", 443) is not first


def test_many_hosts_displace_the_context_that_was_used_least_recently():
    policy = HttpsPolicy(Clock())
    busy = policy.creatorForNetloc(b"busy.test", 443)
    idle = policy.creatorForNetloc(b"idle.test", 443)
    for number in range(HOSTS_MAX):
        policy.creatorForNetloc(b"host%d.test" % number, 443)
        assert policy.creatorForNetloc(b"busy.test", 443) is busy
    assert policy.creatorForNetloc(b"idle.test", 443) is not idle
