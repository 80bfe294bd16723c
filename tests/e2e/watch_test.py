# SPDX-License-Identifier: Apache-2.0
"""`skerry dev --watch`. The build command copies a script, so that the test compiles nothing."""

import os
import tempfile
import unittest
from pathlib import Path

from running import EndToEnd, Running, is_alive, main, wait_until

PROJECT = """
gateway:
  routes: [{path_prefix: /hello, service: hello}]
services:
  - {name: hello, program: out/hello, build: sh build.sh hello, watch: [hello]}
  - {name: greeter, program: out/greeter, build: sh build.sh greeter, watch: [greeter]}
  - {name: todo, program: out/todo}
"""
BUILD = """
if grep -q broken $1/main.cc; then echo "$1/main.cc:1:1: error: expected ';'" >&2; exit 1; fi
cp $1/main.cc out/$1.new && chmod +x out/$1.new && mv out/$1.new out/$1
"""


class WatchTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(prefix="skerry watch ")
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name)
        assert EndToEnd.binaries is not None
        self.binaries: Path = EndToEnd.binaries.resolve()
        for name in ("out", "hello", "greeter"):
            (self.root / name).mkdir()
        (self.root / "skerry.yaml").write_text(PROJECT)
        (self.root / "build.sh").write_text(BUILD)
        self.save("hello/main.cc", "hello", "first")
        self.save("greeter/main.cc", "greeter", "first")
        self.save("out/todo", "todo", "first")
        self.dev: Running = Running(self.root / "skerry.yaml", self.binaries, ["--watch"])

    def save(self, path: str, program: str, version: str) -> None:
        """Replaces the file with a script that prints the version and runs an example."""
        temporary = self.root / ".saving"
        temporary.write_text(f'#!/bin/sh\necho "{program} is {version}"\nexec "{self.binaries / program}" "$@"\n')
        temporary.chmod(0o755)
        os.replace(temporary, self.root / path)

    def wait_for_text(self, text: str) -> None:
        wait_until(text, lambda: text in self.dev.output())

    def build_failure(self) -> dict[str, str]:
        return self.dev.request("GET", "/api/project/services/hello", to="dashboard").json.get("build_failure", {})

    def test_only_the_changed_service_restarts_and_a_failed_build_stops_nothing(self) -> None:
        with self.dev as dev:
            before = {name: dev.pids(name) for name in ("hello", "greeter", "todo")}
            self.save("hello/main.cc", "hello", "broken")
            self.wait_for_text("the old program keeps running")
            self.assertIn("hello/main.cc:1:1: error: expected ';'", dev.output())
            self.assertEqual(dev.request("GET", "/hello/ada").status, 200)
            self.assertEqual(dev.pids("hello"), before["hello"])
            self.assertEqual(self.build_failure()["cause"], "hello/main.cc:1:1: error: expected ';'")

            self.save("hello/main.cc", "hello", "second")
            self.wait_for_text("hello is second")
            wait_until("the new process answers", lambda: dev.request("GET", "/hello/ada").status == 200)
            wait_until("the old one has ended", lambda: not any(map(is_alive, before["hello"].values())))
            self.assertEqual(self.build_failure(), {})
            self.assertEqual(dev.pids("todo"), before["todo"])

            self.save("out/todo", "todo", "built elsewhere")
            self.wait_for_text("todo is built elsewhere")
            self.assertEqual(dev.pids("greeter"), before["greeter"])
            self.assertEqual(sum(line.split() == ["greeter", "building"] for line in dev.lines), 1)
            self.assertEqual(dev.stop(), 0)

    def test_startup_waits_for_the_first_successful_build(self) -> None:
        self.save("hello/main.cc", "hello", "broken")
        self.addCleanup(self.dev.__exit__)
        self.dev.start()
        self.wait_for_text("build failed")
        self.save("hello/main.cc", "hello", "repaired")
        self.dev.wait_for_line("ready")

    def test_sidecars_start_after_skerry_was_upgraded_during_the_first_build(self) -> None:
        installed = Path(self.enterContext(tempfile.TemporaryDirectory(dir=self.binaries.parent)), "skerry")
        installed.hardlink_to(self.binaries / "skerry")
        (self.root / "build.sh").write_text(f"{BUILD}rm '{installed}' && ln '{self.binaries}/skerry' '{installed}'")
        (self.root / "skerry.yaml").write_text("""services:
  - {name: hello, program: out/hello, build: sh build.sh hello, watch: [hello]}
  - {name: files, command: "exec python3 -m http.server --bind 127.0.0.1 $PORT", sidecar: true}
""")
        with Running(self.root / "skerry.yaml", installed.parent, ["--watch"]) as dev:
            wait_until("the sidecar has registered", lambda: dev.instances("files"))

    def test_a_signal_ends_a_running_build(self) -> None:
        (self.root / "build.sh").write_text("echo build $$ runs; exec tail -f /dev/null")
        self.addCleanup(self.dev.__exit__)
        self.dev.start()
        self.wait_for_text(" runs")
        pid = int(next(line for line in self.dev.lines if line.endswith(" runs")).split()[-2])
        self.assertEqual(self.dev.stop(), 0)
        wait_until("the build has ended", lambda: not is_alive(pid))


if __name__ == "__main__":
    main()
