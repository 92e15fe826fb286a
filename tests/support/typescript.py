"""Writes the page's types, web/src/agent/api.ts, from the OpenAPI description."""
import json

from support.openapi import description


def type_of(schema):
    kind = schema.get("type")
    if "$ref" in schema:
        return schema["$ref"].rpartition("/")[2]
    if "anyOf" in schema or isinstance(kind, list):
        return " | ".join(map(type_of, schema.get("anyOf") or [{"type": one} for one in kind]))
    if "enum" in schema:
        return " | ".join(map(json.dumps, schema["enum"]))
    if kind == "array":
        return type_of(schema["items"]) + "[]"
    if kind == "object":
        values = schema.get("additionalProperties")
        return f"Record<string, {type_of(values) if isinstance(values, dict) else 'unknown'}>"
    return "number" if kind == "integer" else kind


def declarations():
    text = "// The types of src/api, written by script/reference. docs/reference/http-types.md explains each field.\n"
    for name, schema in sorted(description()["components"]["schemas"].items()):
        rows = [f"  {key}{'' if key in schema.get('required', []) else '?'}: {type_of(one)};\n" for key, one in schema["properties"].items()]
        text += f"export interface {name} {{\n{''.join(rows)}}}\n" if rows else ""
    return text
