"""The program's OpenAPI description, and whether an answer fits it."""
import copy
import functools
import json
import re
import subprocess

import jsonschema

from support.cluster import HEARSAY


@functools.cache
def description():
    return json.loads(subprocess.run([HEARSAY, "help", "--reference", "openapi"], capture_output=True, check=True).stdout)


def operations():
    """{"GET /v1/kv/{key}": its operation}"""
    return {f"{method.upper()} {path}": one for path, methods in description()["paths"].items() for method, one in methods.items()}


def content_of(response):
    return response.get("content", {}) | response.get("x-stream-content", {})


def route_of(method, target):
    """The key in operations(), or None."""
    path = target.partition("?")[0]
    if re.match(r"/v1/leader/[^/]+/go(/|$)", path):
        return "GET /v1/leader/{name}/go/{path}"
    return next((route for route in operations() if re.fullmatch(re.sub(r"{\w+}", ".+", route), f"{method} {path}")), None)


@functools.cache
def closed_components():
    """Clients must allow further fields, but this program must not send any that it does not describe."""
    components = copy.deepcopy(description()["components"])
    for schema in components["schemas"].values():
        schema.setdefault("additionalProperties", False)
    return components


def outline(value):
    """The value without what no schema looks at, so that thousands of similar items are validated once."""
    if isinstance(value, dict):
        return {key: outline(one) for key, one in value.items()}
    if isinstance(value, list):
        return list({repr(one): one for one in map(outline, value)}.values())
    if isinstance(value, str):
        return value if re.fullmatch("[a-z_]{0,20}", value) else "1s"
    return max(-1, min(value, 1)) if type(value) is int else value


@functools.cache
def faults_of_outline(route, status, event, text):
    responses = operations()[route or "GET /v1/version"]["responses"]
    content = content_of(responses.get(str(status), {}))
    if event:
        schemas = [one["schema"] for one in content.get("text/event-stream", {}).get("x-events", []) if one["event"] == event]
    else:
        schemas = [content["application/json"]["schema"]] if route and "application/json" in content else []
        schemas += [responses["default"]["content"]["application/json"]["schema"]] * (status >= 400)
    found = [[f"{error.json_path}: {error.message[:400]}" for error in
              jsonschema.Draft202012Validator({**schema, "components": closed_components()}).iter_errors(json.loads(text))]
             for schema in schemas]
    return [f"{route} {status} {event}: {fault}" for fault in min(found, key=len, default=["it is not described"])]


def faults_of(method, target, status, answer, event=""):
    return faults_of_outline(route_of(method, target), status, event, json.dumps(outline(answer)))


def events_in(text):
    """The (name, data) of each complete server-sent event."""
    return [(name, json.loads(data)) for name, data in re.findall(r"^event: (\w+)\n(?:id: .*\n)?data: (.*)\n", text, re.M)]
