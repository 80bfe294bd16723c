#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Programs that keep their state in etcd, on `skerry etcd`, and the options and metrics that they rely on.

    applications_test.py SKERRY CASE
"""

import base64
import contextlib
import json
import os
import pathlib
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import typing
import unittest
import urllib.error
import urllib.request

import servers

HERE = pathlib.Path(__file__).resolve().parent
sys.path += [str(HERE.parent), str(HERE.parents[1] / "e2e")]
import peers  # noqa: E402
import postgres_server  # noqa: E402
from running import wait_until  # noqa: E402

LIMIT_SECONDS = 180
SKERRY = sys.argv.pop(1)
PEERS = {"Kubernetes": "kube-apiserver", "Traefik": "traefik", "CoreDns": "coredns"}
PATRONI = "/usr/bin/patroni"


class Etcd(servers.Server):
    def __init__(self, *options: str) -> None:
        super().__init__(SKERRY)
        self.options = options

    def command(self) -> list[str]:
        return [*super().command(), *self.options]

    def must(self, *arguments: str) -> str:
        done = self.etcdctl(*arguments)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def call(self, path: str, message: object) -> tuple[int, str]:
        return fetch(f"http://{self.endpoint}{path}", "POST", message)


def fetch(url: str, method: str = "GET", body: object = None, headers: dict[str, str] | None = None,
          trust: ssl.SSLContext | None = None) -> tuple[int, str]:
    """The status and the body. The status is 0 if nothing answers."""
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"content-type": "application/json", **(headers or {})}, method=method)
    try:
        with urllib.request.urlopen(request, timeout=LIMIT_SECONDS, context=trust) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError as error:
        return 0, str(error)


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class Application(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skerry-conformance-")))

    def start(self, *command: str) -> servers.Process:
        """Starts a program in a process group of its own, which ends with the test."""
        process = servers.Process(command, self.folder / "log", LIMIT_SECONDS, cwd=self.folder, start_new_session=True)
        self.addCleanup(process.close)
        self.newest = process
        return process

    def wait(self, what: str, condition: typing.Callable[[], object]) -> typing.Any:
        return self.newest.wait_until(what, condition)


class Options(unittest.TestCase):
    def test_the_limits_that_lnd_needs(self) -> None:
        """16,384 operations, and a request that is larger than the default log segment and snapshot chunk."""
        puts = {"success": [{"request_put": {"key": encoded(f"k{i}"), "value": "eA=="}} for i in range(16_384)]}
        with Etcd() as etcd:
            self.assertIn("too many operations", etcd.call("/v3/kv/txn", puts)[1])
        with Etcd("--max-txn-ops", "16384", "--max-request-bytes", "104857600") as etcd:
            self.assertEqual(etcd.call("/v3/kv/txn", puts)[0], 200)
            done = subprocess.run(etcd.etcdctl_command("put", "large"), input=b"x" * 1_900_000, capture_output=True,
                                  check=False)
            self.assertEqual(done.returncode, 0, done.stderr)
            value = encoded("v" * 70_000_000)
            self.assertEqual(etcd.call("/v3/kv/put", {"key": encoded("huge"), "value": value})[0], 200)
            wait_until("a snapshot", lambda: list(pathlib.Path(etcd.directory).glob("data/**/*.snapshot")))
            etcd.kill()
            etcd.start()
            stored = json.loads(etcd.call("/v3/kv/range", {"key": encoded("huge")})[1])["kvs"][0]["value"]
            self.assertTrue(stored == value, "the value has changed")
            self.assertEqual(etcd.etcdctl_json("get", "k", "--prefix", "--limit=1")["count"], 16_384)

    def test_the_member_list_has_the_advertised_urls(self) -> None:
        with Etcd("--advertise", "etcd.example:2379,https://other.example:1") as etcd:
            self.assertEqual(etcd.etcdctl_json("member", "list")["members"][0]["clientURLs"],
                             ["http://etcd.example:2379", "https://other.example:1"])

    def test_a_login_is_needed_for_the_same_calls_as_in_etcd(self) -> None:
        """Debian's etcd is older than the releases that ask for a login everywhere, like the reported version."""
        commands = (("member", "list"), ("endpoint", "status"), ("alarm", "list"), ("alarm", "disarm"), ("get", "a"))
        outcomes = []
        for server in (Etcd(), servers.Server(None)):
            with server:
                for step in (("user", "add", "root:secret"), ("auth", "enable")):
                    self.assertEqual(server.etcdctl(*step).returncode, 0)
                outcomes.append({command: server.etcdctl(*command).returncode == 0 for command in commands})
        self.assertEqual(outcomes[0], outcomes[1])
        self.assertFalse(outcomes[0]["get", "a"])

    def test_the_metrics_of_etcds_alerts_and_dashboards_exist(self) -> None:
        """Those about peers are left out, because a single member of etcd does not have them either."""
        names = """etcd_server_has_leader etcd_server_leader_changes_seen_total etcd_server_proposals_failed_total
            etcd_server_proposals_pending etcd_server_proposals_committed_total etcd_server_proposals_applied_total
            etcd_server_id etcd_server_quota_backend_bytes etcd_mvcc_db_total_size_in_bytes
            etcd_mvcc_db_total_size_in_use_in_bytes etcd_disk_wal_fsync_duration_seconds_bucket
            etcd_disk_backend_commit_duration_seconds_bucket etcd_network_client_grpc_received_bytes_total
            etcd_network_client_grpc_sent_bytes_total grpc_server_started_total grpc_server_handling_seconds_bucket
            process_resident_memory_bytes""".split()
        with Etcd() as etcd:
            etcd.must("put", "a", "1")
            text = fetch(f"http://{etcd.endpoint}/metrics")[1]
        found = {line.split("{")[0].split(" ")[0] for line in text.splitlines()}
        self.assertEqual(set(names) - found, set())
        self.assertRegex(text, r'grpc_server_handled_total\{grpc_type="unary",grpc_service="etcdserverpb.KV",'
                               r'grpc_method="Put",grpc_code="OK"\} 1\n')


