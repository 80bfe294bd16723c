# SPDX-License-Identifier: Apache-2.0
"""`skerry dev` as a supervisor: process groups, signals, startup, the services' environment and the combined log."""

import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Sequence
from typing import Any

import running
from memory import is_sanitized
from running import LIMIT_SECONDS, Process, is_alive, process_status, wait_until

sys.path.append(str(running.ROOT / "tests/conformance/tls"))
from authority import Authority  # noqa: E402

HELLO = {"name": "hello", "program": "hello"}
ROUTE = {"path_prefix": "/hello", "service": "hello"}
RUN_HELLO = 'exec "$HELLO" "$@"'
DEV = ("dev", "project/skerry.yaml", "--ports", "auto")


class DevTest(unittest.TestCase):
    """Runs everything in a temporary directory, with the project in its subdirectory `project`."""

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-"))).resolve()
        self.project = self.folder / "project"
        self.project.mkdir()
        self.endpoints_file = self.project / ".skerry/endpoints.json"
        binaries = running.EndToEnd.binaries.resolve()
        self.skerry = str(binaries / "skerry")
        self.environment = running.clean_environment()
        self.hello = binaries / "hello"

    def script(self, text: str, name: str = "hello", **entry: Any) -> dict[str, Any]:
        """Writes a shell script and returns the service entry that runs it."""
        draft = self.project / "draft"
        draft.write_text(f"#!/bin/sh\nHELLO='{self.hello}'\n{text}\n")
        draft.chmod(0o755)
        draft.rename(self.project / f"{name}.sh")
        return {"name": name, "program": f"{name}.sh", **entry}

    def write_project(self, *services: dict[str, Any], **sections: Any) -> None:
        document = {"gateway": {"routes": [ROUTE]}, "services": services, **sections}
        (self.project / "skerry.yaml").write_text(json.dumps(document))

    def spawn(self, *command: str, **streams: Any) -> Process:
        process = Process(command, self.folder / "log", cwd=self.folder, env=self.environment, **streams)
        self.addCleanup(process.close)
        self.addCleanup(self.end, process)
        return process

    def end(self, process: Process) -> None:
        if process.poll() is None:
            self.assertEqual(process.stop(), 0, self.log())

    def start(self, *services: dict[str, Any], until: str = "^ready in", launcher: Sequence[str] = (),
              options: Sequence[str] = (), **sections: Any) -> None:
        self.write_project(*services, **sections)
        self.dev = self.spawn(*launcher, self.skerry, *DEV, *options)
        self.logged(until)

    def command(self, *words: str, cwd: pathlib.Path | None = None) -> subprocess.CompletedProcess:
        return subprocess.run([self.skerry, *words], cwd=cwd or self.folder, env=self.environment, text=True,
                              capture_output=True, timeout=LIMIT_SECONDS, check=False)

    def log(self) -> str:
        return (self.folder / "log").read_bytes().decode(errors="surrogateescape")

    def logged(self, pattern: str, times: int = 1) -> str:
        """Waits for the given occurrence of the pattern in the log, and returns it or its group."""
        with contextlib.suppress(AssertionError):
            return wait_until(pattern, lambda: re.findall(pattern, self.log(), re.MULTILINE)[times - 1:])[0]
        self.fail(f"{pattern!r} does not occur {times} times in:\n{self.log()[-4000:]}")

    def pid(self, name: str, times: int = 1) -> int:
        """The process id that a script has printed as NAME=PID."""
        return int(self.logged(rf" {name}=(\d+)\n", times))

    def get(self, path: str, part: str = "gateway") -> running.Answer:
        return running.request(json.loads(self.endpoints_file.read_text())[part], "GET", path)

    def assert_serves(self) -> None:
        self.assertEqual(self.get("/hello/you").status, 200, self.log())


