"""docs/reference/http.md: writes its tables from the OpenAPI description, and finds its examples."""
import re
import textwrap

from support.openapi import content_of, description, operations

EXAMPLE = re.compile(r"^```\n(\$ curl .*?)^```$", re.M | re.S)
BEGIN, END = "<!-- from src/api, by script/reference -->\n", "<!-- end -->\n"
SHOWN_LINES = 7  # of an answer


def name_of(schema):
    return schema["$ref"].rpartition("/")[2]


def type_text(schema):
    if "$ref" in schema:
        return f"[{name_of(schema)}](http-types.md#{name_of(schema).lower()})"
    if "anyOf" in schema:
        return " or ".join(map(type_text, schema["anyOf"]))
    if 0 < len(schema.get("enum", [])) < 8:
        return ", ".join(f"`{word}`" for word in schema["enum"])
    if "items" in schema:
        return "list of " + type_text(schema["items"])
    if isinstance(schema.get("additionalProperties"), dict):
        return "map of " + type_text(schema["additionalProperties"])
    if "properties" in schema:
        return "object with " + " and ".join(f"`{key}`" for key in schema["properties"])
    if schema.get("maximum", 2**32) < 2**32 - 1:
        return f"{schema['minimum']} to {schema['maximum']}"
    return "bytes" if schema.get("format") == "binary" else " or ".join(schema["type"]) if isinstance(schema["type"], list) else schema["type"]


def table(title, rows):
    """A row has a name, whether it is required, a schema, and a meaning."""
    lines = [f"| `{name}`{'' if required else '?'} | {type_text(schema)} | " + meaning.replace("|", "\\|") + " |\n"
             for name, required, schema, meaning in rows]
    return f"\n| {title} | type | meaning |\n|---|---|---|\n" + "".join(lines) if lines else ""


def fields(title, schema):
    schema = description()["components"]["schemas"][name_of(schema)] if "$ref" in schema else schema
    return table(title, [(name, name in schema.get("required", []), one, one["description"])
                         for name, one in schema.get("properties", {}).items()])


def route_text(operation):
    body = operation.get("requestBody", {})
    answers = content_of(operation["responses"]["200"])
    events = {}
    for one in answers.pop("text/event-stream", {}).get("x-events", []):
        events.setdefault(one["event"], []).append(type_text(one["schema"]))
    text = f"{operation['summary']} Permission: {operation['x-permission']}"
    text += f" `{operation['x-resource']}`." if "x-resource" in operation else ", with any role."
    if "application/octet-stream" in body.get("content", {}):
        text += " Body: " + body["description"]
    if answers:
        text += " Answer: " + " or ".join(type_text(one["schema"]) for one in answers.values()) + "."
    if events:
        text += " Events of its [stream](#streams): " + "; ".join(f"`{name}` {', '.join(data)}" for name, data in events.items()) + "."
    text = textwrap.fill(text, 120, break_on_hyphens=False, break_long_words=False) + "\n"
    for place, title in ("query", "parameter"), ("header", "header"):
        text += table(title, [(one["name"], one["required"], one["schema"], one["description"])
                              for one in operation.get("parameters", []) if one["in"] == place])
    text += table("header of the answer", [(name, one["required"], one["schema"], one["description"])
                                           for name, one in operation["responses"]["200"].get("headers", {}).items()])
    return text + "".join(fields("body", one["schema"]) for one in body.get("content", {}).values())


def with_routes(page):
    """Puts the description of each route below its heading. A new route gets a heading before the metrics."""
    page = re.sub(f"\n{BEGIN}.*?{END}", "", page, flags=re.S)
    for route, operation in operations().items():
        heading = "### " + re.sub(r"{(\w+)}", lambda name: name[1].upper(), route) + "\n"
        if heading not in page:
            page = page.replace("## Metrics\n", f"{heading}\n## Metrics\n")
        page = page.replace(heading, f"{heading}\n{BEGIN}{route_text(operation)}\n{END}")
    return page


def types_page():
    text = (f"# Types of the HTTP API\n\n{BEGIN}\nThese are the bodies and answers of [the routes](http.md). "
            "A field with a `?` may be missing.\n")
    for name, schema in sorted(description()["components"]["schemas"].items()):
        text += f"\n## {name}\n\n{schema['description']}\n{fields('field', schema)}"
    return text.replace("(http-types.md#", "(#")


def beginning(printed):
    """The names of the first fields or headers. They stay the same when the request is repeated later."""
    return re.findall(r'"([^"]+)":|^([\w-]+): ', printed, re.M)[:3]


def laid_out(printed, width=120):
    """An answer as the page shows it: not too wide, and not too long."""
    lines = []
    for line in printed.strip().splitlines():
        while len(line) > width:
            at = max(line.rfind(mark, 0, width) for mark in (',"', ",{", ": ")) + 1 or width
            lines.append(line[:at])
            line = line[at:]
        lines.append(line.rstrip())
    return "\n".join(lines[:SHOWN_LINES] + ["..."] * (len(lines) > SHOWN_LINES)) + "\n"