class Kubernetes(Application):
    def test_stores_pages_and_watches_objects_across_a_crash(self) -> None:
        program = peers.program(PEERS["Kubernetes"])
        etcd = self.enterContext(Etcd())
        port = servers.free_ports(1)[0]
        subprocess.run(["openssl", "genrsa", "-out", self.folder / "key.pem", "2048"], check=True, capture_output=True)
        (self.folder / "tokens.csv").write_text("secret,admin,1,system:masters\n")
        self.start(program, f"--etcd-servers=http://{etcd.endpoint}", f"--secure-port={port}",
                   "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
                   "--cert-dir=.", "--token-auth-file=tokens.csv", "--service-cluster-ip-range=127.9.0.0/24",
                   "--service-account-issuer=https://kubernetes.test", "--service-account-key-file=key.pem",
                   "--service-account-signing-key-file=key.pem")
        self.wait("a certificate", (self.folder / "apiserver.key").exists)
        trust = ssl.create_default_context(cafile=self.folder / "apiserver.crt")

        def api(path: str, method: str = "GET", body: object = None) -> tuple[int, str]:
            return fetch(f"https://127.0.0.1:{port}{path}", method, body, {"authorization": "Bearer secret"}, trust)

        maps = "/api/v1/namespaces/default/configmaps"
        self.wait("the API server is ready", lambda: api("/readyz")[0] == api("/api/v1/namespaces/default")[0] == 200)
        made = [json.loads(api(maps, "POST", {"metadata": {"name": f"m{i}"}})[1]) for i in range(3)]
        page = json.loads(api(f"{maps}?limit=2")[1])
        rest = json.loads(api(f"{maps}?limit=2&continue={page['metadata']['continue']}")[1])
        self.assertEqual([item["metadata"]["name"] for item in page["items"] + rest["items"]], ["m0", "m1", "m2"])
        self.assertEqual(api(f"{maps}/m0", "PUT", {**made[0], "data": {"a": "1"}})[0], 200)
        self.assertEqual(api(f"{maps}/m0", "PUT", {**made[0], "data": {"a": "2"}})[0], 409)

        etcd.kill()
        etcd.start()
        self.wait("writes work again", lambda: api(f"{maps}/m1", "DELETE")[0] in (200, 404))
        watch = f"{maps}?watch=true&timeoutSeconds=1&resourceVersion={made[2]['metadata']['resourceVersion']}"

        def events() -> list[tuple[str, str]]:
            seen = [json.loads(line) for line in api(watch)[1].splitlines()]
            return [(event.get("type"), event.get("object", {}).get("metadata", {}).get("name")) for event in seen]

        self.wait("both changes are watched", lambda: events() == [("MODIFIED", "m0"), ("DELETED", "m1")])


