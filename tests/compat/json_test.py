# SPDX-License-Identifier: Apache-2.0
"""Today's `skerry ctl --json` prints every field that 13b4c32 printed, with the same type: json_test.py BIN_DIR.

README.md explains the notation of the shapes.
"""

import json
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import operating
import running
from operating import GROUP, TOPIC, Json
from released import HERE, SECOND

SHAPES = json.loads((HERE / SECOND / "json_outputs.json").read_text(encoding="utf-8"))
TYPES = {str: "string", int: "number", float: "number", bool: "boolean", list: "array", dict: "object"}
PROMPT_TELEMETRY = "telemetry: {metrics: {scrape: {interval: 1s}}, analysis: {span_metrics: {interval: 1s}}}\n"


def differences(shape: Json, value: Json, path: str = "") -> Iterator[str]:
    if isinstance(shape, str):
        if shape in SHAPES["types"]:
            yield from differences(SHAPES["types"][shape], value, path)
        elif shape not in (TYPES.get(type(value)), f"={value}"):
            yield f"{path}: expected {shape}, got {value!r}"
    elif type(value) is not type(shape) or value == []:
        yield f"{path}: expected an {TYPES[type(shape)]} with contents, got {value!r}"
    elif isinstance(shape, list):
        for item in value:
            yield from differences(shape[0], item, f"{path}[]")
    else:
        for key, inner in shape.items():
            name, nothing = key.removesuffix("?"), [] if isinstance(inner, list) else None
            if name == key or value.get(name) != nothing:
                yield from differences(inner, value.get(name), f"{path}.{name}")


