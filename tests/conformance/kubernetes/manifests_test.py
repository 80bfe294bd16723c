# SPDX-License-Identifier: Apache-2.0
"""What `skerry deploy` writes: its content, its containers run as processes, and a real API server's verdict."""

import os
import pathlib
import re
import subprocess
import sys
from typing import Any

import yaml

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
sys.path[:0] = [str(ROOT / "tests/e2e"), str(ROOT / "tests/conformance")]

import crds  # noqa: E402
import peers  # noqa: E402
import running  # noqa: E402
import standalone  # noqa: E402
from kubernetes_api import KubernetesApi  # noqa: E402

PROJECT = HERE / "project.yaml"
SHOP = ROOT / "examples/shop"
YAML = "application/apply-patch+yaml"


class Deployed:
    def __init__(self, project: pathlib.Path, *options: str, **variables: str) -> None:
        command = [standalone.binary("skerry"), "deploy", project, "--image", "registry.example/{name}:1", *options]
        self.done = subprocess.run(command, capture_output=True, text=True, check=False,
                                   env=standalone.environment(**variables), timeout=running.LIMIT_SECONDS)
        self.texts = re.split(r"^---\n", self.done.stdout, flags=re.MULTILINE)[1:]
        self.objects = [yaml.safe_load(text) for text in self.texts]

    def find(self, kind: str, name: str) -> Any:
        assert self.done.returncode == 0, self.done.stderr
        return next((one for one in self.objects if (one["kind"], one["metadata"]["name"]) == (kind, name)), None)

    def project(self, name: str) -> Any:
        return yaml.safe_load(self.find("ConfigMap", name)["data"]["skerry.yaml"])

    def container(self, kind: str, name: str) -> Any:
        return self.find(kind, name)["spec"]["template"]["spec"]["containers"][0]

    def environment(self, kind: str, name: str) -> dict[str, str]:
        """As the kubelet expands it, with <KEY> as the value of each key of the Secret."""
        values: dict[str, str] = {}
        for entry in self.container(kind, name)["env"]:
            assert entry["name"] not in values, entry
            if "value" in entry:
                values[entry["name"]] = re.sub(r"\$\$|\$\((\w+)\)", lambda match: values[match[1]] if match[1] else "$",
                                               entry["value"])
            elif reference := entry["valueFrom"].get("secretKeyRef"):
                assert f"--from-literal={reference['key']}=" in self.done.stderr, reference
                values[entry["name"]] = f"<{reference['key']}>"
            else:
                values[entry["name"]] = "127.0.0.1"
        return values


class Deploying(standalone.Standalone):
    def deploy(self, text: str, *options: str, **variables: str) -> Deployed:
        (self.folder / "skerry.yaml").write_text(text)
        return Deployed(self.folder / "skerry.yaml", *options, **variables)

    def assert_refused(self, text: str, expected: str, *options: str) -> None:
        done = self.deploy(text, *options).done
        self.assertEqual((done.returncode, done.stdout), (2, ""), text)
        self.assertIn(expected, done.stderr)
        self.assertNotIn("hunter2", done.stderr)


