# SPDX-License-Identifier: Apache-2.0
"""Services and servers as an orchestrator sees them: readiness, health, draining, standard streams."""

import base64
import concurrent.futures
import os
import signal
import socket
import subprocess
import urllib.parse

import running
from running import LIMIT_SECONDS, free_ports, wait_until
from standalone import Program, Standalone, binary, environment


def health(program: Program, name: str) -> str | None:
    return running.request(program.url, "POST", "/grpc.health.v1.Health/Check", {"service": name}).json.get("status")


class FirstUseAfterRun(Standalone):
    def setUp(self) -> None:
        super().setUp()
        self.etcd = self.server("etcd")
        self.service("--etcd", self.etcd.url, LAZY_ECHO="1")
        self.lazy = self.service("--etcd", self.etcd.url, "--workers", "4")

    def concurrently(self, path: str) -> set[bytes]:
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            return {answer.body for answer in pool.map(self.lazy.get, [path] * 16)}

    def put(self, key: str, value: str) -> None:
        body = {"key": base64.b64encode(key.encode()).decode(), "value": base64.b64encode(value.encode()).decode()}
        self.assertEqual(running.request(self.etcd.url, "POST", "/v3/kv/put", body).status, 200)

    def test_the_first_http_calls_find_their_service(self) -> None:
        self.assertEqual(self.concurrently("/http"), {b"echo"})
        self.assertEqual(self.lazy.stop(), 0)

    def test_grpc_clients_find_their_service_share_a_channel_and_follow_the_service_config(self) -> None:
        self.assertEqual(self.concurrently("/grpc"), {b"by grpc"})
        channels = running.request(self.lazy.admin, "GET", "/debug/grpc").json["channels"]
        self.assertEqual([channel["target"] for channel in channels], ["echo"])
        self.put("/skerry/config/public/grpc/echo", '{"methodConfig": [{"name": [{}], "maxRequestMessageBytes": 1}]}')
        wait_until("the limit applies", lambda: self.lazy.get("/grpc").status == 503)
        self.assertEqual(self.lazy.stop(), 0)

    def test_a_configuration_follows_the_registry(self) -> None:
        self.put("/skerry/config/public/default/lazy", '{"limit": 7}')
        wait_until("the registry's value applies", lambda: self.lazy.get("/config").body == b"7")

    def test_a_background_task_runs_and_its_failure_stops_the_service(self) -> None:
        self.lazy.get("/background")
        self.assertEqual(self.lazy.wait(), 1)
        self.assertIn("late task: it ran", self.lazy.output())

    def test_a_stop_hook_finds_a_service(self) -> None:
        self.lazy.get("/on-stop")
        self.assertEqual(self.lazy.stop(), 0)
        self.assertIn("called echo while stopping", self.lazy.output())

    def test_a_start_hook_that_comes_too_late_is_logged(self) -> None:
        self.lazy.get("/on-start")
        self.lazy.wait_for("after the service had started")


class Readiness(Standalone):
    def test_a_registry_outage_leaves_service_and_gateway_ready(self) -> None:
        etcd = self.server("etcd")
        service = self.service("--etcd", etcd.url)
        gateway = self.server("gateway", self.project(), "--etcd", etcd.url)
        wait_until("the gateway finds the service", lambda: gateway.get("/name").status == 200)
        running.suspend(etcd.pid)
        service.wait_for(r'(?s)"message":"registered".*"message":"not registered"')
        self.assertTrue(service.ready())
        self.assertEqual(health(service, ""), "SERVING")
        self.assertTrue(gateway.ready())
        self.assertEqual(gateway.get("/name").body, b"lazy")

    def test_service_and_gateway_are_unready_until_they_first_reach_the_registry(self) -> None:
        etcd = self.server("etcd")
        running.suspend(etcd.pid)
        service = self.start(binary("e2e-lazy"), "--etcd", etcd.url, "--require-config=false")
        service.admin = "http://" + service.wait_for(r'"admin":"([^"]+)"')[1]
        gateway = self.server("gateway", self.project(), "--etcd", etcd.url)
        self.assertEqual((service.ready(), gateway.ready()), (False, False))
        gateway.wait_for("the registry is unreachable")
        etcd.send_signal(signal.SIGCONT)
        wait_until("both are ready", lambda: service.ready() and gateway.ready())

    def test_grpc_health_follows_every_condition_under_every_name(self) -> None:
        service = self.service(LAZY_ECHO="1")
        names = ("", "echo", "skerry.testing.EchoService")
        for state, status in (("no", "NOT_SERVING"), ("yes", "SERVING"), ("no", "NOT_SERVING")):
            service.get(f"/warm/{state}")
            wait_until(status, lambda status=status: all(health(service, name) == status for name in names))
        self.assertIsNone(health(service, "unknown"))


