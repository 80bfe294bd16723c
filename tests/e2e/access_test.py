# SPDX-License-Identifier: Apache-2.0
"""The tokens of the standalone dashboard, the query port and the gateway's admin listener."""

import json
import subprocess

from console import ctl
from log_collector import start_collector
from running import LIMIT_SECONDS, EndToEnd, Running, main, request
from standalone import Program, Standalone, binary, environment

TOKEN = "a-token-for-this-test"


def bearer(token: str) -> dict[str, str]:
    return {"authorization": f"Bearer {token}"}


class Access(Standalone):
    def dashboard(self, *options: str, **variables: str) -> Program:
        etcd = self.server("etcd", "--data", str(self.folder / f"etcd-{self.started}"))
        return self.server("dashboard", "--data", str(self.folder / "dashboard"), "--etcd", etcd.url, *options,
                           **variables)

    def test_a_dashboard_with_a_host_name_generates_its_token_once(self) -> None:
        options = "--allowed-host", "ops.test", "--collector", start_collector(self).query
        first = self.dashboard(*options)
        file = self.folder / "dashboard/token"
        token = file.read_text().strip()
        self.assertEqual((len(token), file.stat().st_mode & 0o777), (64, 0o600))
        self.assertIn(f"token in {file}", first.output())
        self.assertNotIn(token, first.output())
        self.assertEqual(first.stop(), 0)
        file.write_bytes(b"\xef\xbb\xbf" + token.encode() + b"\r\n")

        second = self.dashboard(*options)
        self.assertEqual(second.get("/", host="ops.test").status, 200)
        for path in "/api/overview", "/api/traces/1", "/api/changes", "/api/nothing":
            self.assertEqual(second.get(path).status, 401, path)
        self.assertEqual(second.get("/api/overview", host="ops.test", **bearer(token)).status, 200)
        self.assertEqual(second.get("/api/overview", host="other.test", **bearer(token)).status, 403)
        self.assertIn("SKERRY_DASHBOARD_TOKEN", ctl("status", "--dashboard", second.url, code=1))
        self.assertEqual(ctl("status", "--check", SKERRY_DASHBOARD=second.url, SKERRY_DASHBOARD_TOKEN=token),
                         "No services are running\n")

    def test_ctl_finds_the_token_that_dev_generated(self) -> None:
        project = self.folder / "skerry.yaml"
        project.write_text("{}")
        options = "--dashboard-listen", "127.0.0.2:0", "--allowed-host", "ops.test"
        with Running(project, EndToEnd.binaries, options) as dev:
            self.assertRegex(dev.endpoints["dashboard"], r"^http://127\.0\.0\.2:")
            self.assertIn(f"token in {dev.data}/dashboard/token", dev.output())
            self.assertEqual(dev.request("GET", "/api/overview", to="dashboard").status, 401)
            answer = dev.request("GET", "/api/services", headers={"host": "ops.test"}, to="trace_query")
            self.assertEqual(answer.status, 200)
            self.assertEqual(ctl("changes", "--data", str(dev.data)), "nothing has been changed\n")

    def test_the_clients_of_the_query_port_send_its_token(self) -> None:
        query = start_collector(self, "--allowed-host", "collector", SKERRY_QUERY_TOKEN=TOKEN).query
        self.assertEqual(request(query, "GET", "/api/services").status, 401)
        for host, status in ("collector:16686", 200), ("other.test", 403):
            answer = request(query, "GET", "/api/v1/query?query=1", headers={"host": host} | bearer(TOKEN))
            self.assertEqual(answer.status, status)
        for command in ["query", "1"], ["logs"], ["alerts"], ["analyze", "graph"]:
            self.assertIn("needs a token", ctl(*command, "--collector", query, code=1))
            ctl(*command, "--collector", query, SKERRY_QUERY_TOKEN=TOKEN)

        without = self.dashboard("--collector", query)
        self.assertIn("SKERRY_QUERY_TOKEN", without.get("/api/services").error["message"])
        self.assertEqual([problem["title"] for problem in without.get("/api/overview").json["problems"]],
                         ["Cannot check the collector"])
        with_token = self.dashboard("--collector", query, SKERRY_QUERY_TOKEN=TOKEN)
        self.assertEqual(with_token.get("/api/services").status, 200)

    def test_a_gateway_with_a_token_asks_for_it_only_for_changes(self) -> None:
        project = self.folder / "skerry.yaml"
        project.write_text(json.dumps({"gateway": {"routes": [
            {"name": "r", "path_prefix": "/", "respond": {"body": "x"}, "rate_limit": {"requests": 5, "per": "1s"}}]}}))
        gateway = self.server("gateway", str(project), SKERRY_ADMIN_TOKEN=TOKEN)
        self.assertTrue(gateway.ready())
        for path, status in ("/gateway/state", 403), ("/debug/tasks", 403), ("/metrics", 200):
            self.assertEqual(request(gateway.admin, "GET", path, headers={"host": "other.test"}).status, status, path)
        switch = "gateway", "disable", "rate_limit", "--all", "--admin", gateway.admin
        self.assertIn("needs a token", ctl(*switch, code=1))
        self.assertIn("off", ctl(*switch, SKERRY_ADMIN_TOKEN=TOKEN))

    def test_unfit_settings_are_explained(self) -> None:
        free = [word for flag in ("--listen", "--listen-http", "--listen-query") for word in (flag, "127.0.0.1:0")]
        for options, variables, text in ([], {"SKERRY_QUERY_TOKEN": "short"}, "16 to 1024"), (
                ["--allowed-host", "http://a"], {}, "without scheme"):
            done = subprocess.run([binary("skerry"), "collector", *free, *options], cwd=self.folder, text=True,
                                  env=environment(**variables), capture_output=True, timeout=LIMIT_SECONDS, check=False)
            self.assertEqual(done.returncode, 2, done)
            self.assertIn(text, done.stderr)


if __name__ == "__main__":
    main()