class Manifests(Deploying):
    def test_secrets_stay_out_of_the_manifests_and_other_values_arrive_unchanged(self) -> None:
        deployed = Deployed(PROJECT, MTLS="false", DATABASE_PASSWORD="from-the-shell")
        self.assertNotIn("from-the-shell", deployed.done.stdout + deployed.done.stderr)
        found = deployed.environment("Deployment", "lazy")
        self.assertEqual(found["SKERRY_DATABASE"], "postgres://shop:<DATABASE_PASSWORD>@db/shop")
        self.assertEqual([found[name] for name in ("TOKEN", "PRICE", "SWITCH", "EMPTY", "SKERRY_SERVICE_CONFIG")],
                         ["<file_secrets_token>", "$(5) ${literal}", "no", "", '{"limit":7}'])
        self.assertEqual(found["SKERRY_KAFKA"], "b-1:9096,b-2:9096")
        self.assertIn("sasl.password=<KAFKA_PASSWORD>\n", found["SKERRY_KAFKA_PROPERTIES"])
        self.assertIn('KAFKA_PASSWORD="${KAFKA_PASSWORD:-none}"', deployed.done.stderr)
        self.assertIn("ssl.ca.location=/etc/kafka/ssl.ca.location", found["SKERRY_KAFKA_PROPERTIES"])
        self.assertEqual(deployed.find("Deployment", "lazy")["spec"]["replicas"], 3)
        self.assertIsNone(deployed.find("StatefulSet", "skerry-kafka"))

    def test_the_variables_of_a_command_line_come_from_the_secret(self) -> None:
        deployed = self.deploy("services: [{name: a, command: 'a ${TOKEN} ${OWN} ${HOME} ${PORT}', env: {OWN: x}}]")
        found = deployed.environment("Deployment", "a")
        self.assertEqual([found.get(name) for name in ("TOKEN", "OWN", "HOME")], ["<TOKEN>", "x", None])
        self.assertTrue(found["PORT"].isdigit())

    def test_a_service_with_its_own_broker_login_keeps_the_other_properties(self) -> None:
        deployed = self.deploy(r"""
platform: {kafka: {brokers: 'b:9096', properties: {security.protocol: '${HOW}', sasl.password: '${SHARED}'}}}
services: [{name: a, program: x, env: {SKERRY_KAFKA_PROPERTIES: "sasl.username=a\nsasl.password=${OWN}"}},
           {name: b, program: x, env: {SKERRY_KAFKA_PROPERTIES: '${ALL}'}}]""")
        found = deployed.environment("Deployment", "a")
        self.assertEqual(found["SKERRY_KAFKA_PROPERTIES"].splitlines(),
                         ["security.protocol=<HOW>", "sasl.username=a", "sasl.password=<OWN>"])
        self.assertNotIn("SHARED", str(found))
        self.assertEqual(deployed.environment("Deployment", "b")["SKERRY_KAFKA_PROPERTIES"], "<ALL>")

    def test_keda_scales_by_lag_and_by_requests(self) -> None:
        deployed = Deployed(PROJECT, MTLS="false")
        risk = deployed.find("ScaledObject", "risk")["spec"]
        self.assertEqual((risk["minReplicaCount"], risk["maxReplicaCount"]), (0, 4))
        self.assertLessEqual({"topic": "shop.payments", "consumerGroup": "risk", "lagThreshold": "100", "tls": "enable",
                              "sasl": "scram_sha512"}.items(), risk["triggers"][0]["metadata"].items())
        self.assertNotIn("replicas", deployed.find("Deployment", "risk")["spec"])
        echo = deployed.find("ScaledObject", "echo")["spec"]
        self.assertEqual((echo["minReplicaCount"], echo["triggers"][0]["metadata"]["threshold"]), (1, "35"))
        self.assertIn("echo keeps one pod", deployed.done.stderr)
        self.assertIn("risk is woken only by its lag", deployed.done.stderr)

    def test_a_program_with_jobs_is_not_scaled_to_zero(self) -> None:
        project = """
services: [{name: a, program: e2e-jobs, scale: {lag: {topic: t}}},
           {name: b, program: /bin/true, scale: {lag: {topic: t}}},
           {name: c, program: absent, scale: {lag: {topic: t}}}]"""
        keda, knative = self.deploy(project), self.deploy(project, "--knative")
        self.assertEqual([keda.find("ScaledObject", name)["spec"]["minReplicaCount"] for name in "abc"], [1, 0, 0])
        self.assertEqual(re.findall(r'min-scale: "(.)"', knative.done.stdout), ["1", "0", "0"])
        self.assertEqual(re.findall(r"warning: (.) .*recurring jobs", keda.done.stderr), ["a", "c"])

    def test_knative_gets_the_services_that_scale_and_their_events(self) -> None:
        deployed = Deployed(PROJECT, "--knative", "--namespace", "shop", MTLS="false")
        self.assertEqual(deployed.find("Service", "echo")["spec"]["template"]["spec"]["containerConcurrency"], 50)
        self.assertIsNotNone(deployed.find("Deployment", "lazy"))
        self.assertEqual(deployed.environment("Service", "risk")["SKERRY_EVENTS"], "http")
        self.assertIn("risk receives only the topics in scale.lag", deployed.done.stderr)
        for name in ("echo", "risk", "files"):
            # Knative's webhook refuses these, which its schema does not say.
            self.assertNotIn("PORT", deployed.environment("Service", name))
            self.assertNotIn("fieldRef", str(deployed.container("Service", name)))
        self.assertEqual(deployed.find("KafkaSource", "shop-payments")["spec"]["topics"], ["shop.payments"])
        self.assertEqual(deployed.find("Trigger", "risk-shop-payments")["spec"]["subscriber"]["ref"]["name"], "risk")
        (welcome,) = (one for one in deployed.objects if one.get("spec", {}).get("filters"))
        self.assertEqual(welcome["spec"]["filters"],
                         [{"any": [{"exact": {"type": "user.created"}}, {"prefix": {"type": "user.invited."}}]}])
        gateway = yaml.safe_load(deployed.find("ConfigMap", "skerry-gateway")["data"]["skerry.yaml"])["gateway"]
        self.assertEqual(gateway["routes"][1],
                         {"path_prefix": "/api", "url": "http://echo.shop.svc", "protocol": "http2",
                          "preserve_host": "false"})

    def test_mutual_tls_uses_cert_manager(self) -> None:
        deployed = Deployed(PROJECT, MTLS="true")
        certificate = deployed.find("Certificate", "lazy-canary-identity")["spec"]
        self.assertEqual((certificate["dnsNames"], certificate["uris"]),
                         (["lazy-canary"], ["spiffe://skerry.local/service/lazy"]))
        self.assertIn("service/gateway", deployed.environment("Deployment", "lazy")["SKERRY_ALLOWED_CALLERS"])
        self.assertIn("SKERRY_IDENTITY", deployed.environment("Deployment", "skerry-gateway"))
        self.assertIn("turn it off for --knative", Deployed(PROJECT, "--knative", MTLS="true").done.stderr)

    def test_a_service_on_sqlite_gets_one_pod_and_a_volume(self) -> None:
        deployed = Deployed(SHOP / "skerry.yaml")
        inventory = deployed.find("Deployment", "inventory")["spec"]
        self.assertEqual((inventory["replicas"], inventory["strategy"]), (1, {"type": "Recreate"}))
        self.assertIsNotNone(deployed.find("PersistentVolumeClaim", "inventory"))
        self.assertIn("inventory gets one pod", deployed.done.stderr)

    def test_what_cannot_be_deployed_is_refused_with_the_next_step(self) -> None:
        for text, expected in (("services: [{name: my_app, program: x}]", "rename the service my_app"),
                               ("services: [{name: a, progam: x}]", "services[0].progam"),
                               ("services: [{name: a, program: x}, {name: b, program: x, release_of: a}]",
                                "set platform.database"), ("services: 3", "expected a list"), ("[", "line")):
            self.assert_refused(text, expected)

    def test_sqlite_is_on_a_volume_or_refused(self) -> None:
        def project(env: str, more: str = "instances: 2") -> str:
            return f"services: [{{name: a, program: x, {more}, env: {{{env}}}}}]"

        for text in (project("SKERRY_DATABASE: /data/a.db"),
                     "platform: {database: 'postgres://db'}\n" + project("SKERRY_DATABASE: ''")):
            deployed = self.deploy(text)
            self.assertEqual(deployed.find("Deployment", "a")["spec"]["replicas"], 1)
            self.assertIsNotNone(deployed.find("PersistentVolumeClaim", "a"))
        self.assertIsNone(self.deploy(project("SKERRY_DATABASE: 'postgres://db'")).find("PersistentVolumeClaim", "a"))
        for reference in ("${URL:-}", "${URL}"):
            printed = self.deploy(f"platform: {{database: '{reference}'}}\n" + project("")).done.stderr
            self.assertIn('URL="${URL:?expected a postgres:// URL}"', printed)
        for env in ("SKERRY_DATABASE: a.db", "SKERRY_DATABASE: /data/../a.db", "SKERRY_DATA: /database"):
            self.assert_refused(project(env), "a path below /data")
        self.assert_refused(project("SKERRY_DATABASE: '${URL:-/data/a.db}'"), "is SQLite unless URL is set")
        self.assert_refused(project("SKERRY_DATABASE: /data/a.db", "scale: {max: 2}"), "Knative stops", "--knative")
        self.assert_refused("platform: {database: 'oracle://a:hunter2@db'}", "platform.database: expected a URL")

    def test_what_the_pods_would_refuse_is_refused(self) -> None:
        for text, expected in (
                ("platform: {etcd: 'http://a:hunter2@etcd:2379'}", "--env SKERRY_ETCD_USER"),
                ("platform: {etcd: 'http://a:${PASSWORD}@etcd:2379'}", "--env SKERRY_ETCD_USER"),
                ("services: [{name: a, program: x, env: {SKERRY_ETCD: 'etcd'}}]", "SKERRY_ETCD of a"),
                ("platform: {registry: 'consul://a:hunter2@consul'}", "--env CONSUL_HTTP_TOKEN"),
                ("services: [{name: a, program: x, env: {SKERRY_LOG_LEVEL: loud}}]", "environment of a: --log-level"),
                ("services: [{name: a, program: x, env: {SKERRY_DRAIN_TIMEOUT: '5'}}]", "SKERRY_DRAIN_TIMEOUT"),
                ("services: [{name: a, program: x, env: {SKERRY_LISTEN: '127.0.0.1:8080'}}]", "SKERRY_LISTEN"),
                ("services: [{name: a, program: x, env: {SKERRY_ADMIN: '0.0.0.0:9000'}}]", "SKERRY_ADMIN"),
                ("services: [{name: a, command: x, sidecar: {call_timeout: soon}}]", "[0].sidecar.call_timeout"),
                ("services: [{name: a, command: x, sidecar: {call_attempts: 0}}]", "[0].sidecar.call_attempts"),
                ("platform: {registry: 'zookeeper://a'}", "unknown scheme"),
                ("platform: {registry: 'file:instances.yaml'}", "do not get this file"),
                ("gateway: {routes: [{path_prefix: api, service: a}]}", "path_prefix"),
                ("gateway: {routes: [{path_prefix: /, url: 'http://${HOST}', hots: []}]}", "hots: unknown field"),
                ("telemetry: {retension: 1d}", "retension: unknown field")):
            self.assert_refused(text, expected)
        self.assert_refused("services: []", "--env: expected NAME", "--env", "=hunter2")
        # Only the pod has these values and files.
        for section in ("{routes: [{path_prefix: /, url: '${URL}'}]}", "{tls: {cert: /tls/a.crt, key: a.key}}"):
            self.assertIsNotNone(self.deploy(f"gateway: {section}").find("Deployment", "skerry-gateway"))

    def test_routes_lead_to_the_services_that_do_not_register(self) -> None:
        services = """
services: [{name: a, program: x, scale: {max: 2}}, {name: b, program: x}, {name: c, command: x, health_check: grpc}]"""
        deployed = self.deploy("""
gateway:
  defaults: {preserve_host: true, service: a}
  routes:
    - {path: /own, service: a}
    - {path: /default}
    - {path: /mirrored, service: b, mirror: {service: a}}
    - {path: /b, service: b}
    - {path: /c, service: c}""" + services, "--knative")
        text = deployed.find("ConfigMap", "skerry-gateway")["data"]["skerry.yaml"]
        routes = yaml.safe_load(text)["gateway"]["routes"]
        self.assertEqual([route.get("preserve_host") for route in routes], ["false"] * 3 + [None] * 2)
        self.assertEqual((routes[1]["service"], routes[1]["url"]), (None, "http://a.default.svc"))
        self.assertEqual(routes[4]["protocol"], "http2")
        (self.folder / "pod.yaml").write_text(text)
        check = self.start(standalone.binary("skerry"), "gateway", "check", "pod.yaml", "--etcd", "http://etcd:2379")
        self.assertEqual(check.wait(), 0, check.output())
        self.assert_refused("gateway: {routes: [{service: a}]}" + services, "path_prefix", "--knative")

    LOCAL_SERVICES = """
services: [{name: sso, command: x, port: 3000}, {name: user, program: x}, {name: idle, command: x, health_check: none},
           {name: scaled, command: x, port: 3001, scale: {max: 1}},
           {name: side, command: x, port: 3002, sidecar: true}]"""

    def test_the_urls_of_authentication_providers_lead_to_their_services(self) -> None:
        for written, expected in (("http://sso/a?b=${C}", "http://sso.default.svc/a?b=${C}"),
                                  ("http://localhost:3000/a", "http://sso.default.svc/a"),
                                  ("http://[::1]:3002/a", "http://side/a"),
                                  ("http://scaled", "http://scaled.default.svc"), ("http://user/a", None),
                                  ("https://sso.example/a", None), ("http://127.0.0.1:8080/a", None), ("${URL}", None)):
            auth = """{a: {jwt: {issuer: 'http://sso', jwks_url: 'HERE'}}, b: {forward: {url: 'HERE'}},
                       c: {introspection: {url: 'HERE', client_id: a, client_secret: '${B}'}}}"""
            deployed = self.deploy(f"gateway: {{auth: {auth.replace('HERE', written)}}}" + self.LOCAL_SERVICES,
                                   "--knative")
            self.assertEqual(deployed.project("skerry-gateway")["gateway"]["auth"],
                             yaml.safe_load(auth.replace("HERE", expected or written)))

    def test_an_authentication_provider_that_no_pod_can_reach_is_refused(self) -> None:
        login = "client_id: a, redirect_url: 'https://a.example/back', cookie_secret: '${COOKIE}'"
        for provider, expected in (
                ("forward: {url: 'http://127.0.0.1:4000/hunter2'}", "gateway.auth.a.forward.url: in a pod, a loopback"),
                ("forward: {url: 'https://localhost:3000'}", "sso is at sso.default.svc:80"),
                ("forward: {url: 'http://idle'}", "give it a health_check"),
                ("jwt: {issuer: 'http://sso'}", "set jwks_url"),
                (f"oidc: {{issuer: 'http://localhost:3000', {login}}}", "use its public URL")):
            self.assert_refused(f"gateway: {{auth: {{a: {{{provider}}}}}}}" + self.LOCAL_SERVICES, expected)

    def test_other_loopback_addresses_lead_to_their_service_or_cause_a_warning(self) -> None:
        text = """
platform: {redis: 'redis://hunter2@localhost'}
gateway:
  upstreams: {'http://127.0.0.1:3001': {connect_timeout: 1s}}
  routes: [{path: /a, url: 'http://127.0.0.1:3001', preserve_host: true}, {path: /b, url: 'http://127.0.0.1:4000'}]
telemetry: {alerts: {route: {receiver: a}, receivers: [{name: a, webhook_configs: [{url: 'http://localhost:3000/a'}]}]}}
triggers: [{name: t, topic: t, url: 'http://localhost:3000/t'}]""" + self.LOCAL_SERVICES
        self.assertEqual(self.deploy(text).project("skerry-triggers")["triggers"][0]["url"], "http://sso.default.svc/t")
        deployed = self.deploy(text, "--knative")
        gateway = deployed.project("skerry-gateway")["gateway"]
        self.assertEqual(gateway["routes"][0],
                         {"path": "/a", "url": "http://scaled.default.svc", "preserve_host": "false"})
        self.assertEqual(list(gateway["upstreams"]), ["http://scaled.default.svc"])
        self.assertIn("http://sso.default.svc/a", str(deployed.project("skerry-collector")))
        self.assertIn("http://sso.default.svc/t", deployed.done.stdout)
        self.assertEqual(re.findall(r"warning: (\S+): in a pod", deployed.done.stderr),
                         ["gateway.routes[1].url", "platform.redis"])
        self.assertNotIn("hunter2", deployed.done.stderr)

    def test_a_tcp_route_reaches_a_plain_command_through_its_service(self) -> None:
        deployed = self.deploy("""
gateway:
  listeners: {a: {address: '0.0.0.0:1', tcp: true}, b: {address: '0.0.0.0:2', tcp: true}}
  tcp_routes: [{listener: a, service: sso, allow_addresses: ['::/0']},
               {listener: b, service: idle, allow_addresses: ['::/0']}]""" + self.LOCAL_SERVICES)
        self.assertEqual(deployed.project("skerry-gateway")["gateway"]["tcp_routes"][0],
                         {"listener": "a", "url": "tcp://sso.default.svc:80", "allow_addresses": ["::/0"]})
        self.assertEqual(re.findall(r"a TCP route cannot reach (\w+)", deployed.done.stderr), ["idle"])
        self.assert_refused("gateway: {tcp_routes: [{listener: typo, service: sso, allow_addresses: ['::/0']}]}"
                            + self.LOCAL_SERVICES, "there is no listener")

    def test_the_pods_get_the_time_that_their_requests_need(self) -> None:
        deployed = self.deploy("""
            gateway: {routes: [{path_prefix: /, url: '${URL}', deadline_ms: 120000}]}
            triggers: [{name: t, topic: t, service: fed, timeout: 5m}]
            services:
              - {name: routed, program: x, env: {SKERRY_WORKERS: '${WORKERS}'}}
              - {name: fed, program: x}
              - {name: own, program: x, drain_timeout: 10m, env: {SKERRY_DRAIN_DELAY: 1m}}
              - {name: beside, command: x, drain_timeout: 1m, sidecar: {stop_timeout: 20s}}
              - {name: plain, command: x}""")
        expected = {"skerry-gateway": 136, "skerry-triggers": 305, "routed": 128, "fed": 307, "own": 665, "beside": 87,
                    "plain": 131}
        pods = {name: deployed.find("Deployment", name)["spec"]["template"]["spec"] for name in expected}
        self.assertEqual({name: pod["terminationGracePeriodSeconds"] for name, pod in pods.items()}, expected)
        self.assertEqual(deployed.environment("Deployment", "routed")["SKERRY_DRAIN_TIMEOUT"], "121000ms")
        self.assertEqual(deployed.container("Deployment", "plain")["lifecycle"], {"preStop": {"sleep": {"seconds": 5}}})

    def test_a_command_that_hangs_is_restarted_on_request(self) -> None:
        deployed = self.deploy("services: [{name: a, command: x, health_check: 'http:/up', unresponsive_timeout: 1m},"
                               " {name: b, command: x, restart_order: stop_first, unresponsive_timeout: 0s}]")
        probe = deployed.container("Deployment", "a")["livenessProbe"]
        self.assertEqual((probe["httpGet"]["path"], probe["periodSeconds"], probe["failureThreshold"]), ("/up", 10, 7))
        self.assertNotIn("livenessProbe", deployed.container("Deployment", "b"))
        self.assertIn("b starts a new pod before an old one stops", deployed.done.stderr)

    def test_a_new_pod_stays_healthy_before_an_old_one_stops(self) -> None:
        deployed = self.deploy("services: [{name: a, command: x, min_healthy_time: 20m},"
                               " {name: b, command: x, min_healthy_time: 0s}]")
        spec = deployed.find("Deployment", "a")["spec"]
        self.assertEqual((spec["minReadySeconds"], spec["progressDeadlineSeconds"]), (1200, 1800))
        self.assertNotIn("minReadySeconds", deployed.find("Deployment", "b")["spec"])

    def test_the_probes_and_the_sidecar_wait_for_a_slow_start(self) -> None:
        deployed = self.deploy("service_defaults: {start_timeout: 20m, unresponsive_timeout: 1m}\n"
                               "services: [{name: a, command: x}, {name: b, command: x, sidecar: true}]")
        self.assertEqual(deployed.container("Deployment", "a")["livenessProbe"]["initialDelaySeconds"], 1200)
        probe = deployed.container("Deployment", "b")["startupProbe"]
        self.assertEqual(probe["periodSeconds"] * probe["failureThreshold"], 1200)
        self.assertEqual(deployed.find("Deployment", "b")["spec"]["progressDeadlineSeconds"], 1800)
        self.assertIn("--start-timeout=1200000ms", str(deployed.container("Deployment", "b")))

    def test_each_slot_is_a_pod_with_a_volume_of_its_own(self) -> None:
        deployed = self.deploy("services: [{name: a, program: x, slots: 3, start_timeout: 20m}]")
        spec = deployed.find("StatefulSet", "a")["spec"]
        self.assertEqual((spec["replicas"], spec["volumeClaimTemplates"][0]["metadata"]["name"]), (3, "data"))
        found = {one["name"]: one for one in deployed.container("StatefulSet", "a")["env"]}
        self.assertIn("pod-index", found["SKERRY_SLOT"]["valueFrom"]["fieldRef"]["fieldPath"])
        self.assertEqual([found["SKERRY_" + name]["value"] for name in ("SLOTS", "SLOT_DATA", "START_TIMEOUT")],
                         ["3", "/data/slot-$(SKERRY_SLOT)", "1200000ms"])
        self.assertEqual(deployed.find("Service", "a")["metadata"]["labels"]["skerry-slots"], "3")

    def test_a_sidecar_leaves_port_8080_to_its_program(self) -> None:
        deployed = self.deploy("services: [{name: a, command: x, port: 8080, sidecar: {http_proxy: true}}]")
        found = deployed.environment("Deployment", "a")
        self.assertEqual((found["SKERRY_LISTEN"], found["SKERRY_ADVERTISE"]), ("0.0.0.0:8081", "127.0.0.1:8081"))
        self.assertEqual(deployed.find("Service", "a")["spec"]["ports"][0]["targetPort"], 8081)

    def test_the_pods_get_their_permissions_and_credentials(self) -> None:
        text = "platform: {etcd: 'https://etcd:2379', registry: 'kubernetes://'}\nservices: [{name: a, program: x}]"
        shell = {"SKERRY_ETCD_USER": "a:hunter2", "SKERRY_SECRET_KEY_FILE": "config.keys"}
        printed = self.deploy(text, **shell).done.stderr
        self.assertIn("pass it with --env SKERRY_ETCD_USER", printed)
        self.assertIn("the services get no key", printed)
        deployed = self.deploy(text, "--namespace", "shop", "--env", "SKERRY_ETCD_USER",
                               "--env", "SKERRY_SECRET_KEY_FILE=file:config.keys", **shell)
        self.assertNotRegex(deployed.done.stdout + deployed.done.stderr, "warning|hunter2")
        for pod in (("Deployment", "a"), ("Deployment", "skerry-gateway"), ("StatefulSet", "skerry-collector")):
            found = deployed.environment(*pod)
            self.assertEqual((found["SKERRY_ETCD_USER"], found["SKERRY_SECRET_KEY_FILE"]),
                             ("<SKERRY_ETCD_USER>", "/etc/secrets/SKERRY_SECRET_KEY_FILE"))
            self.assertIn({"name": "secrets", "secret": {"secretName": "skerry", "items": [
                {"key": "file_config_keys", "path": "SKERRY_SECRET_KEY_FILE"}]}},
                deployed.find(*pod)["spec"]["template"]["spec"]["volumes"])
        self.assertEqual(deployed.find("Role", "skerry-discovery-shop")["rules"][0]["resources"], ["endpointslices"])
        binding = self.deploy("platform: {registry: 'kubernetes:///other?port=web'}").find(
            "RoleBinding", "skerry-discovery-default")
        self.assertEqual((binding["metadata"]["namespace"], binding["subjects"][0]["namespace"]), ("other", "default"))

    def test_another_centre_is_checked_and_needs_no_etcd(self) -> None:
        text = ("platform: {etcd: none, registry: 'nacos://nacos', config: '%s'}\n"
                "gateway: {registry_config: true}\nservices: [{name: a, program: x}]")
        deployed = self.deploy(text % "spring://config", SPRING_CLOUD_CONFIG_PASSWORD="hunter2")
        self.assertIsNone(deployed.find("StatefulSet", "skerry-etcd"))
        self.assertIn("pass it with --env SPRING_CLOUD_CONFIG_PASSWORD", deployed.done.stderr)
        for name in ("a", "skerry-gateway"):
            found = deployed.environment("Deployment", name)
            self.assertEqual((found["SKERRY_ETCD"], found["SKERRY_CONFIG"]), ("none", "spring://config"))
        for url, advice in (("spring://me:hunter2@config", "credentials"), ("spring://localhost", "loopback")):
            done = self.deploy(text % url).done
            self.assertRegex(done.stderr, f"platform.config.*{advice}")
            self.assertNotIn("hunter2", done.stdout + done.stderr)

    def run_container(self, deployed: Deployed, kind: str, name: str, program: str) -> standalone.Program:
        """Runs the container as a process: its paths in a folder, its ports and the cluster's names on loopback."""
        folder = self.folder / name
        folder.mkdir()
        if files := deployed.find("ConfigMap", name):
            (folder / "skerry.yaml").write_text(files["data"]["skerry.yaml"])
        own = dict(zip(("8080", "9090"), running.free_ports(2), strict=True)) | self.ports

        def local(text: str) -> str:
            text = re.sub(r"0\.0\.0\.0|skerry-\w+\.default\.svc", "127.0.0.1", text)
            text = re.sub(r"(?<=127\.0\.0\.1:)\d+", lambda match: str(own[match[0]]), text)
            return re.sub(r"/etc/skerry|/data|^/tmp$", str(folder), text)

        container = deployed.container(kind, name)
        variables = deployed.environment(kind, name) if "env" in container else {}
        variables = {key: "t" * 40 if value.startswith("<") else local(value) for key, value in variables.items()}
        started = self.start(standalone.binary(program), *map(local, container.get("args", [])), **variables)
        started.url = f"http://127.0.0.1:{own['8080']}"

        def passes(probe: Any) -> bool:
            started.assert_running()
            try:
                # The kubelet sends the pod's address as the host.
                return running.request(f"http://127.0.0.1:{own[str(probe['port'])]}", "GET", probe["path"],
                                       headers={"host": "10.1.2.3:9090"}).status == 200
            except ConnectionError:
                return False

        running.wait_until(f"the probes of {name} pass", lambda: all(
            passes(container[probe]["httpGet"]) for probe in ("startupProbe", "livenessProbe", "readinessProbe")))
        return started

    def test_the_containers_start_pass_their_probes_and_serve_a_request(self) -> None:
        project = self.folder / "skerry.yaml"
        project.write_text("gateway: {routes: [{path_prefix: /config, service: lazy}]}\n"
                           "services: [{name: lazy, program: x, config: {limit: 7}, slo: {availability: 99}}]")
        deployed = Deployed(project)
        self.ports = dict(zip(("2379", "9092", "4317", "4318", "16686"), running.free_ports(5), strict=True))
        for name in ("skerry-etcd", "skerry-kafka", "skerry-collector"):
            self.run_container(deployed, "StatefulSet", name, "skerry")
        self.run_container(deployed, "Deployment", "lazy", "e2e-lazy")
        gateway = self.run_container(deployed, "Deployment", "skerry-gateway", "skerry")
        running.wait_until("the service answers through the gateway", lambda: gateway.get("/config").body == b"7")
        query = Deployed(PROJECT, MTLS="false").find("ScaledObject", "echo")["spec"]["triggers"][0]["metadata"]["query"]
        answer = running.request(f"http://127.0.0.1:{self.ports['16686']}", "POST", "/api/v1/query", f"query={query}",
                                 {"content-type": "application/x-www-form-urlencoded",
                                  "authorization": "Bearer " + "t" * 40})
        self.assertEqual(answer.json["status"], "success")