class DrainDelay(Standalone):
    def start_all(self, delay: str) -> list[Program]:
        etcd = self.server("etcd", SKERRY_DRAIN_DELAY=delay)
        return [self.service("--drain-delay", delay),
                self.server("gateway", self.project(), "--etcd", etcd.url, "--drain-delay", delay),
                self.server("kafka", "--drain-delay", delay),
                self.server("collector", "--listen-http", "127.0.0.1:0", "--listen-query", "127.0.0.1:0",
                            "--drain-delay", delay),
                etcd]

    def test_programs_are_unready_but_accept_connections_until_a_second_signal(self) -> None:
        programs = self.start_all("10m")
        for program in programs:
            program.terminate()
        wait_until("none is ready", lambda: not any(program.ready() for program in programs))
        self.assertRaises(subprocess.TimeoutExpired, programs[0].wait, 0.5)
        self.assertEqual(programs[0].get("/name").body, b"lazy")
        wait_until("gRPC health fails", lambda: health(programs[0], "lazy") == "NOT_SERVING")
        for program in programs:
            socket.create_connection(("127.0.0.1", urllib.parse.urlsplit(program.url).port)).close()
            self.assertEqual(program.stop(), 128 + signal.SIGTERM)

    def test_programs_exit_after_the_delay(self) -> None:
        for program in self.start_all("20ms"):
            self.assertEqual(program.stop(), 0, program.output())


class StandardStreams(Standalone):
    def redirected(self, redirection: str, *command: str) -> Program:
        return self.start("sh", "-c", f'ulimit -c 0; exec "$@" {redirection}', "sh", *command)

    def test_the_exit_code_survives_a_closed_or_full_stderr(self) -> None:
        skerry, service = binary("skerry"), binary("e2e-lazy")
        for code, *command in ((2, skerry, "gatewya"), (2, skerry, "etcd", "--listen", "nowhere"),
                               (1, skerry, "etcd", "restore", "missing"), (2, service, "--listen", "nowhere"),
                               (1, service, "--listen", f"unix:{self.folder}/missing/socket")):
            for redirection in ("", "2>&-", "2>/dev/full"):
                with self.subTest(command=command, redirection=redirection):
                    self.assertEqual(self.redirected(redirection, *command).wait(), code)

    def test_programs_serve_with_closed_or_full_streams_and_do_not_reuse_their_descriptors(self) -> None:
        def ready(program: Program) -> bool:
            self.assertIsNone(program.poll())
            try:
                return program.ready()
            except ConnectionError:
                return False

        for command in ([binary("e2e-lazy")], [binary("skerry"), "etcd", "--listen", "127.0.0.1:0"]):
            for redirection in ("<&- >&- 2>&-", ">/dev/full 2>&1"):
                with self.subTest(command=command, redirection=redirection):
                    admin = f"127.0.0.1:{free_ports(1)[0]}"
                    program = self.redirected(redirection, *command, "--admin", admin)
                    program.admin = f"http://{admin}"
                    wait_until("the program is ready", lambda program=program: ready(program))
                    files = {os.readlink(f"/proc/{program.pid}/fd/{number}") for number in range(3)}
                    self.assertEqual(program.stop(), 0)
                    self.assertLessEqual(files, {"/dev/null", "/dev/full"})


class Options(Standalone):
    def test_help_prints_no_secret_from_the_environment(self) -> None:
        secrets = environment(SKERRY_ETCD_USER="a:hunter2", SKERRY_TLS_KEY="hunter2", SKERRY_ETCD_KEY="hunter2")
        for command in ([binary("e2e-lazy")], [binary("skerry"), "gateway"], [binary("skerry"), "dev"]):
            text = subprocess.check_output([*command, "--help"], env=secrets, text=True, timeout=LIMIT_SECONDS)
            self.assertNotIn("hunter2", text)

    def test_help_shows_the_sidecars_own_number_of_workers(self) -> None:
        text = subprocess.check_output([binary("skerry"), "sidecar", "--help"], env={}, timeout=LIMIT_SECONDS)
        self.assertIn(b"--workers TEXT=1", text)

    def test_dev_does_not_suggest_other_ports_for_a_locked_directory(self) -> None:
        self.server("etcd", "--data", "data/etcd")
        dev = self.start("env", "-u", "SKERRY_ETCD", "-u", "SKERRY_KAFKA", binary("skerry"), "dev", self.project(),
                         "--data", "data", "--ports", "auto")
        self.assertEqual(dev.wait(), 1)
        self.assertIn("is in use by process", dev.output())
        self.assertNotIn("--ports", dev.output())

    def test_a_store_does_not_start_empty_among_the_data_of_another(self) -> None:
        for first, second in (("etcd", "kafka"), ("kafka", "etcd")):
            for _ in range(2):
                self.assertEqual(self.server(first, "--data", "of-" + first).stop(), 0)
            refused = self.start(binary("skerry"), second, "--data", "of-" + first, "--listen", "127.0.0.1:0")
            self.assertNotEqual(refused.wait(), 0)
            self.assertIn("holds other data", refused.output())

    def test_scale_refuses_a_negative_number_in_plain_words(self) -> None:
        program = self.start(binary("skerry"), "ctl", "scale", "shop", "-1")
        self.assertEqual(program.wait(), 2)
        self.assertIn("expected the total number of instances", program.output())

    def test_an_invalid_value_names_its_option(self) -> None:
        etcd = self.server("etcd")
        for command in ([binary("e2e-lazy")], [binary("skerry"), "gateway", self.project()]):
            for option in ("--drain-delay", "--log-format", "--etcd-cert", "--otlp"):
                program = self.start(*command, "--etcd", etcd.url, "--listen", "127.0.0.1:0", option, "not valid")
                self.assertEqual(program.wait(), 2, program.output())
                self.assertRegex(program.output(), f"(start|gateway): {option}")


if __name__ == "__main__":
    running.main()
