#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Services in JavaScript, Python, Java and Go, with standard libraries only, behind sidecars.

Each appends its name to what is posted to /sign. For an event, it calls the next service's /sign and publishes the
result to that service's topic. One event thus passes through all four, in one trace.
"""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import running
from endpoint import Endpoint

PROGRAMS = pathlib.Path(__file__).resolve().parent / "programs"


class LanguagesTest(unittest.TestCase):
    def test_an_event_passes_through_four_languages_in_one_trace(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["go", "build", "-o", folder / "app", PROGRAMS / "app.go"], check=True, cwd=folder)
        end = self.enterContext(Endpoint())
        commands = {"node": ["node", str(PROGRAMS / "app.mjs")],
                    "python": [sys.executable, "-B", str(PROGRAMS / "app.py")],
                    "java": ["java", "-XX:TieredStopAtLevel=1", str(PROGRAMS / "App.java")],
                    "go": [str(folder / "app")]}
        names = list(commands)
        services = [{"name": name, "command": commands[name], "env": {"NEXT": following},
                     "sidecar": {"http_proxy": True, "subscribe": [
                         {"topic": "start" if name == "node" else f"to-{name}", "path": "/events"}]}}
                    for name, following in zip(names, names[1:] + names[:1], strict=True)]
        routes = [{"path": "/start", "publish": {"topic": "start", "type": "start"}}] + [
            {"path_prefix": f"/{name}", "service": name, "rewrite": {"prefix": "/"}} for name in names]
        (folder / "skerry.yaml").write_text(json.dumps({
            "gateway": {"routes": routes}, "services": services,
            "triggers": [{"name": "end", "topic": "to-node", "url": end.url}]}))
        dev = self.enterContext(running.Running(folder / "skerry.yaml", running.EndToEnd.binaries))

        for name in names:
            self.assertEqual(dev.request("POST", f"/{name}/sign", "by").body.decode(), f"by {name}")
        started = dev.request("POST", "/start", "by", {"content-type": "text/plain"})
        self.assertEqual(started.status, 202, started.body)
        [last] = end.wait_for(1)
        self.assertEqual((last.body, last.headers["ce-source"]), (b"by python java go node", "go"))
        wanted = {(name, kind) for name in names for kind in ("consumer", "client", "server", "producer")}
        dev.trace(started.headers["x-trace-id"], lambda spans: wanted <= {
            (span["service"], tag["value"]) for span in spans for tag in span["tags"] if tag["key"] == "span.kind"})
        self.assertEqual(dev.stop(), 0)
        self.assertNotIn("did not stop in time", dev.output())

    def test_the_example_functions(self) -> None:
        dev = self.enterContext(running.Running(running.ROOT / "examples/functions/skerry.yaml",
                                                running.EndToEnd.binaries))
        self.assertEqual(dev.request("POST", "/signups", {"name": "Skerry"}).status, 202)
        running.wait_until("the greeting", lambda: "greeting.created: Hello, Skerry!" in dev.output())


if __name__ == "__main__":
    if missing := [name for name in ("node", "javac", "go") if not shutil.which(name)]:
        print(f"skipped: {', '.join(missing)} is missing; ./dev conformance installs it")
        sys.exit(running.SKIPPED)
    running.main()