class ApiServer(standalone.Standalone):
    @classmethod
    def setUpClass(cls) -> None:
        cls.program = peers.program("kube-apiserver")
        cls.definitions = [yaml.safe_load(path.read_text()) for path in crds.files()]

    def path_of(self, manifest: Any) -> str | None:
        prefix = "/api/v1" if manifest["apiVersion"] == "v1" else f"/apis/{manifest['apiVersion']}"
        listing = self.api.send("GET", prefix)
        for resource in listing.json["resources"] if listing.status == 200 else []:
            if resource["kind"] == manifest["kind"] and "/" not in resource["name"]:
                metadata = manifest["metadata"]
                return (f"{prefix}/namespaces/{metadata['namespace']}/{resource['name']}/{metadata['name']}"
                        "?fieldManager=test&fieldValidation=Strict")
        return None

    def test_accepts_every_manifest_without_a_warning(self) -> None:
        self.api = KubernetesApi(self, self.program)
        self.api.start()
        for definition in self.definitions:
            # There are no webhooks.
            definition["spec"].pop("conversion", None)
            self.api("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)
        for spec in (definition["spec"] for definition in self.definitions):
            probe = {"apiVersion": f"{spec['group']}/{spec['versions'][-1]['name']}", "kind": spec["names"]["kind"],
                     "metadata": {"name": "x", "namespace": "x"}}
            running.wait_until(f"{probe['kind']} is served", lambda probe=probe: self.path_of(probe))
        cases = ((PROJECT, [], "true"), (PROJECT, ["--knative"], "false"), (SHOP / "skerry.yaml", [], ""),
                 (SHOP / "extended.yaml", [], ""), (SHOP / "extended.yaml", ["--knative"], ""))
        accepted, unchecked = 0, set()
        for number, (project, options, mtls) in enumerate(cases):
            labels = {"pod-security.kubernetes.io/warn": "restricted"}
            self.api("POST", "/api/v1/namespaces", {"metadata": {"name": f"case-{number}", "labels": labels}})
            deployed = Deployed(project, "--namespace", f"case-{number}", *options, MTLS=mtls)
            self.assertEqual(deployed.done.returncode, 0, deployed.done.stderr)
            for manifest, text in zip(deployed.objects, deployed.texts, strict=True):
                if (path := self.path_of(manifest)) is None:
                    unchecked.add(manifest["kind"])
                    continue
                answer = self.api("PATCH", path, text, YAML)
                self.assertEqual(answer.status, 201, f"a second {manifest['kind']} {manifest['metadata']['name']}")
                self.assertNotIn("warning", answer.headers, text)
                accepted += 1
        self.assertEqual(unchecked, set() if "SKERRY_TEST_CRDS" in os.environ else {"KafkaSource", "KafkaSink"})
        print(f"{accepted} manifests accepted")
        risk = Deployed(PROJECT, "--knative", MTLS="false").find("Service", "risk")
        risk["spec"]["template"]["spec"]["containerConcurency"] = 1
        refusal = self.api.send("PATCH", str(self.path_of(risk)), risk, YAML)
        self.assertIn("containerConcurency", refusal.json["message"])


if __name__ == "__main__":
    running.main()
