# SPDX-License-Identifier: Apache-2.0
"""Under `skerry run`, a change needs a credential, which the system's own parts have."""

import contextlib
import json
import os
import pathlib
import re
import socket
import sqlite3
import struct
import subprocess
import sys
import urllib.request
import uuid

from projects import Project
from running import LIMIT_SECONDS, EndToEnd, etcdctl, main, process_table, request, wait_until
from standalone import binary
from supervision import app

MOODY = [{"name": "moody", "program": "e2e-moody"},
         {"name": "listener", "program": "e2e-moody", "env": {"LISTENS": "1"}}]
OPEN = "every user of this machine can change"


def port_of(address):
    return int(re.search(r":(\d+)", address)[1])


def listening_ports(root):
    """Those of a process and its descendants."""
    parents = {pid: int(fields[1]) for pid, fields in process_table().items()}
    family, sockets = [root], set()
    while family:
        pid = family.pop()
        family += [child for child, parent in parents.items() if parent == pid]
        for descriptor in pathlib.Path(f"/proc/{pid}/fd").glob("*"):
            with contextlib.suppress(FileNotFoundError):
                sockets.add(os.readlink(descriptor))
    rows = [line.split() for table in pathlib.Path("/proc/net").glob("tcp*") for line in table.read_text().splitlines()]
    return {int(row[1].split(":")[1], 16) for row in rows if row[3] == "0A" and f"socket:[{row[9]}]" in sockets}


