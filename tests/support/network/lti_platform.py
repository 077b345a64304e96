"""A learning platform, written from LTI 1.3, its Security Framework, Deep Linking and the Grade Services.

On fakes, `handle` takes a gateway's requests. With real gateways it is a loopback server:

    with LearningPlatform(tenant="ann").start() as platform:
        ...  # start gateways with `gateway.lti = platform.configure(url)`
        credential = platform.admit(url, exercise, "s1")
        platform.stop(); platform.start()
        platform.grades(exercise) == {"s1": 10.0}
"""

import json
import re
import secrets
import threading
import time
from datetime import datetime
from functools import cache
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, unquote_plus, urlencode, urlsplit

import jwt
import urllib3
from cryptography.hazmat.primitives.asymmetric import rsa
from jwt.algorithms import RSAAlgorithm

from cluster.client import Client

CLAIM = "https://purl.imsglobal.org/spec/lti/claim/"
LINKING = "https://purl.imsglobal.org/spec/lti-dl/claim/"
GRADES = "https://purl.imsglobal.org/spec/lti-ags/claim/endpoint"
SCOPE = "https://purl.imsglobal.org/spec/lti-ags/scope/score"
RESULT_SCOPE = "https://purl.imsglobal.org/spec/lti-ags/scope/result.readonly"
LEARNER = "http://purl.imsglobal.org/vocab/lis/v2/membership#Learner"
INSTRUCTOR = "http://purl.imsglobal.org/vocab/lis/v2/membership#Instructor"
FORM = {"Content-Type": "application/x-www-form-urlencoded"}


@cache
def create_key(_name, bits=2048):
    return rsa.generate_private_key(65537, bits)


def send_http(method, url, form=None):
    """Act as a browser without cookies; return the status, the `Location` and the text."""
    body = form and urlencode(form)
    response = urllib3.request(
        method, url, body=body, headers=FORM, redirect=False, retries=False, timeout=60
    )
    return response.status, response.headers.get("Location"), response.data.decode()


