# SPDX-License-Identifier: Apache-2.0
"""The JSON Schema accepts every project file of the repository, and finds mistakes: project_schema_test.py SKERRY."""

import json
import re
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Iterator
from pathlib import Path

import jsonschema
import yaml

ROOT = Path(__file__).resolve().parents[3]
SKERRY = Path(sys.argv.pop(1)).resolve()
SECTION = re.compile(
    r"(?m)^((platform|gateway|telemetry|triggers|backup|policies|service_defaults):|services:\s+[-\[#])")


def project_texts() -> Iterator[tuple[Path, str]]:
    for folder in ("bench", "docs", "examples", "packaging", "tests"):
        for path in sorted((ROOT / folder).rglob("*")):
            if path.suffix not in (".yaml", ".md") or {"node_modules", "corpus"} & set(path.parts):
                continue
            text = path.read_text(encoding="utf-8")
            parts = re.findall(r"(?s)```yaml\n(.*?)```", text) if path.suffix == ".md" else re.split(r"(?m)^---", text)
            yield from ((path, part) for part in parts if SECTION.search(part))


class ProjectSchema(unittest.TestCase):
    def setUp(self) -> None:
        self.printed = subprocess.check_output([SKERRY, "schema"], text=True)
        self.schema = json.loads(self.printed)

    def mistakes(self, text: str) -> list[str]:
        errors = jsonschema.Draft7Validator(self.schema).iter_errors(yaml.safe_load(text))
        return [jsonschema.exceptions.best_match([error]).message for error in errors]

    def test_it_is_a_valid_schema(self) -> None:
        jsonschema.Draft7Validator.check_schema(self.schema)
        self.assertLessEqual(set(re.findall(r'"#/definitions/([^"]+)"', self.printed)), set(self.schema["definitions"]))

    def test_editors_get_words_instead_of_patterns(self) -> None:
        definitions = self.schema["definitions"]
        for name, definition in definitions.items():
            self.assertEqual("pattern" in definition, "patternErrorMessage" in definition, name)
        self.assertIn({"enum": ["http1", "http2"]}, definitions["services"]["properties"]["protocol"]["anyOf"])
        for name in ("services", "service_defaults"):
            self.assertIn({"enum": ["start_first", "stop_first"]},
                          definitions[name]["properties"]["restart_order"]["anyOf"])

    def test_all_project_files_and_samples_are_valid(self) -> None:
        texts = list(project_texts())
        self.assertGreater(len(texts), 50)
        for path, text in texts:
            with self.subTest(str(path)):
                self.assertEqual(self.mistakes(text), [], text)

    def test_a_new_project_points_to_the_schema(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.check_output([SKERRY, "new", "a"], cwd=folder)
        text = (folder / "a/skerry.yaml").read_text()
        named = text.splitlines()[0].removeprefix("# yaml-language-server: $schema=")
        self.assertEqual((folder / "a" / named).read_text(), self.printed)
        self.assertEqual(self.mistakes(text), [])

    def test_wrong_keys_types_and_units_are_found(self) -> None:
        for pattern, right, wrong in (
                ("@: []", "x-services", "servces"),
                ("platform: {kafka: {@: a}}", "brokers", "hosts"),
                ("gateway: {idle_timeout: @}", "1h30m", "30"),
                ("gateway: {max_body_bytes: @}", "10MiB", "10 megs"),
                ("gateway: {defaults: {methods: @}}", "[GET]", "GET"),
                ("gateway: {routes: [{allow: @}]}", "any", "all"),
                ("services: [{@: a}]", "name", "program"),
                ("services: [{name: a, instances: @}]", "'${COUNT}'", "many"),
                ("services: [{name: a, sidecar: {subscribe: [{topic: t, mode: @}]}}]", "binary", "json"),
                ("telemetry: {alerts: {route: {routes: [{routes: [{@: a}]}]}}}", "receiver", "reciever")):
            with self.subTest(pattern):
                self.assertEqual(self.mistakes(pattern.replace("@", right)), [])
                self.assertNotEqual(self.mistakes(pattern.replace("@", wrong)), [])


if __name__ == "__main__":
    unittest.main()