class ProcessGroups(DevTest):
    WRAPPER = 'echo shell=$$; sleep 150 & echo helper=$!; "$HELLO" "$@" & echo service=$!; wait'

    def test_a_stop_reaches_everything_that_a_script_started(self) -> None:
        self.start(self.script(self.WRAPPER))
        self.end(self.dev)
        self.logged("^hello-1 .*stopped")
        for name in ("shell", "helper", "service"):
            self.assertFalse(is_alive(self.pid(name)), name)

    def test_a_signal_forwarded_by_a_launcher_does_not_abort_the_shutdown(self) -> None:
        # The supervisor uses the same signal handling as services, and this script can hold up its shutdown.
        self.start(self.script('trap "kill $PPID; echo forwarded; until [ -e go ]; do sleep 0.05; done" TERM\n'
                               '"$HELLO" "$@" & wait'))
        self.dev.terminate()
        self.logged("forwarded")
        (self.folder / "go").touch()
        self.assertEqual(self.dev.wait(LIMIT_SECONDS), 0)

    def test_killing_the_supervisor_kills_the_whole_group(self) -> None:
        self.start(self.script(self.WRAPPER))
        pids = [self.pid(name) for name in ("shell", "helper", "service")]
        self.dev.kill()
        wait_until("all processes have ended", lambda: not any(map(is_alive, pids)))

    def test_helpers_restart_with_their_service(self) -> None:
        self.start(self.script(self.WRAPPER))
        os.kill(self.pid("shell"), signal.SIGKILL)
        self.assertTrue(is_alive(self.pid("helper", times=2)))
        self.assertFalse(is_alive(self.pid("helper")))
        self.assertFalse(is_alive(self.pid("service")))

    def test_a_daemon_does_not_hide_an_exit_and_is_reaped(self) -> None:
        self.start(self.script("[ -e once ] || setsid -f sh -c 'echo daemon=$$; exec sleep 150'\n"
                               f"touch once; echo service=$$; {RUN_HELLO}"))
        daemon = self.pid("daemon")
        try:
            os.kill(self.pid("service"), signal.SIGKILL)
            self.pid("service", times=2)
            self.assertEqual(int(process_status(daemon)[1]), self.dev.pid)
        finally:
            os.kill(daemon, signal.SIGKILL)
        wait_until("the zombie is reaped", lambda: not process_status(daemon))

    def test_a_suspended_service_stops_gracefully(self) -> None:
        self.start(self.script(f"echo service=$$; {RUN_HELLO}"))
        running.suspend(self.pid("service"))
        self.end(self.dev)
        self.logged("^hello-1 .*stopped")

    def test_a_program_gets_no_arguments(self) -> None:
        self.start(self.script(f"echo arguments=$#; {RUN_HELLO}"))
        self.logged(" arguments=0$")
        self.assert_serves()


class Signals(DevTest):
    def test_closing_the_terminal_stops_gracefully(self) -> None:
        self.write_project(self.script('trap : TERM; "$HELLO" "$@"; echo $? > code\n'
                                       "until [ -e go ]; do sleep 0.05; done"))
        master, terminal = os.openpty()
        dev = self.spawn("setsid", "--ctty", "env", "--default-signal=HUP", self.skerry, *DEV,
                         stdin=terminal, stdout=terminal, stderr=terminal)
        os.close(terminal)
        wait_until("startup", self.endpoints_file.exists)
        os.close(master)
        wait_until("the service has stopped", (self.folder / "code").exists)
        dev.send_signal(signal.SIGHUP)  # as a shell does for its jobs
        (self.folder / "go").touch()
        self.assertEqual(dev.wait(LIMIT_SECONDS), 0)
        self.assertEqual((self.folder / "code").read_text(), "0\n")
        self.assertEqual(list(self.endpoints_file.parent.glob("endpoints*")), [])

    def test_sighup_is_ignored_under_nohup(self) -> None:
        self.start(HELLO, launcher=["nohup"])
        self.dev.send_signal(signal.SIGHUP)
        self.end(self.dev)
        self.assertEqual(self.logged(r"^stopping \((\w+)"), "Terminated")

    def test_a_standalone_server_without_a_terminal_outlasts_sighup(self) -> None:
        server = self.spawn("env", "--default-signal=HUP", self.skerry, "etcd", "--listen", "127.0.0.1:0",
                            start_new_session=True)
        self.logged("^ready")
        server.send_signal(signal.SIGHUP)
        self.logged("ignoring SIGHUP")
        self.assertIsNone(server.poll())

    def test_inherited_signal_settings_do_not_affect_supervision(self) -> None:
        self.start(self.script("kill -PIPE $$; exit 3"), launcher=["env", "--ignore-signal=CHLD"],
                   until="was terminated by signal 13")
        self.assertEqual(self.dev.wait(LIMIT_SECONDS), 1)

    def test_exit_codes_do_not_depend_on_standard_error(self) -> None:
        self.write_project({"name": "hello", "program": "missing"})
        for redirection in ("2>&-", "2>/dev/full"):
            for words, code in ((("dev", "missing.yaml"), 2), (DEV, 1)):
                dev = self.spawn("sh", "-c", f'exec "$@" {redirection}', "sh", self.skerry, *words)
                self.assertEqual(dev.wait(LIMIT_SECONDS), code, redirection)


