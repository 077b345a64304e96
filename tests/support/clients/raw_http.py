"""Raw HTTP requests and responses for servers that test the clients."""

import http.client
import json

from cluster.client import Retry

RESULT = {"job": "j", "verdict": "ok"}
FINISHED = {"job": "j", "status": "finished", "age_s": 0, "result": RESULT}
AT_ONCE = Retry(longest_s=0)


def response(status, body, headers=""):
    text = body if isinstance(body, str) else json.dumps(body)
    headers += f"Connection: close\r\nContent-Length: {len(text)}\r\n"
    return f"HTTP/1.1 {status} X\r\n{headers}\r\n{text}".encode()


def events(*items):
    text = "".join(f"event: {name}\ndata: {json.dumps(data)}\n\n" for name, data in items)
    return response(200, text, "Content-Type: text/event-stream\r\n")


BAD_GATEWAY = response(502, "<html>")


def read_request(connection):
    with connection.makefile("rb") as file:
        line = file.readline().decode().partition(" HTTP/")[0]
        headers = http.client.parse_headers(file)
        file.read(int(headers.get("Content-Length", 0)))
    return line, headers
