# SPDX-License-Identifier: Apache-2.0
"""What the section `kubernetes`, Jobs and limits add to the manifests, and what Helm makes of the chart."""

import base64
import json
import re
import subprocess

import yaml
from manifests_test import PROJECT, Deploying, peers, running

JOBS = """
platform: {database: 'postgres://db'}
kubernetes: {image_pull_secrets: [login], pods: {a: {migration_job: true}}}
services:
  - {name: b, program: x, depends_on: [a], env: {TEXT: "{{ .Values }} {{{ a }}}\\n---\\n"}}
  - {name: a, program: x, depends_on: [seed]}
  - {name: seed, command: [seed], once: true, restart: 'on-failure:2'}
  - {name: test, command: [test], once: true, depends_on: [a]}
  - {name: alone, program: x, env: {SKERRY_DATABASE: /data/a.db}}
"""


def jobs_in(objects):
    return {one["metadata"]["name"].rpartition("-")[0]: one["metadata"]["name"]
            for one in objects if one["kind"] == "Job"}


class Settings(Deploying):
    def test_the_protections_need_no_section_and_cannot_be_turned_off_as_a_whole(self):
        project = "services: [{name: a, program: x}]"
        deployed = self.deploy(project)
        for kind, name in (("ServiceAccount", "a"), ("NetworkPolicy", "skerry"), ("PodDisruptionBudget", "a")):
            self.assertIsNotNone(deployed.find(kind, name))
        self.assertEqual(self.deploy("kubernetes: true\n" + project).objects, deployed.objects)
        self.assert_refused("kubernetes: false\n" + project, "expected a mapping")

    def test_images_of_the_previous_release_keep_their_behaviour(self):
        project = "services: [{name: a, program: x}]"
        self.assertEqual(self.deploy(project).environment("Deployment", "a")["SKERRY_EDITION"], "2027")
        self.assert_refused(project, "CHANGELOG", "--env", "SKERRY_EDITION=none")

    def test_a_pod_has_a_data_directory_only_on_a_volume_that_outlasts_it(self):
        project = "platform: {database: 'postgres://db'}\nkubernetes: {pods: {%s}}\nservices: [{name: a, %s}]"
        for entry, options in (("program: x", ()), ("command: x, sidecar: true", ()),
                               ("program: x, scale: {max: 2}", ("--knative",))):
            deployed = self.deploy(project % ("", entry), *options)
            pod = ("Service" if options else "Deployment", "a")
            self.assertEqual([one["mountPath"] for one in deployed.container(*pod)["volumeMounts"]], ["/tmp"])
            found = deployed.environment(*pod)
            self.assertEqual((found["SKERRY_DATA"], found["SKERRY_CACHE_DIRECTORY"]), ("/no-volume", "/tmp"))
        for entry, claim in (("program: x", "a"), ("command: x", "a"), ("program: x, data_name: first", "first")):
            deployed = self.deploy(project % ("a: {volume: true}", entry))
            self.assertIsNotNone(deployed.find("PersistentVolumeClaim", claim))
            self.assertIn({"name": "data", "persistentVolumeClaim": {"claimName": claim}},
                          deployed.find("Deployment", "a")["spec"]["template"]["spec"]["volumes"])
            self.assertEqual(deployed.environment("Deployment", "a")["SKERRY_DATA"], "/data")
        self.assert_refused(project % ("a: {volume: true}", "program: x, instances: 2"), "cannot share a volume")

    def test_a_secret_that_is_written_out_is_refused_wherever_it_stands(self):
        for text, name in (("platform: {redis: 'redis://:hunter2@r'}\nservices: [{name: a, program: x}]", "redis"),
                           ("platform: {kafka: {brokers: 'b:1', properties: {sasl.password: hunter2}}}",
                            "sasl.password"),
                           ("services: [{name: a, command: x, env: [API_KEY=hunter2]}]", "API_KEY"),
                           ("services: [{name: a, program: x, config: {bank: {token: hunter2}}}]", "token"),
                           ("services: [{name: a, program: x, config: {pay_key: hunter2}}]", "pay_key"),
                           ("services: [{name: a, command: [x, '--password=hunter2']}]", "command"),
                           ("services: [{name: a, command: [x, -v, --password, hunter2]}]", "password"),
                           ("services: [{name: a, command: 'x --token $PWD --api-key \"hunter2\"'}]", "api-key"),
                           ("kubernetes: {env: {SKERRY_ETCD_USER: 'root:hunter2'}}", "SKERRY_ETCD_USER"),
                           ("gateway: {auth: {a: {introspection: {url: 'https://a', client_id: a, "
                            "client_secret: hunter2}}}}", "client_secret")):
            self.assert_refused(text, f"--not-secret {name}")
            self.assertIn("hunter2", self.deploy(text, "--not-secret", name).done.stdout)
        self.assert_refused("services: [{name: a, program: x, config: {password: 123456}}]", "--not-secret password")
        self.assert_refused("services: []", "--env.API_KEY looks like a secret", "--env", "API_KEY=hunter2")

    def test_knative_gives_a_request_the_time_of_its_route_and_its_own_limits_are_named(self):
        deployed = self.deploy("""
gateway: {routes: [{path: /a, service: a, deadline: 20m}, {path: /b, service: b}]}
services: [{name: a, program: x, scale: {max: 2}}, {name: b, program: x, scale: {max: 2, concurrency: 2000}}]""",
                               "--knative")
        specs = [deployed.find("Service", name)["spec"]["template"]["spec"] for name in "ab"]
        self.assertEqual([(one["timeoutSeconds"], one["responseStartTimeoutSeconds"]) for one in specs],
                         [(1200, 1200), (600, 600)])
        self.assertEqual(re.findall(r"Knative refuses (?:the concurrency of )?(.) unless you raise its (\w+)",
                                    deployed.done.stderr), [("a", "max"), ("b", "container")])

    def test_the_gateway_knows_the_paths_of_triggers_but_not_their_secrets(self):
        deployed = self.deploy("""
services: [{name: a, program: x}, {name: b, command: x}]
triggers: [{name: a, topic: t, service: a, path: /in, headers: {x-key: '${KEY}'}}, {name: b, topic: t, service: b}]""")
        to_program, to_command = deployed.project("skerry-gateway")["triggers"]
        self.assertEqual(to_program, {"service": "a", "path": "/in"})
        self.assertRegex(to_command["url"], r"^http://b\b")

    def test_the_gateway_gets_a_variable_of_a_triggers_url_only_to_close_its_path(self):
        deployed = self.deploy("""
gateway: {routes: [{path_prefix: /, url: 'http://near.test'}]}
triggers:
  - {name: a, topic: t, url: 'http://near.test/in?key=${QUERY}'}
  - {name: b, topic: t, url: 'http://near.test/${NEAR}'}
  - {name: c, topic: t, url: 'http://far.test/${FAR}'}""")
        self.assertEqual(deployed.project("skerry-gateway")["triggers"],
                         [{"url": "http://near.test/in"}, {"url": "http://near.test/${NEAR}"}])
        variables = deployed.environment("Deployment", "skerry-gateway")
        self.assertEqual({"QUERY", "NEAR", "FAR"} & variables.keys(), {"NEAR"})

    def test_a_command_learns_where_to_listen(self):
        deployed = self.deploy("services: [{name: a, command: 'x ${HOST}:$PORT'}]")
        self.assertEqual(deployed.environment("Deployment", "a")["HOST"], "0.0.0.0")

    def test_a_word_of_a_command_may_have_the_port_and_a_secret(self):
        deployed = self.deploy("services: [{name: a, command: [x, '${PORT}/${TOKEN}/$${PORT}']}]")
        self.assertEqual(deployed.container("Deployment", "a")["command"], ["x", "8080/$(SECRET_TOKEN)/$${PORT}"])

    def test_limits_and_requests_become_resources(self):
        deployed = self.deploy("""
kubernetes: {pods: {skerry-kafka: {limits: {memory: 2GiB}, requests: {memory: 500MB, cpus: 1.5}}}}
services: [{name: a, program: x, limits: {memory: 32MiB, cpus: 0.05}}]""")
        self.assertEqual(deployed.container("Deployment", "a")["resources"],
                         dict.fromkeys(("requests", "limits"), {"cpu": "50m", "memory": "32Mi"}))
        self.assertEqual(deployed.container("StatefulSet", "skerry-kafka")["resources"],
                         {"requests": {"cpu": "1500m", "memory": "500000000"}, "limits": {"memory": "2048Mi"}})

    def test_only_the_pods_that_need_them_get_roles_and_credentials(self):
        deployed = self.deploy("""
platform: {registry: 'kubernetes://'}
kubernetes:
  env: [SKERRY_ETCD_USER, OTEL_EXPORTER_OTLP_HEADERS, 'SKERRY_ETCD_CA=file:ca.pem']
  pods: {skerry-dashboard: {env: {SKERRY_ETCD_USER: '${ROOT}'}}, a: {service_account_annotations: {role: r}}}
services: [{name: a, program: x}, {name: b, command: x}]""")
        self.assertEqual([one["name"] for one in deployed.find("RoleBinding", "skerry-discovery-default")["subjects"]],
                         ["a", "skerry-collector", "skerry-dashboard", "skerry-gateway"])
        self.assertEqual(deployed.find("ServiceAccount", "a")["metadata"]["annotations"], {"role": "r"})
        self.assertFalse(deployed.find("ServiceAccount", "b")["automountServiceAccountToken"])
        found = [deployed.environment("StatefulSet", f"skerry-{name}") for name in ("collector", "dashboard", "kafka")]
        self.assertEqual([one.get("SKERRY_ETCD_USER") for one in found], ["<SKERRY_ETCD_USER>", "<ROOT>", None])
        self.assertEqual(found[1]["SKERRY_ETCD_CA"], "/etc/secrets/SKERRY_ETCD_CA")
        self.assertIn("OTEL_EXPORTER_OTLP_HEADERS", found[2])

    def test_each_part_can_be_turned_off_in_an_overlay(self):
        (self.folder / "skerry.bare.yaml").write_text("""
kubernetes: {service_accounts: false, network_policies: false, dashboard: false, gateway_instances: 3,
             pods: {a: {read_only_root: false}}}""")
        deployed = self.deploy("services: [{name: a, command: x}]", SKERRY_OVERLAY="bare")
        self.assertFalse(deployed.container("Deployment", "a")["securityContext"]["readOnlyRootFilesystem"])
        self.assertEqual(deployed.find("Deployment", "skerry-gateway")["spec"]["replicas"], 3)
        self.assertNotRegex(deployed.done.stdout, "ServiceAccount|NetworkPolicy|dashboard")

    def test_the_files_of_the_collector_and_the_dashboard_keep_what_the_project_says(self):
        deployed = self.deploy("telemetry: {metrics: {scrape: {targets: {job: own, url: 'a:1'}}}}\n"
                               "services: [{name: a, program: x, scale: {lag: {topic: t, group: g}}}]")
        targets = deployed.project("skerry-collector")["telemetry"]["metrics"]["scrape"]["targets"]
        self.assertEqual([one["job"] for one in targets], ["own", "etcd", "kafka", "gateway", "dashboard"])
        self.assertIn("keda", str(deployed.find("NetworkPolicy", "skerry")))
        self.assertIn("consumerGroup: g", self.deploy(json.dumps(deployed.project("skerry-dashboard"))).done.stdout)

    def test_pods_wait_for_jobs_whose_names_follow_their_content(self):
        deployed = self.deploy(JOBS)
        jobs = jobs_in(deployed.objects)
        for kind, name, expected in (("Deployment", "a", ["a-migrate", "seed"]), ("Deployment", "b", ["seed"]),
                                     ("Job", jobs["test"], ["a-migrate", "a.default.svc:80", "seed"])):
            self.assertEqual(deployed.find(kind, name)["spec"]["template"]["spec"]["initContainers"][0]["args"],
                             ["await", *(jobs.get(one, one) for one in expected)])
        self.assertEqual([deployed.find("Job", jobs[name])["spec"]["backoffLimit"] for name in ("seed", "test")],
                         [2, 0])
        self.assertEqual(deployed.environment("Deployment", "a")["SKERRY_NO_MIGRATE"], "true")
        changed = jobs_in(self.deploy(JOBS.replace("[test]", "[other]")).objects)
        self.assertEqual([name for name in jobs if jobs[name] != changed[name]], ["test"])

    def test_the_latest_release_names_its_jobs(self):
        deployed = self.deploy(JOBS)
        self.assertEqual(deployed.find("ConfigMap", "skerry-jobs")["data"], jobs_in(deployed.objects))

    def test_a_removed_service_keeps_a_network_policy(self):
        labels = self.deploy("services: [{name: old, command: x}]").find(
            "Deployment", "old")["spec"]["template"]["metadata"]["labels"]
        later = self.deploy("services: [{name: new, command: x}]")
        (rule,) = later.find("NetworkPolicy", "skerry-former")["spec"]["podSelector"]["matchExpressions"]
        self.assertIn(labels[rule["key"]], rule["values"])

    def secret_of(self, deployed, shell, **variables):
        line = "kubectl() { printf '%s\\0' \"$@\"; }\n" + deployed.done.stderr.partition("directory:\n")[2]
        done = subprocess.run([shell, "-c", line], cwd=self.folder, env={"PATH": "/usr/bin:/bin", **variables},
                              text=True, capture_output=True, check=False, timeout=running.LIMIT_SECONDS)
        return dict(word.split("=", 2)[1:] for word in done.stdout.split("\0") if word.startswith("--from-literal"))

    def test_the_secret_gets_defaults_and_files_as_they_are(self):
        defaults = {"A": "pa$word", "B": '["a","b"]', "C": "`echo ran` $(echo ran)", "D": "it's \\ so!"}
        files = {"a/b": "one", "a_b": "two", "o'clock": "three"}
        (self.folder / "a").mkdir()
        for path, text in files.items():
            (self.folder / path).write_text(text)
        env = {name: f"${{{name}:-{text}}}" for name, text in defaults.items()}
        env |= {text.upper(): f"${{file:{path}}}" for path, text in files.items()}
        odd = "a\x7fb\x85c\u2028d"
        deployed = self.deploy(json.dumps({"services": [{"name": "a", "command": "x", "env": env | {"ODD": odd}}]}))
        given = deployed.environment("Deployment", "a")
        self.assertEqual(given["ODD"], odd)
        for shell in ("bash", "dash"):
            secret = self.secret_of(deployed, shell)
            self.assertEqual({name: secret[given[name].strip("<>")] for name in env},
                             defaults | {text.upper(): text for text in files.values()})

    def test_a_variable_whose_references_disagree_must_be_set(self):
        for first, second in ((":-required", ":-off"), (":?needed", ":-off"), (":-off", ":?needed"), (":-", ":-off")):
            deployed = self.deploy(json.dumps({"services": [
                {"name": name, "command": "x", "env": {"AUTH": f"${{AUTH{fallback}}}"}}
                for name, fallback in (("a", first), ("b", second))]}))
            self.assertEqual(self.secret_of(deployed, "bash"), {})
            self.assertEqual(self.secret_of(deployed, "bash", AUTH="on")["AUTH"], "on")

    def test_names_and_sizes_that_the_cluster_would_misread_are_refused(self):
        for name in ("skerry", "kubernetes", "default"):
            self.assert_refused(f"services: [{{name: {name}, command: x}}]", "has that name")
        self.assert_refused("services: []", "such as 10Gi", "--volume-size", "10GiB")

    def test_an_env_file_reaches_only_its_secret(self):
        text = "services: [{name: a, command: x, env_file: a.env, env: {OWN: x}}]"
        self.assertIn("--env-secrets", self.deploy(text).done.stderr)
        self.assert_refused(text, "a.env", "--env-secrets")
        (self.folder / "a.env").write_bytes(b'\xef\xbb\xbfexport KEY="hunter2" # note\r\nOWN=y\r\n')
        self.assertNotIn("hunter2", str(self.deploy(text).done))
        (secret,) = self.deploy(text, "--env-secrets").objects
        self.assertEqual(secret["data"], {"KEY": base64.b64encode(b"hunter2").decode()})
        (self.folder / "a.env").write_text("SKERRY_KAFKA=hunter2")
        self.assert_refused(text, "sets SKERRY_KAFKA", "--env-secrets")

    def test_what_has_no_effect_is_refused_or_reported(self):
        for section, expected in (("", "expected a mapping"), ("{ipv4: true}", "unknown field"),
                                  ("{pods: {ordr: {}}}", "did you mean order"),
                                  ("{pods: {order: {migration_job: true}}}", "SQLite"),
                                  ("{pods: {skerry-etcd: {migration_job: true}}}", "only to a program"),
                                  ("{pods: {order: {limits: {cpus: 1}}}}", "own entry"),
                                  ("{pods: {order: {requests: {cpus: 2}}}}", "at most the pod's limits"),
                                  ("{trusted_namespaces: 'a, b'}", "[a, b]")):
            self.assert_refused(f"kubernetes: {section}\nservices: [{{name: order, program: x, limits: {{cpus: 1}}}}]",
                                expected)
        notes = self.deploy("platform: {otlp: 'http://a'}\nkubernetes: {pods: {skerry-collector: {}}}\n"
                            "services: [{name: a, command: x, restart: 'no', limits: {open_files: 99}}]").done.stderr
        for expected in ("no dashboard", "skerry-collector has no effect", "a always restarts", "limits.open_files"):
            self.assertIn(expected, notes)


