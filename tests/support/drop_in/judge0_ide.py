"""The requests that Judge0 IDE's page makes, replayed in a browser."""

from __future__ import annotations

from typing import Any

from selenium.webdriver import Chrome

JDK = 91
"""The language that the page has chosen for Java."""
SOURCE = """import java.util.Scanner;

public class Main {
    public static void main(String[] args) {
        System.out.println("hello, " + new Scanner(System.in).nextLine());
        System.err.print(args.length);
    }
}
"""
ASK = """
const [gateway, language, source, stdin, headers, done] = arguments;
const encode = text => btoa(unescape(encodeURIComponent(text)));
const decode = text => decodeURIComponent(escape(atob(text || "")));
async function json(path, options) {
    const answer = await fetch(gateway + path, options);
    if (!answer.ok) throw new Error(`${path}: ${answer.status}`);
    return answer.json();
}
async function run() {
    const names = new Map((await json("/languages")).map(one => [one.id, one.name]));
    const {source_file} = await json(`/languages/${language}`);
    const {token} = await json("/submissions?base64_encoded=true&wait=false", {
        method: "POST",
        headers: {"Content-Type": "application/json", ...headers},
        body: JSON.stringify({
            source_code: encode(source), language_id: language, stdin: encode(stdin),
            compiler_options: "", command_line_arguments: "", redirect_stderr_to_stdout: true,
        }),
    });
    for (;;) {
        const done = await json(`/submissions/${token}?base64_encoded=true`, {headers});
        if (done.status.id > 2) {
            const output = decode(done.compile_output) + decode(done.stdout);
            return {name: names.get(language), file: source_file, status: done.status.description, output};
        }
        await new Promise(resolve => setTimeout(resolve, 50));
    }
}
run().then(done, error => done({error: `${error}`}));
"""


def run(chrome: Chrome, gateway: str, headers: dict[str, str]) -> dict[str, Any]:
    """Do what a press of the page's button does; return what it shows."""
    shown: dict[str, Any] = chrome.execute_async_script(ASK, gateway, JDK, SOURCE, "Zoë", headers)
    return shown