class Ports(Project):
    def launch(self, command="run", data="data", **environment):
        self.start(command, data=self.folder / data, **environment)

    def token(self):
        return (self.dev.data / "service-token").read_text().strip()

    def registry_is_open(self):
        answer = self.dev.request("POST", "/v3/kv/put", {"key": "YQ=="}, to="etcd")
        self.assertTrue(answer.status == 200 or b"user name is empty" in answer.body, answer.body)
        return answer.status == 200

    def broker_is_open(self):
        """Whether it answers CreateTopics, version 2."""
        message = struct.pack(">hhih" "ih1sihii" "i?", 19, 2, 1, 0, 1, 1, b"a", 1, 1, 0, 0, 1000, False)
        with socket.create_connection(("127.0.0.1", port_of(self.dev.endpoints["kafka"])), LIMIT_SECONDS) as broker:
            broker.sendall(struct.pack(">i", len(message)) + message)
            return broker.recv(1) != b""

    def check_the_system_works(self):
        key = uuid.uuid4().hex
        answer = self.dev.request("POST", "/moody", {"key": key}, {"traceparent": f"00-{key}-{key[:16]}-01"})
        self.assertLess(answer.status, 300, self.dev.output())
        path = self.dev.data / "services/listener/listener.db"
        with contextlib.closing(sqlite3.connect(path, timeout=LIMIT_SECONDS)) as db:
            wait_until("the event arrives", lambda: db.execute("select 1 from seen where key = ?", [key]).fetchall())
        wait_until("the spans arrive", lambda: {"gateway", "moody"} <= {
            process["serviceName"] for trace in self.api(f"/api/traces/{key}").get("data") or []
            for process in trace["processes"].values()})
        self.assertIn("moody", self.ctl("services"))
        self.ctl("dlq", "list")

    def test_ctl_and_mcp_find_the_credentials(self):
        self.save(app("web"))
        self.launch()
        for command, part in (("config", "etcd"), ("dlq", "kafka")):
            self.ctl(command, "list", "--" + part, self.dev.endpoints[part].replace("127.0.0.1", "localhost"))

        def ask(method, **params):
            call = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
            return json.loads(subprocess.check_output([binary("skerry"), "mcp", "--data", self.dev.data],
                                                      input=call, text=True, timeout=LIMIT_SECONDS))["result"]

        tools = [tool["name"] for tool in ask("tools/list")["tools"] if not tool["inputSchema"].get("required")]
        self.assertTrue(tools)
        for tool in tools:
            answer = ask("tools/call", name=tool, arguments={"query": "up"} if tool == "chart_metric" else {})
            self.assertFalse(answer.get("isError"), (tool, answer))

    def test_no_port_takes_a_change_without_a_credential(self):
        self.save(*MOODY, app("web", sidecar={"http_proxy": True}), app("extra"), app("asleep", scale={"min": 0}),
                  {"name": "jobs", "program": "e2e-jobs"})
        self.launch()
        endpoints, relayed = self.dev.endpoints, self.variables()
        instances = {one["name"]: one["instances"][0] for one in self.api("/api/registry/services")["services"]}
        # These serve the project's own routes, as does the activator that stands for a sleeping service.
        routes = {port_of(one["address"]) for one in instances.values()} | {int(relayed["PORT"])}
        changes = {port_of(address): path for address, path in (
            (endpoints["dashboard"], "/api/project/apply"), (endpoints["admin"], "/gateway/switch"),
            (endpoints["trace_query"], "/api/v1/write"), (endpoints["otlp_http"], "/v1/logs"),
            (endpoints["otlp_grpc"], "/v1/traces"), (relayed["SKERRY_SIDECAR_URL"], "/publish/a?type=a"))}
        ports = listening_ports(self.dev.process.pid)
        self.assertLess({*changes, port_of(instances["jobs"]["admin_address"])}, ports)
        self.assertEqual((self.registry_is_open(), self.broker_is_open()), (False, False))
        for port in ports - routes - {port_of(endpoints["etcd"]), port_of(endpoints["kafka"])}:
            for headers in ({}, {"authorization": "Bearer " + "0" * 64}):
                path = changes.get(port, "/debug/jobs/tick/pause")
                answer = request(f"http://127.0.0.1:{port}", "POST", path, {}, headers)
                self.assertTrue(answer.status == 401 or b"has no admin listener" in answer.body, (port, answer))
        for words in (["put", "a", "b"], ["get", "a"], ["lease", "grant", "9"], ["user", "add", "root:x"],
                      ["--user", "skerry:wrong", "put", "a", "b"]):
            self.assertRaises(subprocess.CalledProcessError, etcdctl, endpoints["etcd"], *words)

        self.check_the_system_works()
        etcdctl(endpoints["etcd"], "--user", self.variables("extra")["SKERRY_ETCD_USER"], "put", "a", "b")
        self.ctl("jobs", "pause", "tick")
        answer = self.dev.request("POST", "/api/jobs/jobs/tick/resume", {}, self.headers, to="dashboard")
        self.assertEqual(answer.status, 200, answer.body)
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        direct.open(urllib.request.Request(relayed["SKERRY_SIDECAR_URL"] + "/publish/a?type=a", b"{}",
                                           {"content-type": "application/json"}), timeout=LIMIT_SECONDS).close()
        answer = request(relayed["SKERRY_SIDECAR_URL"], "GET", "/call/moody/moody",
                         headers={"x-skerry-sidecar-token": relayed["SKERRY_SIDECAR_TOKEN"]})
        self.assertEqual(answer.body, b"original")
        subprocess.run([sys.executable, "-c", "import urllib.request as r; r.urlopen('http://moody/moody')"],
                       env={"http_proxy": relayed["http_proxy"]}, check=True, timeout=LIMIT_SECONDS)
        for text in (self.token(), relayed["SKERRY_SIDECAR_TOKEN"], OPEN, "without the service token"):
            self.assertNotIn(text, self.dev.output())

    def test_credentials_last_through_an_upgrade_and_a_restore_and_dev_needs_none(self):
        self.save(*MOODY)
        self.launch()
        token, pids = self.token(), self.pids("moody")
        (self.dev.data / "service-token").write_text("damaged")
        self.ctl("upgrade")
        self.assertEqual((self.token(), self.pids("moody"), self.registry_is_open()), (token, pids, False))
        self.check_the_system_works()
        for command, data in (("backup", "data"), ("restore", "restored")):
            subprocess.run([EndToEnd.binaries / "skerry", command, self.folder / "backups", "--data",
                            self.folder / data], check=True, timeout=LIMIT_SECONDS, stdout=subprocess.DEVNULL)
        for command, is_open in (("run", False), ("dev", True)):
            self.assertEqual(self.dev.stop(), 0)
            self.launch(command, "restored")
            self.assertEqual((self.token(), (self.dev.data / "service-token").stat().st_mode & 0o777), (token, 0o600))
            self.assertEqual((self.registry_is_open(), self.broker_is_open()), (is_open, is_open))
            self.check_the_system_works()

    def test_ports_can_be_left_open_and_stored_users_keep_their_permissions(self):
        self.save()
        self.launch(SKERRY_SERVICE_TOKEN="none", SKERRY_ETCD_USER="root:secret")
        self.assertEqual((self.registry_is_open(), self.broker_is_open()), (True, True))
        for words in ("user add root:secret", "user add guest:guest", "auth enable"):
            etcdctl(self.dev.endpoints["etcd"], *words.split())
        self.assertEqual(self.dev.stop(), 0)
        self.launch(SKERRY_ETCD_USER="root:secret")
        self.ctl("services")
        registry = self.dev.endpoints["etcd"]
        etcdctl(registry, "--user", "guest:guest", "lease", "grant", "9")
        self.assertRaises(subprocess.CalledProcessError, etcdctl, registry, "--user", "guest:guest", "put", "a", "b")

    def test_a_program_that_ignores_the_token_is_reported(self):
        self.write("old", f'#!/bin/sh\nunset SKERRY_SERVICE_TOKEN\nexec {EndToEnd.binaries.resolve()}/e2e-moody "$@"\n')
        (self.folder / "old").chmod(0o755)
        self.save({"name": "moody", "program": "./old"})
        self.launch()
        self.dev.process.wait_for("admin listener accepts changes without the service token")


if __name__ == "__main__":
    main()