class Chart(Deploying):
    @classmethod
    def setUpClass(cls):
        cls.program = peers.program("helm")

    def helm(self, *words):
        return subprocess.run([self.program, *words], cwd=self.folder, env={"HOME": str(self.folder)}, text=True,
                              capture_output=True, check=False, timeout=running.LIMIT_SECONDS)

    def rendered(self, *words):
        done = self.helm("template", "./shop", *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return list(filter(None, yaml.safe_load_all(done.stdout)))

    def test_helm_renders_the_plain_manifests(self):
        def essence(value):
            """Without what is empty, digests, and the mark that keeps a volume."""
            if isinstance(value, dict):
                return {key: part for key, one in value.items() if (part := essence(one)) not in ({}, [], "keep")}
            if isinstance(value, list):
                return [essence(one) for one in value]
            return re.sub(r"\b[0-9a-f]{10}$", "", value) if isinstance(value, str) else value

        whole = PROJECT.read_text()
        for text, options, mtls in ((JOBS, ["--platform-image", "other:1"], ""), (whole, [], "true"),
                                    (whole, ["--knative"], "false")):
            done = self.deploy(text, "--chart", f"{self.folder}/shop/", *options, MTLS=mtls).done
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual((lint := self.helm("lint", "--strict", "shop")).returncode, 0, lint.stdout)
            self.assertCountEqual(essence(self.rendered("--namespace", "123")),
                                  essence(self.deploy(text, "--namespace", "123", *options, MTLS=mtls).objects))

    def test_values_apply_and_others_are_refused(self):
        self.deploy(JOBS, "--chart", f"{self.folder}/shop", "--chart-version", "1.2.3-rc.1")
        self.assertIn("shop-1.2.3-rc.1.tgz", self.helm("package", "shop").stdout)
        before = jobs_in(self.rendered())
        objects = self.rendered("--set", "images.a=a:2,pods.a.replicas=5,pods.a.resources.limits.memory=1Gi")
        after = jobs_in(objects)
        self.assertEqual({name for name in before if before[name] != after[name]}, {"a-migrate", "test"})
        (spec,) = (one["spec"] for one in objects if (one["kind"], one["metadata"]["name"]) == ("Deployment", "a"))
        (container,) = spec["template"]["spec"]["containers"]
        self.assertEqual((spec["replicas"], container["image"], container["resources"]["limits"]),
                         (5, "a:2", {"memory": "1Gi"}))
        self.assertIn(after["a-migrate"], spec["template"]["spec"]["initContainers"][0]["args"])
        self.assertEqual([one["metadata"]["annotations"] for one in objects if one["kind"] == "PersistentVolumeClaim"],
                         [{"helm.sh/resource-policy": "keep"}])
        self.assertNotIn("registry.example", str(self.rendered("--set", "image=other/{name}:2")))
        for wrong in ("pods.alone.replicas=2", "pods.skerry-etcd.replicas=3", "pods.a.replica=2", "imag=x"):
            self.assertIn("not allowed", self.helm("template", "./shop", "--set", wrong).stderr)

    def test_another_directory_is_left_alone(self):
        (self.folder / "own").mkdir()
        (self.folder / "own/values.yaml").write_text("mine")
        self.assert_refused(JOBS, "has other files", "--chart", f"{self.folder}/own")
        self.assert_refused(JOBS, "semantic version", "--chart", f"{self.folder}/new", "--chart-version", "latest")
        self.assertEqual((self.folder / "own/values.yaml").read_text(), "mine")


if __name__ == "__main__":
    running.main()
