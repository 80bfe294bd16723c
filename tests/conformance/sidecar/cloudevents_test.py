#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The CloudEvents SDKs for JavaScript and Python publish through the gateway and receive from triggers, each in binary
and in structured mode. Every event reaches every receiver, so each SDK also reads what the other one wrote."""

import itertools
import json
import pathlib
import sys
import tempfile
import unittest
from typing import Any

import fetch
import running

LANGUAGES = ("node", "python")
MODES = ("binary", "structured")
DATA = {"json": {"name": "Zoë", "items": [1, 2.5]}, "text": "plain text", "bytes": [0, 255, 10, 128]}
PROJECT = {
    "gateway": {"routes": [{"path": "/events", "publish": "examples"}] + [
        {"path_prefix": f"/{language}", "service": language, "rewrite": {"prefix": "/"}} for language in LANGUAGES]},
    "services": [
        {"name": "node", "command": ["node", str(fetch.SOURCE / "function.cjs")],
         "env": {"NODE_PATH": str(fetch.FETCHED / "node_modules")}},
        {"name": "python", "command": [sys.executable, "-B", str(fetch.SOURCE / "function.py")],
         "env": {"PYTHONPATH": str(fetch.FETCHED / "python")}}],
    "triggers": [{"name": f"{language}-{mode}", "topic": "examples", "service": language, "path": f"/receive/{mode}",
                  "mode": mode} for language, mode in itertools.product(LANGUAGES, MODES)],
}


def expected_events(receiver: str, mode: str) -> list[dict[str, Any]]:
    events = []
    for sender, sent_mode, kind in itertools.product(LANGUAGES, MODES, DATA):
        note = "50% off" if (sender, sent_mode) == ("node", "binary") else "50% off €"
        if (receiver, mode) == ("node", "binary"):
            # This SDK does not decode header values as the binding requires.
            note = note.replace("%", "%25").replace(" ", "%20").replace("€", "%E2%82%AC")
        events.append({"mode": mode, "id": f"{sender}-{sent_mode}-{kind}", "source": "/sdk", "type": f"example.{kind}",
                       "subject": "o1", "note": note, "time": 1767323045, "data": DATA[kind]})
    return events


class CloudEventsTest(unittest.TestCase):
    maxDiff = None

    def test_both_sdks_in_both_directions_and_both_modes(self) -> None:
        project = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "skerry.yaml"
        project.write_text(json.dumps(PROJECT))
        dev = self.enterContext(running.Running(project, running.EndToEnd.binaries))
        for sender, mode in itertools.product(LANGUAGES, MODES):
            answer = dev.request("POST", f"/{sender}/send/{mode}", dev.endpoints["gateway"] + "/events")
            self.assertEqual(answer.json, [202] * len(DATA), dev.output())
        for receiver, mode in itertools.product(LANGUAGES, MODES):
            expected = expected_events(receiver, mode)

            def seen(receiver: str = receiver, mode: str = mode, count: int = len(expected)) -> list[Any] | None:
                events = [event for event in dev.request("POST", f"/{receiver}/list/all").json if event["mode"] == mode]
                return events if len(events) >= count else None

            with self.subTest(receiver=receiver, mode=mode):
                self.assertEqual(running.wait_until("all events", seen), expected)


if __name__ == "__main__":
    if not fetch.is_fetched():
        print("skipped: the CloudEvents SDKs are missing; ./dev conformance fetches them")
        sys.exit(running.SKIPPED)
    running.main()
