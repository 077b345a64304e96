"""Programs that read the keyboard, through the command, both clients, TLS, nginx and a forward proxy."""

import contextlib
import json
import os
import select
import socket
import subprocess
import sys

import pytest
import websocket

from cluster.client import Client, Output, Rejected, Verdict, input_of
from tests.integration.live import eventually, live_cluster
from tests.support.clients.terminal import Terminal
from tests.support.network import nginx
from tests.support.network.https import Authority
from tests.support.network.listeners import listening

SUM = """import java.util.Scanner;
public class Sum { public static void main(String[] a) {
    Scanner in = new Scanner(System.in);
    int sum = 0;
    for (System.out.print("Zahl? "); in.hasNextInt(); System.out.print("Zahl? ")) {
        sum += in.nextInt();
        System.out.print("Σ"); System.err.print("="); System.out.println(sum);
    }
    System.exit(sum);
} }"""
CLIENTS = """
import sys
from twisted.internet.task import react
from cluster.client import Client
from cluster.client.on_twisted import TwistedClient

async def main(reactor, url, ca_file, source):
    with Client(url, ca_file=ca_file).connect(source) as program:
        prompt = program.read()
        program.send("3\\n")
        answer = program.read()
        program.end_input()
        print([prompt, answer, program.read(), program.result.runs[0].exit_code])
    program = await TwistedClient(reactor, url, ca_file=ca_file).connect(source)
    prompt = await program.read()
    program.send("3\\n")
    answer = await program.read()
    program.end_input()
    print([prompt, answer, await program.read(), program.result.runs[0].exit_code])

react(main, sys.argv[1:])
"""


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    authority = Authority(tmp_path_factory.mktemp("ca"))
    authority.issue()
    return authority


@pytest.fixture(scope="module")
def cluster(authority, tmp_path_factory):
    settings = {
        "gateway__tls_certificate_file": authority.certificate_file,
        "gateway__tls_key_file": authority.key_file,
        "gateway__compat__interfaces": "[piston]",
        "work__drain_s": 2,
    }
    with live_cluster(tmp_path_factory.mktemp("interactive") / "c", peers=1, **settings) as live:
        yield live


@pytest.fixture
def url(cluster):
    return f"http://127.0.0.1:{cluster.http_port}"


@pytest.fixture
def run(url, tmp_path):
    """Write files, and run the first one in a terminal."""

    def run(*options, **sources):
        for name, text in sources.items():
            (tmp_path / f"{name}.java").write_text(text, encoding="utf-8")
        command = (sys.executable, "-m", "cluster.cli", "run", "--gateway", url, *options)
        return Terminal(*command, f"{next(iter(sources))}.java", cwd=tmp_path)

    return run


def main(body, name="Main"):
    return f"public class {name} {{ public static void main(String[] a) throws Exception {{ {body} }} }}"


def check_both_clients(url, ca_file="", **variables):
    command = [sys.executable, "-c", CLIENTS, url, str(ca_file), SUM]
    output = subprocess.check_output(command, env=os.environ | variables, encoding="utf-8", timeout=120)
    assert output.splitlines() == [str(["Zahl? ", "Σ=3\nZahl? ", "", 3])] * 2


def test_the_terminal_shows_prompts_and_ctrl_d_ends_the_input(run):
    with run(Sum=SUM) as terminal:
        for keys in ("3\n", "5\x7f4\n", "\x04"):
            terminal.type(keys, after="Zahl? ")
        assert terminal.finish() == 7
        assert terminal.screen == "Zahl? 3\nΣ=3\nZahl? 5\b \b4\nΣ=7\nZahl? "


def test_ctrl_c_cancels_the_program(run, cluster):
    with run(Sum=SUM) as terminal:
        terminal.type("\x03", after="Zahl? ")
        assert (terminal.finish(), terminal.screen) == (130, "Zahl? ^C")
    eventually(lambda: not cluster.metric(0, "http_open", endpoint="/v1/connect"), "it ends")


