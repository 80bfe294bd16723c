# SPDX-License-Identifier: Apache-2.0
"""Limits and health checks in real gateways, as `skerry ctl gateway` and /metrics show them."""

import functools
import json
import signal
import subprocess
import sys

import gateway_test
import running
from running import LIMIT_SECONDS, wait_until
from standalone import Program, Standalone, binary, environment


class GatewayProtection(Standalone):
    def ctl(self, *words: str, code: int = 0) -> str:
        result = subprocess.run([binary("skerry"), "ctl", "gateway", *words], text=True, capture_output=True,
                                timeout=LIMIT_SECONDS, env=environment(), cwd=self.folder)
        self.assertEqual(result.returncode, code, result)
        return result.stderr if code else result.stdout

    def file_server(self) -> tuple[Program, str]:
        program = self.start(sys.executable, "-u", "-m", "http.server", "--bind", "127.0.0.1", "0")
        return program, program.wait_for(r"http://(127\.0\.0\.1:\d+)/")[1]

    def test_shows_instances_that_hang_and_die(self) -> None:
        (faulty, address), (_, sound) = self.file_server(), self.file_server()
        check = {"path": "/", "interval": "50ms", "timeout": "1s", "unhealthy_threshold": 1}
        file = self.folder / "skerry.yaml"
        file.write_text(json.dumps({"gateway": {
            "upstreams": {"http://files": {"addresses": [address, sound], "health_check": check}},
            "routes": [{"path_prefix": "/", "url": "http://files", "timeouts": {"first_byte": "5s"}}]}}))
        gateway = self.server("gateway", str(file))
        admin, name = ("--admin", gateway.admin), f"http://files@{address}"

        def shows(state: str, reason: str) -> bool:
            found = json.loads(self.ctl(*admin, "--kind", "health_check", "--name", name, "--json"))["mechanisms"]
            return [(one["state"], reason in one["reason"]) for one in found] == [(state, True)]

        for number, state, reason in ((signal.SIGSTOP, "unhealthy", "no response within 1000 ms"),
                                      (signal.SIGCONT, "healthy", ""), (signal.SIGKILL, "unhealthy", "")):
            faulty.send_signal(number)
            wait_until(f"the instance is {state}", functools.partial(shows, state, reason))
            self.assertEqual({gateway.get("/").status for _ in range(10)}, {200})
        self.assertIn(f'gateway_protection_active{{kind="health_check",name="{name}"}} 1',
                      running.request(gateway.admin, "GET", "/metrics").body.decode())
        self.ctl("disable", "instance", f"http://files@{sound}", *admin)
        self.assertEqual(gateway.get("/").error["code"], "UNAVAILABLE")
        self.ctl("enable", "instance", "--all", *admin)
        self.assertEqual(gateway.get("/").status, 200)
        self.assertEqual(gateway.stop(), 0)

    def test_switches_a_limit_under_skerry_dev(self) -> None:
        route = {"path_prefix": "/api", "url": self.enterContext(gateway_test.upstream()),
                 "rate_limit": {"requests": 2, "per": "1h"}}
        with gateway_test.project(json.dumps({"gateway": {"routes": [route]}})) as dev:
            data = ("--data", str(dev.data))
            self.assertEqual([dev.request("GET", "/api").status for _ in range(3)], [200, 200, 429])
            self.assertRegex(self.ctl(*data), r"rate_limit +/api@address +on +rejecting +the limit of 2 requests")
            self.assertRegex(self.ctl("disable", "rate_limit", "/api", *data), r"^KIND.*\nrate_limit +\S+ +off .*\n$")
            self.assertEqual(dev.request("GET", "/api").status, 200)
            self.assertIn("/other", self.ctl("disable", "rate_limit", "/other", *data, code=1))
            self.assertIn("--all", self.ctl("enable", "rate_limit", *data, code=2))
            self.assertIn("on or off", self.ctl("set", "rate_limit", "/api", "half", *data, code=2))
            self.ctl("set", "rate_limit", "/api", "on", *data)
            self.assertEqual(dev.request("GET", "/api").error["details"], {"reason": "RATE_LIMITED"})
        self.assertIn("--admin", self.ctl("--data", str(self.folder), code=1))


if __name__ == "__main__":
    running.main()
