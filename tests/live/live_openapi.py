#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Compares the control API's table of routes with docs/openapi.json, with docs/control-api.md and with the router's
refusals. After a change to the table, save GET /v1/openapi.json of a running cluster as docs/openapi.json."""

import json
import re
from pathlib import Path

from cluster import EUROPE, USA, Client, ClusterTest, main

DOCS = Path(__file__).resolve().parents[2] / "docs"
METHODS = {"get", "put", "post", "delete", "patch"}
TYPES = {"string", "integer", "number", "boolean", "array", "object"}


def documented_routes():
    """Reads `GET PUT /a/b`. After that, `.../c` stands for `GET PUT /a/c`."""
    text = (DOCS / "control-api.md").read_text().partition("## Who may call it")[0]
    routes, methods, path = set(), "", ""
    for named_methods, named_path, sibling in re.findall(r"`((?:[A-Z]+ )+)(/[^`?]+)`|`\.\.\.(/[^`]+)`", text):
        methods, path = named_methods or methods, named_path or path.rpartition("/")[0] + sibling
        routes |= {(method.lower(), path) for method in methods.split()}
    return routes


class OpenApi(ClusterTest):
    regions = (USA, EUROPE)

    def setUp(self):
        super().setUp()
        self.control = Client(None, self.cluster.control_port)
        self.addCleanup(self.control.close)
        status, _, self.text = self.control.http("GET", "/v1/openapi.json")
        self.assertEqual(status, 200)
        self.document = json.loads(self.text)
        self.operations = {(method, path): operation for path, item in self.document["paths"].items()
                           for method, operation in item.items()}

    def refusal(self, method, path, status):
        came, _, content = self.control.http(method, path)
        self.assertEqual(came, status, f"{method} {path}")
        return json.loads(content)["error"]

    def check_schema(self, schema):
        self.assertIn(schema["type"], TYPES)
        self.assertLessEqual(set(schema), {"type", "items", "properties", "required"})
        self.assertLessEqual(set(schema.get("required", ())), set(schema.get("properties", ())))
        if "items" in schema:
            self.check_schema(schema["items"])
        for name, member in schema.get("properties", {}).items():
            self.assertRegex(name, r"^[a-z_]+$")
            self.check_schema(member)

    def check_parameters(self, path, parameters):
        self.assertEqual([each["name"] for each in parameters if each["in"] == "path" and each["required"]],
                         re.findall(r"{(\w+)}", path))
        self.assertEqual(len({(each["name"], each["in"]) for each in parameters}), len(parameters))
        for parameter in parameters:
            self.assertRegex(parameter["name"], r"^[a-z_]+$")
            self.assertIn(parameter["in"], ("path", "query"))
            self.check_schema(parameter["schema"])

    def test_the_file_is_what_the_route_serves(self):
        self.assertEqual((DOCS / "openapi.json").read_text(), self.text.decode(), "the file is out of date")

    def test_the_document_has_the_shape_of_openapi(self):
        self.assertEqual(self.document["openapi"], "3.1.0")
        self.assertEqual(set(self.document["info"]), {"title", "version"})
        self.assertEqual(set(self.document["components"]["responses"]["refusal"]), {"description", "content"})
        for (method, path), operation in self.operations.items():
            with self.subTest(method=method, path=path):
                self.assertIn(method, METHODS)
                self.assertRegex(path, r"^(/([a-z0-9.-]+|{[a-z]+}))+$")
                self.assertRegex(operation["summary"], r"^[A-Z].*\.$")
                self.check_parameters(path, operation["parameters"])
                if "requestBody" in operation:
                    self.assertNotIn(method, ("get", "delete"))
                    self.check_schema(operation["requestBody"]["content"]["application/json"]["schema"])
                success, default = operation["responses"]
                self.assertRegex(success, r"^2\d\d$")
                self.assertIn("description", operation["responses"][success])
                self.assertEqual(operation["responses"][default], {"$ref": "#/components/responses/refusal"})

    def test_the_manual_lists_the_same_routes(self):
        self.assertEqual(documented_routes(), set(self.operations))

    def test_a_wrong_path_is_refused_with_all_routes(self):
        named = set(re.findall(r"/[\w/.-]+", self.refusal("GET", "/v1/absent", 404)))
        self.assertEqual(named, {re.match(r"(/v1)?/[^/]+", path)[0] for path in self.document["paths"]})

    def test_a_wrong_method_is_refused_with_the_right_ones(self):
        names = {"region": USA, "from": USA, "to": EUROPE, "table": "orders", "name": "a", "time": "b", "id": "c"}
        for path, item in self.document["paths"].items():
            if path.startswith("/v1/") and path != "/v1/console/homes":
                named = re.findall(r"[A-Z]+", self.refusal("OPTIONS", path.format(**names), 405))
                self.assertEqual(named, [method.upper() for method in item], path)


if __name__ == "__main__":
    main()
