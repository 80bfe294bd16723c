# SPDX-License-Identifier: Apache-2.0
"""What the tests of the dashboard's operations share: the clinic under `skerry dev`, and ways to make it fail."""

import json
import subprocess
import typing
import urllib.parse

import running
from running import wait_until

Json = typing.Any
TOPIC, GROUP, QUEUE = "clinic.events", "clinic", "visits"
LETTERS = f"events/dead-letters/{TOPIC}/{GROUP}"
DOCUMENT = "config/documents/public/default/clinic"


class Operating(running.EndToEnd):
    PROJECT = "tests/e2e/clinic/operations.yaml"

    def call(self, method: str, path: str, body: Json = None, status: int = 200) -> Json:
        answer = self.shop.request(method, f"/api/{path}", body, {"x-skerry-actor": "tester"}, to="dashboard")
        self.assertEqual(answer.status, status, answer.body)
        return answer.json if status == 200 else answer.error["message"]

    def get(self, path: str, status: int = 200) -> Json:
        """The response, or the error's message if `status` is not 200."""
        return self.call("GET", path, status=status)

    def post(self, path: str, body: Json, status: int = 200) -> Json:
        return self.call("POST", path, body, status)

    def ctl(self, *words: str) -> Json:
        command = [str(self.binaries / "skerry"), "ctl", *words, "--json", "--data", str(self.shop.data)]
        result = subprocess.run(command, text=True, capture_output=True, timeout=running.LIMIT_SECONDS,
                                env=self.shop.environment)
        self.assertEqual(result.returncode, 0, result)
        return json.loads(result.stdout)

    def problems(self) -> dict[str, Json]:
        return {problem["id"]: problem for problem in self.get("overview")["problems"]}

    def problem(self, name: str) -> Json:
        return wait_until(f"the problem {name}", lambda: self.problems().get(name))

    def be(self, health: str) -> None:
        self.assertEqual(self.shop.request("PUT", "/api/health", health).status, 200)

    def send(self, kind: str, text: str, query: str = "") -> running.Answer:
        answer = self.shop.request("POST", f"/api/{kind}/{urllib.parse.quote(text, safe='')}{query}")
        self.assertEqual(answer.status, 202, answer.body)
        return answer

    def wait_until_handled(self, text: str) -> None:
        wait_until(f"{text} is handled", lambda: text in self.shop.request("GET", "/api/events").json)

    def dead_letter(self, text: str) -> Json:
        self.be("ill")
        self.send("events", text)
        wait_until("a dead letter queue", lambda: self.get("events/dead-letters")["queues"])
        return wait_until(f"{text} is dead", lambda: [one for one in self.get(LETTERS)["letters"]
                                                      if one["key"] == text])[0]

    def failed_task(self, text: str) -> Json:
        self.be("ill")
        task = self.send("tasks", text).body.decode()
        return wait_until(f"{text} has failed", lambda: [one for one in self.get(f"queues/{QUEUE}/failed")["tasks"]
                                                         if one["id"] == task])[0]

    def saga(self, name: str) -> Json:
        return self.get(f"sagas/clinic/{urllib.parse.quote(name, safe='')}")["sagas"][0]

    def stuck_saga(self, name: str) -> None:
        self.be("ill")
        self.send("sagas", name)
        wait_until(f"{name} is stuck", lambda: self.saga(name)["state"] == "stuck")

    def publish(self, text: str, status: int = 200, **fields: Json) -> Json:
        return self.post(f"{DOCUMENT}/publish", {"format": "yaml", "text": text, **fields}, status)

    def open_breaker(self) -> None:
        wait_until("the breaker opens", lambda: self.shop.request("GET", "/fragile").status == 503)
