# SPDX-License-Identifier: Apache-2.0
"""A disk that runs out of space is noticed, and the collector's stores leave the last of it to others."""

import json
import os
import secrets
import subprocess

import log_collector
import running
import standalone
from console import ctl
from running import wait_until

OWN_MOUNTS = ("unshare", "--map-root-user", "--mount")


class DiskSpace(standalone.Standalone):
    def test_a_full_disk_is_a_problem_until_there_is_room_again(self):
        data, project = self.folder / "data", self.folder / "skerry.yaml"
        volume = data / "services" / "hello"
        volume.mkdir(parents=True)
        project.write_text(json.dumps({"services": [{"name": "hello", "program": "hello"}]}))
        on_volume = (*OWN_MOUNTS, "sh", "-c", 'mount -t tmpfs -o size=1m none "$0" && exec "$@"', str(volume))
        if subprocess.run([*on_volume, "true"], check=False).returncode != 0:
            self.skipTest("this user may not mount a file system")  # tidy: allow(skip) containers often forbid it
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

    def test_below_the_floor_of_free_space_new_logs_replace_old_ones(self):
        project = self.folder / "skerry.yaml"
        project.write_text("telemetry: {min_free_space: 1000000GiB, logs: {quota: 4MiB}}")
        collector = log_collector.start_collector(self, str(project))
        # Each service stays far below its own quota.
        for service in range(12):
            collector.export(f"service-{service}", [{"body": {"stringValue": secrets.token_urlsafe(100_000)}}
                                                    for _ in range(6)])
        self.assertIn(len(log_collector.search(collector.query)), range(1, 45))


if __name__ == "__main__":
    running.main()