def test_a_program_that_polls_gets_input_too(run):
    body = 'System.out.print("?"); while (System.in.available() == 0) Thread.sleep(10);'
    body += "System.exit(System.in.read());"
    with run(Main=main(body)) as terminal:
        terminal.type("A\n", after="?")
        assert terminal.finish() == ord("A")


def test_a_program_without_input_is_cached_and_finds_its_neighbour(run):
    sources = {
        "Game": main("System.out.print(1); System.err.print(Main.TWO); System.out.println(3);", "Game"),
        "Main": "public class Main { static int TWO = 2; public static void main(String[] a) {} }",
        "Broken": "class Broken {",
    }
    for where in ("node", "from the cache"):
        with run("--time", **sources) as terminal:
            assert terminal.finish() == 0, terminal.screen
            assert terminal.screen.startswith(f"sending Main.java (80 B)\n123\nok, {where}")


def test_each_failed_unit_test_is_printed(run):
    test = """import org.junit.jupiter.api.*;
    class BankTest {
        @Test void adds() { System.out.println("seen"); Assertions.assertEquals(5, Bank.balance()); }
        @Test void passes() {}
    }"""
    bank = "public class Bank { static int balance() { return 6; } public static void main(String[] a) {} }"
    with run(BankTest=test, Bank=bank) as terminal:
        assert terminal.finish() == 1
        for text in ("failed: BankTest.adds()", "but was: <6>", "(BankTest.java:3)", "seen", "1 of 2 tests"):
            assert text in terminal.screen
        assert "passes" not in terminal.screen


def test_the_client_sends_much_input_and_reads_much_output(url):
    data = bytes(range(256)) * 2000
    with Client(url).connect(
        main("System.in.transferTo(System.out); System.out.flush();"), stdin="a"
    ) as program:
        program.send(data)
        program.end_input()
        assert b"".join(event.data for event in program if isinstance(event, Output)) == b"a" + data
        assert program.result.verdict is Verdict.OK
    with pytest.raises(Rejected, match="POST /v1/run"):
        Client(url).connect(SUM, tests=[input_of(), input_of()])


def test_both_clients_work_over_tls(cluster, authority):
    check_both_clients(f"https://localhost:{cluster.http_port}", authority.ca_file)


@nginx.needed
def test_both_clients_work_through_a_forward_proxy_and_nginx(cluster, tmp_path):
    ports = cluster.base_port + 90, cluster.base_port + 91
    targets = {f"{nginx.NAME}:443": ports[1], f"{nginx.NAME}:80": cluster.http_port}

    def tunnel(client):
        target = client.recv(65536).split()[1].decode()
        with socket.create_connection(("127.0.0.1", targets[target])) as server, contextlib.suppress(OSError):
            client.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
            while data := (ready := select.select([client, server], [], [])[0][0]).recv(65536):
                (server if ready is client else client).sendall(data)

    with nginx.running(tmp_path, ports, cluster.http_port), listening(tunnel) as proxy:
        variables = dict.fromkeys(("http_proxy", "https_proxy"), proxy) | {"no_proxy": ""}
        check_both_clients(f"https://{nginx.NAME}", tmp_path / "certificate.pem", **variables)
        check_both_clients(f"http://{nginx.NAME}", **variables)


def test_another_library_talks_with_pistons_endpoint(url):
    with contextlib.closing(websocket.create_connection(f"ws{url[4:]}/api/v2/connect", 120)) as connection:
        init = {"type": "init", "language": "java", "version": "*", "files": [{"content": SUM}]}
        for message in (init, {"type": "data", "stream": "stdin", "data": "2\nend\n"}):
            connection.send(json.dumps(message))
        messages = [json.loads(text) for text in iter(connection.recv, "")]
    assert "".join(message.get("data", "") for message in messages) == "Zahl? Σ=2\nZahl? "
    assert messages[-1] == {"type": "exit", "stage": "run", "code": 2, "signal": None}


def test_a_gateway_that_stops_tells_the_user(run, cluster):
    """The last test: it stops the cluster."""
    with run(Sum=SUM) as terminal:
        terminal.type("", after="Zahl? ")
        cluster.down()
        assert terminal.finish() == 75
        assert "the gateway is stopping" in terminal.screen
