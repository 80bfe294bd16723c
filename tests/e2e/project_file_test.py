# SPDX-License-Identifier: Apache-2.0
"""Project files, configuration, certificates and request bodies, as editors and other tools write them."""

import base64
import codecs
import gzip
import json
import pathlib
import re
import ssl
import subprocess
import tempfile
import textwrap
import unittest

from gateway_test import project, self_signed
from running import LIMIT_SECONDS, ROOT, EndToEnd, Process, clean_environment, main, request, wait_until


class ProjectFiles(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = self.enterContext(tempfile.TemporaryDirectory())

    def test_a_service_gets_what_the_file_says(self) -> None:
        pathlib.Path(self.folder, "secret").write_bytes("pässword\r\n".encode("utf-16"))
        text = """
x-shared: &shared {limit: 5}
platform: {database: "postgres://u:${PASSWORD}@127.0.0.1/a", redis: "rediss://127.0.0.1", amqp: "amqp://127.0.0.1"}
gateway:
services:
  - name: hello
    program: hello
    instances: ${COUNT:-1}
    env:
      VERSION: 1.10
      SKERRY_AMQP: none
      DATABASE: file:x.db
      LOGIN: me:${PASSWORD}
      FROM_FILE: ${file:FOLDER/secret}
      LITERAL: $${PASSWORD} $$ $PASSWORD
    config: {<<: *shared, template: "Dear $${customer}", password: "${PASSWORD}"}
  - {name: lazy, program: e2e-lazy, env: [A=b=c, PASSWORD]}
""".replace("FOLDER", self.folder).replace("\n", "\r").encode("utf-16")
        password = "a: '${HOME} #"
        with project(text, {"PASSWORD": password}) as running:
            def environment(service: str) -> dict[str, str]:
                (pid,) = running.pids(service).values()
                pairs = pathlib.Path(f"/proc/{pid}/environ").read_text(errors="replace").split("\0")
                return dict(pair.split("=", 1) for pair in pairs if pair)

            got = environment("hello")
            self.assertEqual([got[name] for name in ("VERSION", "DATABASE", "LOGIN", "FROM_FILE", "LITERAL")],
                             ["1.10", "file:x.db", "me:" + password, "pässword", "${PASSWORD} $$ $PASSWORD"])
            self.assertEqual(json.loads(got["SKERRY_SERVICE_CONFIG"]),
                             {"limit": 5, "template": "Dear ${customer}", "password": password})
            self.assertEqual([environment("lazy")[name] for name in ("A", "PASSWORD")], ["b=c", password])
            self.assertEqual([got[name] for name in ("SKERRY_DATABASE", "SKERRY_REDIS", "SKERRY_AMQP")],
                             [f"postgres://u:{password}@127.0.0.1/a", "rediss://127.0.0.1", "none"])
            self.assertEqual(environment("lazy")["SKERRY_AMQP"], "amqp://127.0.0.1")
            self.assertNotIn(password, running.output())

    def test_a_service_refuses_patterns_of_other_frameworks(self) -> None:
        odd = ["/odd/:id", "/odd/*", "/odd/<id>", "/odd/(a|b)", "/odd?x=1", "/odd//x", "/odd/a%20b"]
        for method, pattern in [*(("GET", one) for one in odd), ("get", "/odd/method")]:
            command = [EndToEnd.binaries / "e2e-patterns", "--etcd", "none", "--method", method, "--pattern", pattern]
            done = subprocess.run(command, env=clean_environment(), capture_output=True, text=True,
                                  timeout=LIMIT_SECONDS, check=False)
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertIn(f"the route {method} {pattern} cannot work", done.stderr)

    def test_a_gateway_alone_uses_the_files_registry_and_needs_no_service_secrets(self) -> None:
        with project("services: [{name: hello, program: hello}]") as running:
            file = pathlib.Path(self.folder, "skerry.yaml")
            file.write_text(json.dumps({
                "platform": {"etcd": running.endpoints["etcd"], "database": "file:missing"},
                "gateway": {"routes": [{"path_prefix": "/", "service": "hello"}]},
                "services": [{"name": "hello", "program": "hello", "env": {"A": "${file:missing}"}}]}))
            command = [EndToEnd.binaries / "skerry", "gateway", file, "--listen", "127.0.0.1:0", "--otlp", "none"]
            with Process(command, env=running.environment) as gateway:
                url = gateway.wait_for(r"gateway (http://[\d.:]+)")[1]
                wait_until("a greeting", lambda: request(url, "GET", "/hello/you").status == 200)

    def test_reads_pem_files_however_they_were_saved(self) -> None:
        cert, key = self_signed(self.folder, "gateway")
        both = key.read_text() + cert.read_text()
        saved = pathlib.Path(self.folder, "saved.pem")
        for name, content in {
            "UTF-16": both.replace("\n", "\r\n").encode("utf-16"),
            "CR": both.replace("\n", "\r").encode(),
            "pasted": textwrap.indent(both, "  ").replace(" ", "\u00a0").replace("\n", "\n\n").encode(),
            "concatenated": b"".join(codecs.BOM_UTF8 + file.read_bytes().strip() for file in (key, cert)),
        }.items():
            saved.write_bytes(content)
            with self.subTest(name), project(f"gateway: {{tls: {{cert: {saved}, key: {saved}}}}}") as running:
                self.assertEqual(running.request("GET", "/", authority=cert).status, 404)

    def test_explains_unusable_certificates(self) -> None:
        cert, key = self_signed(self.folder, "gateway")
        pem = cert.read_text()
        for content, cause in ((ssl.PEM_cert_to_DER_cert(pem), "not PEM"), ((pem + pem[:200]).encode(), "damaged")):
            cert.write_bytes(content)
            file = pathlib.Path(self.folder, "skerry.yaml")
            file.write_text(f"gateway: {{tls: {{cert: {cert}, key: {key}}}}}")
            done = subprocess.run([EndToEnd.binaries / "skerry", "dev", file, "--ports", "auto"], text=True,
                                  capture_output=True, timeout=LIMIT_SECONDS, check=False)
            self.assertIn(cause, done.stderr)


class Check(unittest.TestCase):
    DEPLOY = ("deploy", "--image", "registry.example/{name}:1")

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def skerry(self, text: str, *words: str, encoding: str = "utf-8") -> subprocess.CompletedProcess[str]:
        (self.folder / "skerry.yaml").write_bytes(text.encode(encoding))
        return subprocess.run([(EndToEnd.binaries / "skerry").resolve(), *words, "skerry.yaml"], cwd=self.folder,
                              text=True, capture_output=True, timeout=LIMIT_SECONDS, check=False)

    def assert_mistakes(self, done: subprocess.CompletedProcess[str], *expected: str) -> None:
        found = re.findall(r"(?<!warning: )skerry.yaml: line (\d+), column (.*)", done.stderr)
        self.assertEqual((done.returncode, done.stdout, len(found)), (2, "", len(expected)), done.stderr)
        for (line, rest), start in zip(found, expected, strict=True):
            self.assertEqual(f"{line}:{rest}"[:len(start)], start)
        self.assertNotIn("hunter2", done.stderr)

    def test_check_dev_and_deploy_report_the_mistakes_of_all_sections(self) -> None:
        text = textwrap.dedent("""\
            x-shared: &shared {program: a, instanses: 2}
            platform:
              kafka: {hosts: a}
              database: oracle://a:hunter2@db
            gateway:
              idle_timeout: 30
              routes: [{path: /**/a, service: a}]
            services:
              - {<<: *shared, name: a, depends_on: c}
              - {name: b, command: b, sidecar: {call_timeout: soon}}
            telemetry: {metrics: {retention: 1s, quota: 5}}
            triggers: [{name: t, topic: t, service: a, retry: {maxDelay: 1s}}]
            """)
        for words in (("check",), ("dev", "--ports", "auto"), self.DEPLOY):
            for ending, encoding in (("\n", "utf-8"), ("\r\n", "utf-8-sig"), ("\r\n", "utf-16")):
                with self.subTest(words[0], encoding=encoding):
                    self.assert_mistakes(
                        self.skerry(text.replace("\n", ending), *words, encoding=encoding),
                        "1:32: services[0].instanses: unknown field (did you mean instances?)",
                        "3:11: platform.kafka.hosts: unknown field; use brokers", "4:3: platform.database: expected",
                        "6:3: gateway.idle_timeout: expected a duration", "7:12: gateway.routes[0]: route /**/a",
                        "9:28: services[0].depends_on", "10:37: services[1].sidecar.call_timeout",
                        "11:23: telemetry.metrics.retention", "11:38: telemetry.metrics.quota",
                        "12:52: triggers[0].retry.maxDelay: unknown field (did you mean max_delay?)")

    def test_all_three_build_the_routes_and_read_the_rule_files(self) -> None:
        (self.folder / "a.rules").write_text("groups: 3")
        text = textwrap.dedent("""\
            gateway:
              routes:
                - {path: /a, service: a, allow: [{roles: [admin]}]}
                - {path: /b, service: a}
                - {path: /c, redirect: '/{id}'}
            telemetry: {alerts: {rule_files: a.rules}}
            platform: {otlp: '', etcd: a b}
            """)
        for words in (("check",), ("dev", "--ports", "auto"), self.DEPLOY):
            with self.subTest(words[0]):
                self.assert_mistakes(self.skerry(text, *words), "3:7: gateway.routes[0]", "5:7: gateway.routes[2]",
                                     "6:22: telemetry.alerts", "7:22: platform.etcd")
        self.assert_mistakes(self.skerry("gateway: {routes: [{path: /a, service: a, auth: nobody}]}", "check"),
                             "1:20: gateway.routes[0]")

    def test_deploy_builds_the_routes_without_their_secrets_and_files(self) -> None:
        text = textwrap.dedent("""\
            gateway:
              tls: {cert: /tls/a.crt, key: /tls/a.key}
              cache_size: ${CACHE}
              proxy_protocol: {from: ['${BALANCER}']}
              limit_store: {redis: 'rediss://redis.example', ca: /tls/ca.crt}
              auth:
                main: {jwt: {issuer: a, secret: '${KEY}'}}
                other: {ca: /tls/ca.crt, jwt: {issuer: 'https://login.example', audience: a}}
              routes:
                - {path: /a, service: a, auth: main, split: [{service: b, percent: 60}, {service: c, percent: @}]}
                - {path: /b, url: 'https://b.example', upstream_tls: {ca: /tls/ca.crt}, auth: other}
                - {path: /c, service: a, cache: {max_body_size: 100MiB}, rate_limit: [{requests: 5, per: 1s}],
                   auth: none}
                - {path: /d, service: '${SERVICE}', auth: none}
            """)
        self.assert_mistakes(self.skerry(text.replace("@", "60"), *self.DEPLOY), "10:7: gateway.routes[0]")
        done = self.skerry(text.replace("@", "40"), *self.DEPLOY)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_deploy_warns_of_rules_that_the_pod_will_not_have(self) -> None:
        (self.folder / "a.rules").write_text("groups: []")
        done = self.skerry("telemetry: {alerts: {rule_files: [a.rules, '*.rules']}}", *self.DEPLOY)
        self.assertEqual(re.findall(r"line 1, column 22: \S+ (\S+) is no file here", done.stderr), ["*.rules"])

    def test_a_misspelt_kafka_property_gets_a_warning(self) -> None:
        text = """platform: {kafka: {brokers: 'kafka.example:9092', properties: {
  sasl.pasword: hunter2, acks: all, topic.acks: all, plugin.library.paths: a, skerry.topic.partitions: 3}}}"""
        for words in (("check",), self.DEPLOY):
            done = self.skerry(text, *words)
            self.assertEqual((done.returncode, done.stderr.count("refuse this name")), (0, 1), done.stderr)
            self.assertRegex(done.stderr, r"line 2, column 3: .*did you mean sasl.password")
            self.assertNotIn("hunter2", done.stderr)

    def assert_refused_keys(self, done: subprocess.CompletedProcess[str], keys: str) -> None:
        self.assertEqual(re.findall(r"column \d+: \S*\.(\w+): ", done.stderr), keys.split(), done.stderr)
        self.assertEqual(done.returncode, 2)
        self.assertNotIn("hunter2", done.stderr)

    def test_all_wrong_values_of_a_mapping_are_reported(self) -> None:
        route = "gateway: {routes: [{path: /, service: a, @}]}"
        provider = "gateway: {auth: {a: {@}}}"
        receiver = "telemetry: {alerts: {receivers: [{name: a, @}]}}"
        for place, wrong in (
                ("gateway: {access_log: {@}}", "max_files: 0, buffer_size: 1"),
                (route.replace("@", "fault: {@}"), "status: 1, header: a b, percent: 101"),
                (route.replace("@", "mirror: {service: b, @}"), "timeout: 0, max_in_flight: 0, percent: 101"),
                (route.replace("@", "cors: {@}"), "origins: [a], methods: [a b], exposed_headers: [a b]"),
                (route.replace("@", "request_headers: {set: {@}}"), "x_request_id: a, x_trace_id: a"),
                (route.replace("@", "rewrite: {path: /a, @}"), "prefix: '/#', paht: a"),
                ("services: [{name: a, command: a, health_check: {kind: http, @}}]",
                 "interval: 1ms, failures: 0, path: a"),
                (provider.replace("@", "jwt: {@}"), "issuer: a, algorithms: [a], min_refresh_interval: 0"),
                (provider.replace("@", "forward: {@}"), "url: a, subject_header: a b"),
                ("telemetry: {analysis: {span_metrics: {@}}}", "interval: 1h, max_operations: 0, max_edges: 0"),
                ("telemetry: {logs: {elasticsearch: {ca: a, @}}}", "url: a, index: A"),
                ("telemetry: {alerts: {@}}", "max_alerts: 0, external_url: a, evaluation_interval: 0"),
                ("telemetry: {alerts: {route: {routes: [@]}}}", "{receiver: a}, {receiver: b}"),
                (receiver.replace("@", "email_configs: [{@}]"), "to: a, from: a, smarthost: a, hello: a b")):
            with self.subTest(wrong):
                self.assert_refused_keys(self.skerry(place.replace("@", wrong), "check"),
                                         " ".join(re.findall(r"(\w+):", wrong)))

    def test_a_secret_hides_no_mistake_of_an_outer_mapping_from_deploy(self) -> None:
        text = """
            gateway: {auth: {a: {timeout: @, jwt: {issuer: no-url, secret: '${KEY}'}}}}
            telemetry:
              logs: {retention: @, elasticsearch: {url: 'https://logs.example', username: a, password: 'file:/a'}}
              alerts: {route: {receiver: @}, receivers: [{name: 1m, webhook_configs: [{url: '${HOOK}'}]}]}
            """
        self.assert_refused_keys(self.skerry(text.replace("@", "0"), *self.DEPLOY), "timeout retention receiver")
        done = self.skerry(text.replace("@", "1m"), *self.DEPLOY)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_deploy_reports_wrong_values_beside_a_reference(self) -> None:
        text = "gateway: {upstreams: {a: {health_check: {path: a, interval: '${PAUSE}'}}}}"
        self.assert_refused_keys(self.skerry(text, *self.DEPLOY), "path")
        done = self.skerry("telemetry: {alerts: {route: {receiver: a}, receivers: [{name: '${NAME}'}]}}", *self.DEPLOY)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn('no receiver is named "a", unless a reference', done.stderr)

    def test_deploy_refuses_what_would_stop_a_pod_from_starting(self) -> None:
        gateway = "gateway: {auth: {main: {jwt: {issuer: a, secret: '${KEY}'}}}, routes: [{path: /, service: a"
        for text, right, wrong, problem in (
                (gateway + ", auth: @}]}", "none", "mian", "unknown provider"),
                (gateway + ", auth: {any_of: [@]}}]}", "main", "mian", "unknown provider"),
                (gateway + "}], defaults: {auth: '@'}}", "${NAME}", "mian", "unknown provider"),
                (gateway + ", auth: main, hosts: ['@']}]}", "${A:-a}.${B}", "${A:-${B}}", "expected ${NAME}"),
                ("telemetry: {logs: {retention: '@'}}", "${A}", "${env:A}", "expected ${NAME}")):
            with self.subTest(text):
                done = self.skerry(text.replace("@", right), *self.DEPLOY)
                self.assertEqual(done.returncode, 0, done.stderr)
                done = self.skerry(text.replace("@", wrong), *self.DEPLOY)
                self.assertEqual((done.returncode, done.stdout), (2, ""))
                self.assertIn(problem, done.stderr)

    def test_deploy_refuses_a_protection_without_a_value(self) -> None:
        text = """
            gateway: {routes: [{path: /, hosts: ['${SITE}'], service: a, auth: @}]}
            services: [{name: a, command: a, env: {A: '${UNSET}'}, config: {a: '${UNSET}'}}]
            """
        self.assertIn("auth: the key has no value", self.skerry(text.replace("@", ""), *self.DEPLOY).stderr)
        done = self.skerry(text.replace("@", "none"), *self.DEPLOY)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotRegex(done.stderr, r"warning: .*\b(gateway|services)[.\[]")

    def test_deploy_does_not_take_a_program_for_a_secret(self) -> None:
        (self.folder / "a").touch()
        done = self.skerry("gateway: {routes: [{path: /, service: a}]}\nservices: [{name: a, program: a}]",
                           *self.DEPLOY)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotIn("file_a", done.stdout)

    def test_check_looks_for_the_directories(self) -> None:
        text = "platform: {mtls: {authority: a}}\nservices: [{name: a, program: a, working_directory: a}]"
        self.assert_refused_keys(self.skerry(text, "check"), "authority authority working_directory")
        built = self.skerry("services: [{name: a, command: a, working_directory: a, build: mkdir a}]", "check")
        self.assertEqual(built.returncode, 0, built.stderr)
        (self.folder / "a").mkdir()
        for file, name in zip(self_signed(str(self.folder), "own"), ("ca.crt", "ca.key"), strict=True):
            file.rename(self.folder / "a" / name)
        self.assertEqual(self.skerry(text, "check").returncode, 0)

    def test_check_reads_the_addresses_of_the_engines(self) -> None:
        for url in ("a b", "ftp://a:hunter2@b"):
            done = self.skerry(f"platform: {{etcd: '{url}', registry: '{url}', otlp: '{url}'}}", "check")
            self.assert_refused_keys(done, "etcd registry otlp")
        for keys in ("etcd: none, registry: 'kubernetes://', otlp: ''",
                     "etcd: ['a.invalid:1', 'b.invalid:1'], registry: 'consul://a.invalid', otlp: 'http://a.invalid'"):
            done = self.skerry(f"platform: {{{keys}}}", "check")
            self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_likely_slips_are_explained(self) -> None:
        policy = "platform: {mtls: true}\npolicies: [{from: '*', to: '*', @}]"
        for text, status, expected in (
                ("platform:\n  mtls:\n", 2, "platform.mtls: the key has no value, so mutual TLS is off"),
                (policy.replace("@", "methods: []"), 2, "every method is allowed"),
                (policy.replace("@", "path_prefix: ''"), 2, "every path is allowed"),
                ("services: [{name: a, command: a, port: 80}, {name: b, command: b, port: 80}]", 0,
                 "services[1].port: a has the same port"),
                ("services: [{name: a, command: a, port: 80}, {name: b, command: b, sidecar: {api_port: 80}}]", 0,
                 "services[1].sidecar.api_port: a has the same port"),
                ("telemetry:\n  metrics:\n    quota: 1e9\n    retention:\n", 2, "retention: the key has no value"),
                (policy.replace("@", "path_prefix: '/${UNSET}'"), 2, "UNSET is not set"),
                ("gateway: {routes: [{path: /a, redirect: /b?c=d}]}", 2, "a value with ?, which needs quotes"),
                ("x-a: {path: '/u/{id}'}\nx-b:\n   c: 1\n  d: 2", 2, "end of map not found\n"),
                ("gateway:\nroutes: []", 2, "indent it under gateway"),
                ("services: [{name: order, command: a}, {name: b, command: b, depends_on: ordr}]", 2,
                 "(did you mean order?)")):
            with self.subTest(text):
                done = self.skerry(text, "check")
                self.assertEqual(done.returncode, status, done.stderr)
                self.assertIn(expected, done.stderr)

    def test_only_the_edition_2027_is_accepted_and_pods_are_told_it(self) -> None:
        services = "services: [{name: a, program: a}]"
        for text in (services, "edition: 2027\n" + services):
            self.assertEqual(self.skerry(text, "check").stderr, "")
            self.assertRegex(self.skerry(text, *self.DEPLOY).stdout, r"SKERRY_EDITION\W+(value\W+)?2027")
        self.assert_mistakes(self.skerry("edition: none", "check"), "1:1: edition: ")
        self.assertNotEqual(self.skerry(services, *self.DEPLOY, "--env", "SKERRY_EDITION=none").returncode, 0)
        for program, *words in (("skerry", "schema"), ("hello", "--etcd", "none", "--otlp", "none")):
            done = subprocess.run([EndToEnd.binaries / program, *words], text=True, capture_output=True, check=False,
                                  env=clean_environment() | {"SKERRY_EDITION": "none"}, timeout=LIMIT_SECONDS)
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertIn("SKERRY_EDITION", done.stderr)

    def test_a_file_with_warnings_is_valid_and_nothing_is_written(self) -> None:
        done = self.skerry("gateway: {access_log: {path: a.log}}\nservices: [{name: a, command: a, env: {PORT: 1}}]",
                           "check")
        self.assertEqual((done.returncode, done.stdout), (0, "skerry.yaml is valid\n"), done.stderr)
        self.assertIn("warning: skerry.yaml: line 2, column 40: services[0].env.PORT", done.stderr)
        self.assertEqual([path.name for path in self.folder.iterdir()], ["skerry.yaml"])

    def test_durations_with_units_reach_the_pods(self) -> None:
        def services(deadline: str, interval: str, timeout: str) -> list[str]:
            done = self.skerry(f"""
                gateway: {{routes: [{{path: /, service: a, {deadline}}}]}}
                services:
                  - {{name: a, command: a, health_check: {{kind: tcp, {interval}}}, sidecar: {{{timeout}}}}}
                """, *self.DEPLOY)
            self.assertEqual(done.returncode, 0, done.stderr)
            return [manifest for manifest in done.stdout.split("---\n") if "--call-timeout" in manifest]

        (plain,) = services("deadline_ms: 150000", "interval_ms: 1500", "call_timeout: 90000ms")
        self.assertEqual(services("deadline: 2m30s", "interval: 1.5s", "call_timeout: 1m30s"), [plain])


class Documents(EndToEnd):
    def test_reads_configuration_saved_on_windows(self) -> None:
        key = base64.b64encode(b"/skerry/config/public/shop/user").decode()

        def reports() -> list[str]:
            return [line for line in self.shop.lines if "layer=registry" in line]

        for number, encoding in enumerate(("utf-8-sig", "utf-16"), 7):
            before = len(reports())
            value = base64.b64encode(json.dumps({"processing_time_ms": number}).encode(encoding)).decode()
            self.shop.request("POST", "/v3/kv/put", {"key": key, "value": value}, to="etcd")
            self.assertNotIn("rejected", wait_until("a report", lambda before=before: reports()[before:])[0])

    def test_json_bodies_may_begin_with_a_byte_order_mark(self) -> None:
        (user,) = self.shop.instances("user").values()
        for base, path in ((self.shop.endpoints["otlp_http"], "/v1/traces"),
                           ("http://" + user["address"], "/grpc.health.v1.Health/Check")):
            with self.subTest(path):
                answer = request(base, "POST", path, codecs.BOM_UTF8 + b"{}", {"content-type": "application/json"})
                self.assertEqual(answer.status, 200, answer.body)

    def test_the_shop_reads_compressed_bodies(self) -> None:
        for method, path in (("PUT", "/api/products/SKU-0001"), ("PUT", "/api/users/u1"), ("POST", "/api/orders"),
                             ("POST", "/api/points"), ("POST", "/api/shipments")):
            with self.subTest(path):
                answer = self.shop.request(method, path, gzip.compress(b"17"), {"content-encoding": "gzip"})
                self.assertEqual(answer.error["message"], "expected an object, got 17")
                self.assertEqual(self.shop.request(method, path, b"x", {"content-encoding": "lzma"}).status, 415)


class OperatorsPages(unittest.TestCase):
    """gateway_configuration_test.py has the gateway's pages."""

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("pager.key", "legacy.token", "search-password.txt", "todo.key", "app/app.py"):
            self.save(name, "0123456789abcdef")
        cert, key = self_signed(str(self.folder), "own")
        for name, file in (("our-ca/ca.crt", cert), ("our-ca/ca.key", key), ("search-ca.pem", cert)):
            self.save(name, file.read_text())

    def save(self, name: str, text: str) -> None:
        (self.folder / name).parent.mkdir(exist_ok=True)
        (self.folder / name).write_text(text.replace("/run/credentials/skerry.service/", ""))

    def projects(self, page: pathlib.Path) -> list[str]:
        """Saves the samples whose first line names another file, and returns the others."""
        projects = []
        for sample in re.findall(r"(?s)```yaml\n(.*?)```", page.read_text()):
            if named := re.match(r"# (\S+\.yaml)\n", sample):
                self.save(named[1], sample)
            else:
                projects.append(sample)
        return projects

    def assert_accepted(self, text: str, *words: str) -> None:
        self.save("skerry.yaml", text)
        variables = {name: "https://a.example" if name.endswith("_URL") else "0123456789abcdef"
                     for name in re.findall(r"\$\{([A-Z_]+)}", text)}
        done = subprocess.run([(EndToEnd.binaries / "skerry").resolve(), *words], cwd=self.folder, text=True,
                              env=clean_environment() | variables, capture_output=True, timeout=LIMIT_SECONDS,
                              check=False)
        self.assertEqual(done.returncode, 0, text + done.stdout + done.stderr)

    def test_the_project_files_are_valid(self) -> None:
        samples = [(page.name, text) for page in sorted((ROOT / "docs/operate").glob("*.md"))
                   for text in self.projects(page)]
        self.assertGreater(len(samples), 40)
        for page, text in samples:
            with self.subTest(page):
                self.assert_accepted(text, *(Check.DEPLOY if page == "kubernetes.md" else ("check",)), "skerry.yaml")

    def test_the_other_files_are_valid(self) -> None:
        self.projects(ROOT / "docs/operate/alerts.md")
        self.assert_accepted("", "rules", "test", "tests/order_rules.yaml")
        self.projects(ROOT / "docs/operate/observability.md")
        self.assert_accepted("", "rules", "check", "prometheus-rules.yaml")
        first, *_ = self.projects(ROOT / "docs/operate/dev.md")
        self.assert_accepted(first, "check", "--overlay", "staging")


if __name__ == "__main__":
    main()