class LearningPlatform:
    """Attributes:
    scores: each accepted score, in order, with its `lineItem`.
    requests: the method and the URL of each request of the tool.
    scopes: those that the tool may ask for.
    send: the browser; see `send_http`.
    """

    def __init__(self, url="https://lms.test", tenant="", port=0, now=time.time, send=send_http):
        self.url, self.tenant, self.port, self.now, self.send = url, tenant, port, now, send
        self.client_id, self.key_id, self.query = "tool", "first", "?type=1"
        self.scores, self.requests, self.tokens = [], [], set()
        self.tool_keys = None
        self.scopes, self._readers = {SCOPE, RESULT_SCOPE}, set()
        self._assertions, self._latest = set(), {}
        self._lock = threading.Lock()
        self._server = None

    def configure(self, tool):
        """Return the value of `gateway.lti` for the gateways at this address."""
        registration = {"issuer": self.url, "client_id": self.client_id, "deployments": ["1", "again"]}
        urls = {f"{name}_url": f"{self.url}/{name}" for name in ("authorization", "token", "keys")}
        return {"url": tool, "platforms": [{**registration, **urls, "tenant": self.tenant}]}

    def grades(self, exercise, course="c1"):
        """Return the points in the gradebook, by user."""
        column = self.locate_line_item(exercise, course)
        return {
            each["userId"]: each.get("scoreGiven") for each in list(self.scores) if each["lineItem"] == column
        }

    def grade_by_hand(self, exercise, user, points):
        """Let a teacher enter points out of 2, or with None clear the cell."""
        line_item = self.locate_line_item(exercise)
        score = {} if points is None else {"scoreGiven": points, "scoreMaximum": 2}
        self._accept(line_item, score | {"userId": user}, self._stamp_correction(line_item, user))

    def _stamp_correction(self, _line_item, _user):
        return self.now()

    def locate_line_item(self, exercise, course="c1"):
        return f"{self.url}/items/{course}/{exercise}{self.query}"

    # --- messages, through the browser ---

    def login(self, tool, user):
        """Begin a login, and return the tool's authentication request."""
        self.tool_keys = self.tool_keys or jwt.PyJWKSet.from_json(self.send("GET", f"{tool}/lti/keys")[2])
        form = {"iss": self.url, "login_hint": user, "target_link_uri": f"{tool}/lti/launch"}
        status, location, text = self.send("POST", f"{tool}/lti/login", form | {"lti_message_hint": "a&b"})
        assert status in {302, 303}, text
        assert location.startswith(f"{self.url}/authorization?")
        asked = dict(parse_qsl(urlsplit(location).query))
        fixed = {
            "scope": "openid",
            "response_type": "id_token",
            "response_mode": "form_post",
            "prompt": "none",
        }
        echoed = {"client_id": self.client_id, "login_hint": user, "lti_message_hint": "a&b"}
        assert asked.items() >= (fixed | echoed).items()
        return asked

    def describe_launch(self, exercise, user, nonce, role=LEARNER, course="c1"):
        """Return the claims of a launch; without an exercise, those of a Deep Linking request."""
        claims = {
            **{
                "iss": self.url,
                "aud": self.client_id,
                "sub": user,
                "name": f"Student {user}",
                "nonce": nonce,
            },
            **{"iat": int(self.now()), "exp": int(self.now()) + 60},
            f"{CLAIM}version": "1.3.0",
            f"{CLAIM}deployment_id": "1",
            f"{CLAIM}roles": [role],
            f"{CLAIM}context": {"id": course},
        }
        if exercise is None:
            settings = {"deep_link_return_url": f"{self.url}/chosen", "accept_types": ["ltiResourceLink"]}
            return claims | {
                f"{CLAIM}message_type": "LtiDeepLinkingRequest",
                f"{LINKING}deep_linking_settings": settings | {"data": "opaque"},
            }
        return claims | {
            f"{CLAIM}message_type": "LtiResourceLinkRequest",
            f"{CLAIM}resource_link": {"id": f"{course}-{exercise}"},
            f"{CLAIM}custom": {"exercise": exercise},
            GRADES: {"scope": [SCOPE], "lineitem": self.locate_line_item(exercise, course)},
        }

    def sign(self, claims):
        return jwt.encode(claims, create_key(self.key_id), "RS256", {"kid": self.key_id})

    def prepare(self, tool, exercise, user, changes=None, sign=None, **keywords):
        """Log in, and return the form of the launch. A change to None removes a claim."""
        asked = self.login(tool, user)
        claims = self.describe_launch(exercise, user, asked["nonce"], **keywords) | (changes or {})
        token = (sign or self.sign)({name: value for name, value in claims.items() if value is not None})
        return {"id_token": token, "state": asked["state"]}

    def launch(self, tool, *arguments, **keywords):
        return self.send("POST", f"{tool}/lti/launch", self.prepare(tool, *arguments, **keywords))

    def admit(self, tool, exercise, user, **keywords):
        """Launch an exercise as a student, and return the credential. It is offered first if necessary."""
        status, location, text = self.launch(tool, exercise, user, **keywords)
        if "has not been offered" in text:
            page = self.launch(tool, exercise, "t", role=INSTRUCTOR, course=keywords.get("course", "c1"))[2]
            self.enter_code(tool, page, Client(tool).exercises.offer(exercise).code)
            status, location, text = self.launch(tool, exercise, user, **keywords)
        assert status == 303, text
        return location.partition("#")[2]

    def enter_code(self, tool, page, code):
        """Send the form for the code of an offer."""
        hidden = dict(re.findall(r'type="hidden" name="(\w+)" value="([^"]*)"', page))
        return self.send("POST", f"{tool}/lti/launch", hidden | {"code": code})

    def verify(self, token, audience):
        """Return the claims of a JWT from the tool."""
        key = self.tool_keys[jwt.get_unverified_header(token)["kid"]]
        options = {"verify_exp": False, "verify_iat": False}
        claims = jwt.decode(token, key, ["RS256"], options, audience=audience, issuer=self.client_id)
        if not claims["iat"] <= self.now() < claims["exp"]:
            raise jwt.ExpiredSignatureError
        return claims

    # --- services ---

    def handle(self, method, url, headers, body):
        """Return the status and the body of the response to a request of the tool."""
        with self._lock:
            self.requests.append((method, url))
            if (method, url) == ("GET", f"{self.url}/keys"):
                key = RSAAlgorithm.to_jwk(create_key(self.key_id).public_key(), as_dict=True)
                return 200, json.dumps({"keys": [key | {"kid": self.key_id}]}).encode()
            if (method, url) == ("POST", f"{self.url}/token"):
                return self._issue_token(dict(parse_qsl(body.decode())))
            query = self.query
            if method == "POST" and url.startswith(f"{self.url}/items/") and url.endswith(f"/scores{query}"):
                return self._record(url.replace("/scores?", "?"), headers, json.loads(body))
            if method == "GET" and (asked := re.fullmatch(rf"(.*)/results\{query}&user_id=(.*)", url)):
                return self._list_results(asked[1] + query, unquote_plus(asked[2]), headers)
            return 404, b""

    def _list_results(self, line_item, user, headers):
        """The column has a scale of its own, and rounds."""
        if headers.get("Authorization", "").removeprefix("Bearer ") not in self._readers & self.tokens:
            return self._reject_token()
        if headers.get("Accept") != "application/vnd.ims.lis.v2.resultcontainer+json":
            return 406, b""
        own = [each for each in self.scores if (each["lineItem"], each["userId"]) == (line_item, user)][-1:]
        results = [{"userId": user, "resultMaximum": 100} for _score in own]
        if own and "scoreGiven" in own[0]:
            results[0]["resultScore"] = round(100 * own[0]["scoreGiven"] / own[0]["scoreMaximum"], 2)
        return 200, json.dumps(results).encode()

    def _issue_token(self, form):
        try:
            claims = self.verify(form["client_assertion"], f"{self.url}/token")
        except (jwt.PyJWTError, KeyError):
            return 400, b'{"error": "invalid_client"}'
        kinds = "client_credentials", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"
        scopes = set(form["scope"].split())
        given = form["grant_type"], form["client_assertion_type"], scopes <= self.scopes, claims["sub"]
        if given != (*kinds, True, self.client_id) or claims["jti"] in self._assertions:
            return 400, b'{"error": "invalid_request"}'
        self._assertions.add(claims["jti"])
        self.tokens.add(token := secrets.token_hex())
        if RESULT_SCOPE in scopes:
            self._readers.add(token)
        return 200, json.dumps({"access_token": token, "token_type": "bearer", "expires_in": 3600}).encode()

    def _record(self, line_item, headers, score):
        if headers.get("Authorization", "").removeprefix("Bearer ") not in self.tokens:
            return self._reject_token()
        if headers.get("Content-Type") != "application/vnd.ims.lis.v1.score+json":
            return 415, b""
        if "scoreGiven" in score and (
            score["gradingProgress"] != "FullyGraded" or score["scoreGiven"] < 0 or score["scoreMaximum"] <= 0
        ):
            return 400, b""
        return self._store(line_item, score)

    def _reject_token(self):
        return 401, b""

    def _store(self, line_item, score):
        # Whole seconds, as Moodle compares them.
        stamp = int(datetime.fromisoformat(score["timestamp"]).timestamp())
        if stamp <= self._latest.get((line_item, score["userId"]), 0):
            return 409, b""
        self._accept(line_item, score, stamp)
        return 204, b""

    def _accept(self, line_item, score, stamp):
        self._latest[line_item, score["userId"]] = stamp
        self.scores.append(score | {"lineItem": line_item})

    # --- the loopback server ---

    def start(self):
        """Listen; after `stop`, on the same port and with the same gradebook."""
        platform = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                status, data = platform.handle(self.command, platform.url + self.path, self.headers, body)
                self.send_response(status)
                self.send_header("Content-Length", str(len(data)))
                self.end_headers()
                self.wfile.write(data)

            def do_POST(self):
                self.do_GET()

            def log_message(self, *_arguments):
                pass

        class Server(ThreadingHTTPServer):
            request_queue_size = 128

        self._server = Server(("127.0.0.1", self.port), Handler)
        self.port = self._server.server_port
        self.url = f"http://127.0.0.1:{self.port}"
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def stop(self):
        if self._server:
            self._server.shutdown()
            self._server.server_close()
            self._server = None

    def __enter__(self):
        return self

    def __exit__(self, *_error):
        self.stop()