class Startup(DevTest):
    HANGS = f"echo waiting for the database; until [ -e go ]; do sleep 0.05; done; {RUN_HELLO}"

    def test_a_second_supervisor_leaves_the_first_alone(self) -> None:
        self.start(HELLO)
        second = self.command(*DEV)
        self.assertEqual(second.returncode, 1)
        self.assertIn(f"in use by process {self.dev.pid}", second.stderr)
        self.assertNotIn("--ports", second.stderr)
        self.assert_serves()

    def test_a_broken_service_leaves_the_rest_running_and_can_recover(self) -> None:
        self.start(self.script("echo disk on fire; exit 3", "broken"), self.script(self.HANGS),
                   until="^broken-1 failed to start.*code 3.*\n +disk on fire")
        self.assertFalse(self.endpoints_file.exists())
        (self.folder / "go").touch()
        self.logged("^running without broken-1: gateway")
        self.assert_serves()
        self.assertNotIn("ready in", self.log())
        self.script(RUN_HELLO, "broken")
        self.logged("^ready in")

    def test_a_program_that_is_being_rebuilt_is_retried(self) -> None:
        text = f"echo service=$$; {RUN_HELLO}"
        self.start(self.script(text))
        (self.project / "hello.sh").unlink()
        os.kill(self.pid("service"), signal.SIGKILL)
        self.logged("cannot run")
        self.script(text)
        self.pid("service", times=2)

    def test_a_script_with_crlf_is_explained(self) -> None:
        self.write_project(self.script(""))
        (self.project / "hello.sh").write_bytes(b"#!/bin/sh\r\n")
        self.assertIn("CRLF", self.command(*DEV).stderr)

    def test_ctl_works_while_a_service_hangs(self) -> None:
        self.start(self.script(self.HANGS), until="waiting for the database")
        listed = self.command("ctl", "dlq", "list", "--data", "project/.skerry")
        self.assertEqual(listed.returncode, 0, listed.stderr)
        self.assertFalse(self.endpoints_file.exists())

    def test_a_hanging_service_is_reported_after_the_start_timeout(self) -> None:
        self.environment["SKERRY_DEV_START_TIMEOUT"] = "1"
        self.start(self.script(self.HANGS), until="^running without hello-1")
        self.logged("^hello-1 did not register within 1 s. Its last lines")
        self.assertTrue(self.endpoints_file.exists())
        (self.folder / "go").touch()
        self.logged("^ready in")

    def test_a_service_that_registers_under_another_name_is_reported(self) -> None:
        self.start({"name": "mail", "program": "hello"})
        self.logged("^warning: mail-1 registered as hello")

    def test_a_route_to_an_unknown_service_is_reported(self) -> None:
        self.start(HELLO, gateway={"routes": [ROUTE, {"path_prefix": "/typo", "service": "helo"}]})
        self.assertRegex(self.logged("^warning: gateway.*\n"), r"routes\[1\] \(/typo\).* helo,.*: hello$")

    def test_ctl_finds_the_platform_unless_there_are_several(self) -> None:
        self.start()
        (self.project / "src").mkdir()
        for cwd in (self.folder, self.project, self.project / "src"):
            listed = self.command("ctl", "dlq", "list", cwd=cwd)
            self.assertEqual(listed.returncode, 0, listed.stderr)
        self.spawn(self.skerry, *DEV, "--data", "other")
        self.logged("^ready in", times=2)
        refused = self.command("ctl", "dlq", "list")
        self.assertEqual(refused.returncode, 1)
        self.assertIn(f"--data {self.folder}/other", refused.stderr)
        self.assertIn(f"--data {self.project}/.skerry", refused.stderr)