class Patroni(Application):
    def node(self, name: str, etcd: Etcd) -> tuple[servers.Process, str]:
        api, port = (f"127.0.0.1:{port}" for port in servers.free_ports(2))
        accounts = {role: {"username": role, "password": "secret"} for role in ("superuser", "replication")}
        settings = {
            "scope": "shop", "name": name, "restapi": {"listen": api, "connect_address": api},
            "etcd3": {"host": etcd.endpoint, "username": "root", "password": "secret"},
            "bootstrap": {"dcs": {"ttl": 20, "loop_wait": 1, "retry_timeout": 9}, "initdb": ["no-sync", "no-locale"],
                          "pg_hba": ["host all all 127.0.0.1/32 md5", "host replication all 127.0.0.1/32 md5"]},
            "postgresql": {"listen": port, "connect_address": port, "data_dir": f"{self.folder}/{name}",
                           "bin_dir": str(postgres_server.PROGRAMS), "pgpass": f"{self.folder}/{name}.pgpass",
                           "authentication": accounts, "basebackup": {"checkpoint": "fast"},
                           "parameters": {"fsync": "off", "unix_socket_directories": ""}}}
        (self.folder / f"{name}.yaml").write_text(json.dumps(settings))
        process = self.start(*postgres_server.as_server("postgres")[:-1], PATRONI, f"{name}.yaml")
        # PostgreSQL leaves Patroni's process group.
        self.addCleanup(self.stop_postgres, name)
        return process, f"http://{api}"

    def stop_postgres(self, name: str) -> None:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            os.kill(int((self.folder / name / "postmaster.pid").read_text().split()[0]), signal.SIGQUIT)
            wait_until("PostgreSQL stops", lambda: not (self.folder / name / "postmaster.pid").exists())

    def test_fails_over_with_authentication_enabled(self) -> None:
        if os.getuid() == 0:
            shutil.chown(self.folder, "postgres")
        etcd = self.enterContext(Etcd("--bcrypt-cost", "4"))
        etcd.must("user", "add", "root:secret")
        etcd.must("auth", "enable")
        etcd.user = "root:secret"
        first, first_api = self.node("first", etcd)
        self.wait("the first node leads", lambda: fetch(f"{first_api}/primary")[0] == 200)
        _, second_api = self.node("second", etcd)
        self.wait("the second node follows", lambda: fetch(f"{second_api}/replica")[0] == 200)
        first.kill()
        self.stop_postgres("first")
        self.wait("the second node takes over", lambda: fetch(f"{second_api}/primary")[0] == 200)
        self.assertEqual(etcd.must("get", "/service/shop/leader", "--print-value-only").strip(), "second")


class Traefik(Application):
    def test_follows_the_routes_in_the_store(self) -> None:
        program = peers.program(PEERS["Traefik"])
        etcd = self.enterContext(Etcd())
        port = servers.free_ports(1)[0]
        etcd.must("put", "traefik/http/services/store/loadbalancer/servers/0/url", f"http://{etcd.endpoint}")
        etcd.must("put", "traefik/http/routers/one/service", "store")
        etcd.must("put", "traefik/http/routers/one/rule", "Path(`/version`)")
        self.start(program, f"--entrypoints.web.address=127.0.0.1:{port}", "--global.checknewversion=false",
                   "--global.sendanonymoususage=false", f"--providers.etcd.endpoints={etcd.endpoint}",
                   "--providers.providersthrottleduration=100ms")
        self.wait("the route is served", lambda: "etcdserver" in fetch(f"http://127.0.0.1:{port}/version")[1])
        etcd.must("put", "traefik/http/routers/one/rule", "Path(`/health`)")
        self.wait("the change is served", lambda: fetch(f"http://127.0.0.1:{port}/health")[0] == 200)
        self.assertEqual(fetch(f"http://127.0.0.1:{port}/version")[0], 404)


def look_up(port: int, name: str) -> str | None:
    """The address in the only A record of the name."""
    question = b"".join(bytes([len(label)]) + label.encode() for label in [*name.split("."), ""])
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock, contextlib.suppress(OSError):
        sock.settimeout(1)
        sock.connect(("127.0.0.1", port))
        sock.send(struct.pack(">6H", 1, 0, 1, 0, 0, 0) + question + struct.pack(">2H", 1, 1))
        answer = sock.recv(512)
        if struct.unpack(">4H", answer[:8])[3] == 1:
            return socket.inet_ntoa(answer[-4:])
    return None


class CoreDns(Application):
    def test_answers_from_the_store(self) -> None:
        program = peers.program(PEERS["CoreDns"])
        etcd = self.enterContext(Etcd())
        port = servers.free_ports(1)[0]
        (self.folder / "Corefile").write_text(
            f"shop.test:{port} {{\n bind 127.0.0.1\n etcd {{\n  endpoint http://{etcd.endpoint}\n }}\n}}\n")
        etcd.must("put", "/skydns/test/shop/order", '{"host": "127.0.0.7"}')
        self.start(program)
        self.wait("the name resolves", lambda: look_up(port, "order.shop.test") == "127.0.0.7")
        etcd.must("put", "/skydns/test/shop/order", '{"host": "127.0.0.8"}')
        self.wait("the name resolves anew", lambda: look_up(port, "order.shop.test") == "127.0.0.8")


if __name__ == "__main__":
    # Inside a test, unittest would report the exit code of a skip as an error.
    if sys.argv[1] in PEERS:
        peers.program(PEERS[sys.argv[1]])
    if sys.argv[1] == "Patroni" and not os.path.exists(PATRONI):
        print("skipped: patroni is missing; ./dev conformance installs it")
        sys.exit(peers.SKIPPED)
    unittest.main()
