"""A client of /api/v1/ that holds each answer against the OpenAPI file."""

import base64
import http.client
import json
import re
from pathlib import Path

import jsonschema
import yaml

from support.grid import WAIT_MAX_S

SPECIFICATION = yaml.load((Path(__file__).parents[3] / "docs/reference/openapi.yaml").read_text(),
                          getattr(yaml, "CSafeLoader", yaml.SafeLoader))  # the loader in C is much faster
OPERATIONS = {(method.upper(), path): operation for path, item in SPECIFICATION["paths"].items()
              for method, operation in item.items() if method != "parameters"}
# Clients must accept new fields, but the file must name all that there are today.
for strict in SPECIFICATION["components"]["schemas"].values():
    strict["additionalProperties"] = False


def resolve(reference):
    *_, section, name = reference["$ref"].split("/")
    return SPECIFICATION["components"][section][name]


def validate(value, schema):
    jsonschema.Draft202012Validator({**schema, "components": SPECIFICATION["components"]}).validate(value)
    return value


def login(user="ann", password="secret"):
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


class Api:
    def __init__(self, replica, authorization=login(), tls=None):
        self.port, self.tls = replica.http_port, tls
        self.headers = {"Authorization": authorization} if authorization else {}
        self.answered = set()

    def open(self, method, target, body=None, **headers):
        if self.tls:
            connection = http.client.HTTPSConnection("localhost", self.port, timeout=WAIT_MAX_S, context=self.tls)
        else:
            connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=WAIT_MAX_S)
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        connection.request(method, "/api/v1" + target, json.dumps(body) if isinstance(body, dict) else body,
                           {"Connection": "close", **self.headers, **headers})
        return connection.getresponse()

    def call(self, method, target, body=None, status=200, **headers):
        """Returns the answer, or the sentence of the expected refusal."""
        with self.open(method, target, body, **headers) as response:
            answer = json.load(response)
        assert response.status == status, f"{method} {target}: {response.status} {answer}"
        if status != 200:
            return validate(answer, {"$ref": "#/components/schemas/Error"})["error"]
        [key] = [key for key in OPERATIONS if key[0] == method
                 and re.fullmatch(key[1].replace("{name}", "[^/]+"), "/api/v1" + target.partition("?")[0])]
        self.answered.add(key)
        return validate(answer, resolve(OPERATIONS[key]["responses"]["200"])["content"]["application/json"]["schema"])

    def get(self, target, **options):
        return self.call("GET", target, **options)

    def post(self, target, body=None, **options):
        return self.call("POST", target, body, **options)


def events(stream):
    """The names and the data of the events in a response of /stream."""
    for line in stream:
        if line.startswith(b"event: "):
            data = json.loads(stream.readline().removeprefix(b"data: "))
            yield line[7:-1].decode(), validate(data, {"$ref": "#/components/schemas/Picture"})