class JsonOutputs(operating.Operating):
    """The steps share one running clinic and build on each other."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.PROJECT = cls.file("skerry.yaml", (HERE / SECOND / "clinic.yaml").read_text() + PROMPT_TELEMETRY)
        super().setUpClass()

    @classmethod
    def file(cls, name: str, text: str) -> str:
        (cls.folder / name).write_text(text)
        return str(cls.folder / name)

    def check(self, command: str, *arguments: str) -> Json:
        """Runs a command of json_outputs.json, without the placeholders in its name, and returns its output."""
        self.unchecked.discard(command)
        words = [word for word in command.split() if not word.isupper()]
        line = [self.binaries / "skerry", "ctl", *words, *arguments, "--json", "--data", self.shop.data]
        done = subprocess.run(line, input="a secret", text=True, capture_output=True, env=self.shop.environment,
                              timeout=running.LIMIT_SECONDS)
        self.assertEqual(done.returncode, 0, done)
        output = json.loads(done.stdout or "null")
        self.assertFalse(sorted(set(differences(SHAPES["commands"][command], output))), f"skerry ctl {command}")
        return output

    def check_soon(self, command: str, *arguments: str) -> None:
        """For a command that reads what may not have arrived yet. Requests go on meanwhile, so that there are rates."""
        failures = []

        def passes() -> bool:
            try:
                return bool(self.check(command, *arguments))
            except AssertionError as failure:
                failures.append(failure)
                self.shop.request("GET", "/api/events")
                return False

        try:
            running.wait_until(command, passes)
        except AssertionError:
            raise failures[-1] from None

    def test_every_command_keeps_its_fields(self) -> None:
        self.unchecked = set(SHAPES["commands"])
        self.trace = self.shop.request("GET", "/api/events").headers["x-trace-id"]
        for step in (self.alerts, self.events, self.sagas, self.config, self.keys, self.gateway, self.discovery,
                     self.telemetry, self.dashboard, self.supervisor):
            with self.subTest(step.__name__):
                step()
        self.assertEqual(self.unchecked, set())

    def alerts(self) -> None:
        alert = {"labels": {"alertname": "Test", "severity": "critical"}, "endsAt": "2200-01-01T00:00:00Z"}
        self.assertEqual(self.shop.request("POST", "/api/v2/alerts", [alert], to="trace_query").status, 200)
        self.check_soon("alerts")
        silence = self.check("silences add", "service=other", "--duration", "1h", "--comment", "repairs")
        self.check("silences list")
        self.check("silences expire", silence["silenceID"])

    def events(self) -> None:
        letter = self.dead_letter("first")
        self.check("dlq list")
        self.check("dlq list TOPIC GROUP", TOPIC, GROUP)
        self.check("dlq show", TOPIC, GROUP, letter["id"])
        self.check("dlq release", TOPIC, GROUP, "first")
        self.check("dlq discard", TOPIC, GROUP, letter["id"])
        self.check("dlq redrive", TOPIC, GROUP, "--all")
        self.check_soon("schemas list")
        self.check_soon("schemas pin", TOPIC, "outsider")
        self.check("schemas forget", TOPIC, "outsider")
        self.check("replay start", TOPIC, GROUP, "--since", "1h", "--no-wait")
        self.assertTrue(self.check("replay status", TOPIC, GROUP, "--wait")["replays"][0]["partitions"])

    def sagas(self) -> None:
        self.stuck_saga("one")
        self.stuck_saga("two")
        self.check("saga list")
        self.check("saga show", "one")
        self.check("saga retry", "one")
        self.check("saga compensate", "two")

    def config(self) -> None:
        name = "default/clinic"
        first, second = self.file("first.yaml", "beds: 2"), self.file("second.yaml", "beds: 3")
        self.check("config put --dry-run", name, first)
        self.check("config put", name, first)
        for end in ("abort", "promote"):
            self.check("config gray start", name, second, "--percent", "10")
            self.assertTrue(self.check("config gray set", name, "--percent", "50")["status"]["gray"])
            self.check(f"config gray {end}", name)
        running.wait_until("an instance reports", lambda: self.check("config status", name)["instances"])
        for command in ("get", "history", "diff", "schema", "rollback"):
            self.check(f"config {command}", name)
        self.check("config get --version", "1", name)
        self.check("config list")
        self.check("config import", self.file("export.json", json.dumps(self.check("config export"))))
        key = self.file("key", self.check("config keygen")["key"])
        self.check("config encrypt", "--key-file", key)
        self.check("config reencrypt", "--key-file", key)
        self.check("config delete", name)
        self.check("config purge", name)

    def keys(self) -> None:
        key = self.check("keys issue", "partner", "--scope", "read", "--role", "guest", "--days", "1")
        self.check("keys list")
        self.check("keys revoke", key["id"])

    def gateway(self) -> None:
        breaker = next(one for one in self.check("gateway")["mechanisms"] if one["kind"] == "circuit_breaker")
        self.check("gateway disable", "circuit_breaker", "--all")
        self.check("gateway enable", "circuit_breaker", "--all")
        self.check("gateway set", "circuit_breaker", breaker["name"], breaker["position"])

    def discovery(self) -> None:
        address = self.check("instances list", "clinic")["instances"][0]["address"]
        self.check("instances register", "legacy", "one", address, "--check", "ttl")
        self.assertTrue(self.check("instances show", "legacy", "one")["check"])
        self.check("services list")
        self.check("services show", "legacy")
        self.check("services balance", "legacy")
        self.check("instances weight", "legacy", "one", "2")
        for command in ("heartbeat", "drain", "undrain", "deregister"):
            self.check(f"instances {command}", "legacy", "one")

    def telemetry(self) -> None:
        self.check_soon("query", "up")
        self.check_soon("logs", "clinic", "-n", "1")
        self.check_soon("analyze critical-path", self.trace)
        self.check_soon("analyze releases", "clinic")
        self.check_soon("analyze compare", "gateway", "clinic")
        self.check_soon("analyze operations", "--window", "1h")
        self.check_soon("analyze graph", "--window", "1h")
        self.check("analyze anomalies")

    def dashboard(self) -> None:
        self.check_soon("status")
        self.check_soon("search", "clinic")
        self.check("get", "/api/registry/services")

    def supervisor(self) -> None:
        self.check("ps")
        self.assertTrue(self.check("ps SERVICE", "clinic")["instances"][0]["pid"])
        self.check("scale", "clinic", "1")
        self.check("stop", "clinic")
        # Without a subscriber, a replay cannot end before it is cancelled.
        self.check("replay start", TOPIC, GROUP, "--since", "1h", "--no-wait")
        self.check("replay cancel", TOPIC, GROUP, "--no-wait")
        self.check("start", "clinic")
        self.check("restart", "clinic")
        self.check_soon("changes")


if __name__ == "__main__":
    running.main()