class Environment(DevTest):
    def environment_of(self, env: dict[str, str], **start: Any) -> dict[str, str]:
        self.start(self.script("env -0 > env; echo saved; exec sleep 150", env=env), until=" saved$", **start)
        entries = (self.folder / "env").read_text(errors="replace").split("\0")
        return dict(entry.split("=", 1) for entry in entries if entry.startswith(("SKERRY_", "OTEL_")))

    def assert_traces_arrive(self) -> None:
        path = "/api/traces/" + self.get("/hello/you").headers["x-trace-id"]

        def services() -> set[str]:
            answer = self.get(path, "trace_query")
            processes = answer.json["data"][0]["processes"] if answer.status == 200 else {}
            return {process["serviceName"] for process in processes.values()}

        wait_until("spans of the gateway and the service", lambda: services() == {"gateway", "hello"})

    def test_the_env_of_a_service_takes_effect(self) -> None:
        own = {"OTEL_EXPORTER_OTLP_ENDPOINT": "none", "SKERRY_KAFKA": "none", "SKERRY_DATA": "elsewhere"}
        self.environment.update(OTEL_EXPORTER_OTLP_HEADERS="key=1", OTEL_EXPORTER_OTLP_TRACES_ENDPOINT="none",
                                SKERRY_KAFKA_PROPERTIES="sasl.password=secret")
        got = self.environment_of(own)
        self.assertEqual({name: got[name] for name in own}, own)
        self.assertEqual(got["OTEL_EXPORTER_OTLP_HEADERS"], "key=1")
        self.assertNotIn("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", got)
        self.assertNotIn("SKERRY_KAFKA_PROPERTIES", got)

    def test_env_that_cannot_take_effect_is_refused(self) -> None:
        for name in ("SKERRY_INSTANCE", "SKERRY_ETCD", "SKERRY_SERVICE_CONFIG", "SKERRY_KAFKA_PROPERTIES", "A=B"):
            self.write_project({**HELLO, "env": {name: "secret"}, "config": {"a": 1}})
            refused = self.command(*DEV)
            self.assertEqual(refused.returncode, 2, name)
            self.assertIn("services[0].env", refused.stderr)
            self.assertNotIn("secret", refused.stderr)

    def test_inherited_otel_variables_do_not_break_export(self) -> None:
        self.environment.update(OTEL_SERVICE_NAME="shell", OTEL_EXPORTER_OTLP_PROTOCOL="http/protobuf",
                                OTEL_EXPORTER_OTLP_TRACES_ENDPOINT="none", OTEL_EXPORTER_OTLP_HEADERS="malformed",
                                OTEL_EXPORTER_OTLP_CERTIFICATE="missing.pem", OTEL_TRACES_EXPORTER="none",
                                OTEL_SDK_DISABLED="true", OTEL_RESOURCE_ATTRIBUTES="service.name=shell,team=a")
        self.start(HELLO)
        self.assert_traces_arrive()

    def test_a_service_gets_the_collector_port_for_its_protocol(self) -> None:
        got = self.environment_of({"OTEL_EXPORTER_OTLP_PROTOCOL": "http/protobuf",
                                   "OTEL_EXPORTER_OTLP_LOGS_PROTOCOL": "grpc"})
        endpoints = json.loads(self.endpoints_file.with_name("endpoints.early.json").read_text())
        self.assertEqual(got["OTEL_EXPORTER_OTLP_ENDPOINT"], endpoints["otlp_http"])
        self.assertEqual(got["OTEL_EXPORTER_OTLP_LOGS_ENDPOINT"], "http://" + endpoints["otlp_grpc"])

    def test_kafka_properties_are_merged_in_order(self) -> None:
        (self.folder / "client.properties").write_text("b=file\nc=file\n")
        self.environment["SKERRY_KAFKA_PROPERTIES"] = "c=variable\nd=variable"
        got = self.environment_of(
            {"SKERRY_KAFKA_PROPERTIES": "e=service"},
            platform={"kafka": {"brokers": "127.0.0.1:1", "properties": {"a": "project", "b": "project"}}},
            options=["--kafka-config", "client.properties", "--kafka-property", "d=flag", "--kafka-property", "e=flag"])
        self.assertEqual(got["SKERRY_KAFKA_PROPERTIES"], "a=project\nb=file\nc=variable\nd=flag\ne=service\n")

    def test_etcd_tls_files_reach_the_gateway_the_services_and_ctl(self) -> None:
        authority = Authority(self.folder)
        cert, key = authority.issue("peer", "localhost")
        self.spawn(self.skerry, "etcd", "--listen", "127.0.0.1:0", "--data", "etcd", "--tls-cert", cert,
                   "--tls-key", key, "--tls-client-ca", authority.ca)
        url = self.logged(r"^ready: .*?(https://[\d.:]+)")
        files = ["--etcd-ca", "ca.crt", "--etcd-cert", "peer.crt", "--etcd-key", "peer.key"]
        self.start(self.script(f"cd project; {RUN_HELLO}"), options=["--etcd", url, *files])
        self.assert_serves()
        listed = self.command("ctl", "saga", "list", *files)
        self.assertRegex(listed.stderr, "none of the services has sagas: .*hello")  # the name is from the registry


