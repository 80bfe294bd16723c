# SPDX-License-Identifier: Apache-2.0
"""A disk that runs out of space is noticed, and the collector's stores leave the last of it to others."""

import itertools
import json
import os
import random
import secrets
import subprocess
import time
from pathlib import Path

import log_collector
import running
import standalone
from console import ctl
from running import wait_until

OWN_MOUNTS = ("unshare", "--map-root-user", "--mount")


class DiskSpace(standalone.Standalone):
    def on_small_volume(self, volume: Path, mebibytes: int = 1) -> tuple[str, ...]:
        """The words that run a command with a disk of that size at `volume`."""
        mount = f'mount -t tmpfs -o size={mebibytes}m none "$0" && exec "$@"'
        on_volume = (*OWN_MOUNTS, "sh", "-c", mount, str(volume))
        if subprocess.run([*on_volume, "true"], check=False).returncode != 0:
            self.skipTest("this user may not mount a file system")  # tidy: allow(skip) containers often forbid it
        return on_volume

    def test_a_folder_that_does_not_fit_is_not_released(self):
        volume, build, project = self.folder / "data", self.folder / "build", self.folder / "skerry.yaml"
        volume.mkdir()
        build.mkdir()
        with open(build / "model", "wb") as file:
            file.truncate(100 << 20)
        project.write_text(json.dumps({"services": [{"name": "web", "command": "sleep 600", "health_check": "none"}]}))
        skerry = standalone.binary("skerry")
        dev = self.start(*self.on_small_volume(volume, 100), skerry, "dev", str(project), "--ports", "auto", "--data",
                         str(volume), SKERRY_ETCD="", SKERRY_KAFKA="", OTEL_EXPORTER_OTLP_ENDPOINT="")
        dev.wait_for("ready in")
        data = Path(f"/proc/{dev.pid}/root{volume}")
        self.assertRegex(ctl("release", "web", str(build), "--data", str(data), code=1), "cannot be released.*too full")
        self.assertEqual([*data.glob("incoming.*"), *data.glob("releases")], [])

    def test_a_full_disk_is_a_problem_until_there_is_room_again(self):
        data, project = self.folder / "data", self.folder / "skerry.yaml"
        volume = data / "services" / "hello"
        volume.mkdir(parents=True)
        project.write_text(json.dumps({"services": [{"name": "hello", "program": "hello"}]}))
        on_volume = self.on_small_volume(volume)
        dev = self.start(*on_volume, standalone.binary("skerry"), "dev", str(project), "--ports", "auto", "--data",
                         str(data), SKERRY_ETCD="", SKERRY_KAFKA="", OTEL_EXPORTER_OTLP_ENDPOINT="")
        dev.wait_for("ready in")
        filler = f"/proc/{dev.pid}/root{volume}/filler"
        with open(filler, "wb", buffering=0) as file:
            file.write(bytes(2 << 20))
        problem = f"critical: The disk at {volume} is full"
        wait_until("the problem", lambda: problem in ctl("status", "--data", str(data)))
        os.unlink(filler)
        wait_until("its end", lambda: problem not in ctl("status", "--data", str(data)))
        self.assertEqual(dev.stop(), 0)

    def test_a_rollback_works_on_a_full_disk_and_is_recorded_later(self):
        data, project = self.folder / "data", self.folder / "skerry.yaml"
        data.mkdir()
        for name in ("first", "second"):
            (self.folder / name).write_text(f"#!/bin/sh\necho this is the {name}\nexec sleep 1000\n")
            (self.folder / name).chmod(0o755)
        project.write_text("services: [{name: web, command: [./first], health_check: none}]\n")
        dev = self.start(*self.on_small_volume(data, 128), standalone.binary("skerry"), "run", str(project), "--ports",
                         "auto", "--data", str(data), SKERRY_ETCD="", SKERRY_KAFKA="", OTEL_EXPORTER_OTLP_ENDPOINT="")
        dev.wait_for("ready in")
        inside = Path(f"/proc/{dev.pid}/root{data}")
        at = ("--data", str(inside))
        ctl("release", "web", str(self.folder / "second"), "--step-duration", "0s", *at)
        with open(inside / "filler", "wb", buffering=0) as file:
            file.write(bytes(129 << 20))
        self.assertRegex(ctl("rollback", "web", *at), "(?s)release 1 is current.*No space left.*returns to release 2")
        dev.wait_for("(?s)this is the second.*this is the first")
        wait_until("the problem", lambda: "The rollback of web is not recorded" in ctl("status", *at))
        os.unlink(inside / "filler")
        wait_until("the record", lambda: [one["state"] for one in json.loads(
            (inside / "releases/web/releases.json").read_text())["status"]["releases"]] == ["rolled_back", "current"])
        wait_until("its end", lambda: "not recorded" not in ctl("status", *at))

    def test_a_silence_is_accepted_on_a_full_disk_and_saved_later(self):
        volume = self.folder / "data"
        volume.mkdir()
        ports = [word for flag in ("", "-http", "-query") for word in ("--listen" + flag, log_collector.FREE)]
        collector = self.start(*self.on_small_volume(volume), standalone.binary("skerry"), "collector",
                               "--data", str(volume), *ports)
        address = collector.wait_for(r"query\D*(http://[\d.:]+)")[1]
        inside = Path(f"/proc/{collector.pid}/root{volume}")
        with open(inside / "filler", "wb", buffering=0) as file:
            file.write(bytes(2 << 20))

        def silences(*words):
            done = subprocess.run([standalone.binary("skerry"), "ctl", "silences", *words, "--collector", address],
                                  capture_output=True, text=True, check=True)
            self.assertIn("warning: the disk is full", done.stderr)
            return done.stdout.strip()

        ended, kept = (silences("add", "service=order", "--comment", "full") for _ in range(2))
        silences("expire", ended)
        os.unlink(inside / "filler")
        collector.wait_for("the silences are saved again")
        saved = json.loads(next(inside.rglob("silences.json")).read_text())
        self.assertEqual({one["id"]: one["status"]["state"] for one in saved}, {ended: "expired", kept: "active"})

    def test_below_the_floor_of_free_space_new_logs_replace_old_ones(self):
        project = self.folder / "skerry.yaml"
        project.write_text("telemetry: {min_free_space: 1000000GiB, logs: {quota: 4MiB}}")
        collector = log_collector.start_collector(self, str(project))
        # Each service stays far below its own quota.
        for service in range(12):
            collector.export(f"service-{service}", [{"body": {"stringValue": secrets.token_urlsafe(100_000)}}
                                                    for _ in range(6)])
        self.assertIn(len(log_collector.search(collector.query)), range(1, 45))

    def test_with_evict_when_full_new_logs_and_metrics_replace_old_ones_on_a_full_disk(self) -> None:
        project = self.folder / "skerry.yaml"
        project.write_text("telemetry: {evict_when_full: true, logs: {quota: 1MiB}, metrics: {quota: 1MiB}}")
        resource = {"attributes": log_collector.attributes({"service.name": "noisy"})}

        def logs() -> dict[str, object]:
            record = {"body": {"stringValue": secrets.token_urlsafe(20_000)}}
            return {"resourceLogs": [{"resource": resource, "scopeLogs": [{"logRecords": [record]}]}]}

        moments = itertools.count(time.time_ns() - 600 * 10**9, 10**6)

        def metrics() -> dict[str, object]:
            points = [{"timeUnixNano": str(next(moments)), "asDouble": random.random()} for _ in range(2500)]
            metric = {"name": "noise", "gauge": {"dataPoints": points}}
            return {"resourceMetrics": [{"resource": resource, "scopeMetrics": [{"metrics": [metric]}]}]}

        for path, make in (("logs", logs), ("metrics", metrics)):
            volume = self.folder / path
            volume.mkdir()
            ports = [word for flag in ("", "-http", "-query") for word in ("--listen" + flag, log_collector.FREE)]
            collector = self.start(*self.on_small_volume(volume), standalone.binary("skerry"), "collector",
                                   str(project), "--data", str(volume), *ports)
            address = collector.wait_for(r"and (http://\S+), query")[1]
            for _ in range(80):
                answer = running.request(address, "POST", "/v1/" + path, make())
                self.assertEqual((answer.status, answer.json), (200, {}))


if __name__ == "__main__":
    running.main()