class Output(DevTest):
    def test_any_output_stays_readable(self) -> None:
        (self.folder / "binary").write_bytes(bytes(range(256)) * 4)
        self.start(self.script(r"cat binary; printf '\n\033[31mred\033[0m\r\n1%%\r99%%\nPassword:'; exec sleep 150"),
                   until="^hello-1 +Password:\n")
        self.logged("^hello-1 +red\nhello-1 +99%$")
        self.assertTrue(re.sub("[\n\t]", "", self.log()).isprintable())

    def test_lines_dropped_by_a_stalled_terminal_are_reported(self) -> None:
        self.write_project(self.script(f"seq 50000; {RUN_HELLO}"))
        dev = self.spawn(self.skerry, *DEV, stdout=subprocess.PIPE)
        with dev.stdout:
            wait_until("startup", self.endpoints_file.exists)
            reader = self.spawn("cat", stdin=dev.stdout)
        self.logged(r"^warning: \d+ log lines dropped")
        self.end(dev)
        reader.wait(LIMIT_SECONDS)

    def test_a_stop_does_not_wait_for_a_reader_that_is_stuck(self) -> None:
        self.write_project(self.script(f"seq 50000; {RUN_HELLO}"))
        dev = self.spawn(self.skerry, *DEV, stdout=subprocess.PIPE)
        with dev.stdout:
            wait_until("startup", self.endpoints_file.exists)
            self.assert_serves()
            dev.terminate()
            self.assertEqual(dev.wait(LIMIT_SECONDS), 0)


class FirstStart(running.EndToEnd):
    @classmethod
    def setUpClass(cls) -> None:
        if is_sanitized(running.EndToEnd.binaries / "shop-inventory"):
            # Storing all products can take over five seconds here, and the instance that waits then rightly warns.
            seeds = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
            for file in (running.ROOT / "examples/shop/data").glob("*.jsonl"):
                (seeds / file.name).write_bytes(b"".join(file.read_bytes().splitlines(keepends=True)[:10]))
            overlay = {"services": [{"name": "inventory", "env": {"SHOP_DATA": str(seeds)}}]}
            (seeds / "seeds.yaml").write_text(json.dumps(overlay))
            cls.OPTIONS = ("--overlay", seeds / "seeds.yaml")
        super().setUpClass()

    def test_the_shop_starts_without_a_warning_and_takes_an_order(self) -> None:
        self.assertEqual(self.order().status, 201)
        # The watchdog reports a worker that a busy machine keeps waiting.
        self.assertEqual([line for line in self.shop.lines if "warn" in line.lower() and "worker" not in line], [])


if __name__ == "__main__":
    running.main()
