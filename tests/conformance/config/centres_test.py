# SPDX-License-Identifier: Apache-2.0
"""The same service on the centre that SKERRY_TEST_CENTRE names, with nothing changed but its environment."""

import json
import os
import pathlib
import secrets
import signal
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable
from typing import Any

import centres
import running
from standalone import Program, binary, environment

KIND = os.environ["SKERRY_TEST_CENTRE"]
NACOS = ("fake_nacos", "rnacos")
SERVERS = ("consul", "spring", *NACOS)


def only(*kinds: str) -> Callable[[Any], Any]:
    return lambda test: test if KIND in kinds else None


class OnCentre(centres.ProbeTest):
    centre: Any

    @classmethod
    def setUpClass(cls) -> None:
        cls.centre = centres.named(KIND, pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())))
        cls.addClassCleanup(cls.centre.kill)
        cls.centre.start()

    def setUp(self) -> None:
        super().setUp()
        self.name, self.shared = f"probe{secrets.token_hex(4)}", f"shared{secrets.token_hex(4)}"
        self.variables = self.centre.variables | {"SKERRY_CONFIG": f"{self.centre.url}&shared={self.shared}",
                                                  "PROBE_NAME": self.name,
                                                  "SKERRY_PLACEHOLDER_VARIABLES": "REGION,BAD,EXTRA"}

    def ctl(self, *words: str, stdin: str = "", fails: bool = False, **variables: str) -> str:
        done = subprocess.run([binary("skerry"), "ctl", "config", *words], input=stdin, capture_output=True, text=True,
                              env=environment(**self.variables | variables), timeout=running.LIMIT_SECONDS)
        self.assertIn(done.returncode, (1, 2) if fails else (0,), done.stderr)
        return done.stdout + done.stderr

    def change(self, *words: str, stdin: str = "") -> str:
        """The config server is changed through its files."""
        return self.ctl(*words, *(["--centre", f"file:{self.centre.files}"] if KIND == "spring" else []), stdin=stdin)

    def put(self, name: str, text: str, kind: str = "yaml") -> str:
        return self.change("put", name, "-", "--format", kind, stdin=text)

    def instance(self, **variables: str) -> Program:
        return self.probe("config-probe", **self.variables | variables)

    def has(self, probe: Program, **fields: object) -> None:
        self.assertEqual({name: probe.get("/config").json[name] for name in fields}, fields, probe.output())

    def gets(self, probe: Program, **fields: object) -> None:
        probe.wait_until(str(fields), lambda: fields.items() <= probe.get("/config").json.items(), interval=0.01)

    def reports(self, probe: Program, reason: str, value: int = 1) -> None:
        self.wait_for_gauge(probe, f'skerry_config_stale.*default/{self.name}.*"{reason}"', value)

    def test_shared_documents_and_profiles_override_each_other_and_stay_live(self) -> None:
        self.put(self.shared, "limit: 2\nzip: shared\nports: [1, 2]")
        self.put(self.name, "limit=3", "properties")
        probe = self.instance(SKERRY_PROFILES="prod")
        self.has(probe, limit=3, zip="shared", ports=[1, 2])
        self.put(f"{self.shared}-prod", "limit: 4\nports: [3]")
        self.gets(probe, limit=4, zip="shared", ports=[3])
        self.put(f"{self.name}-prod", "limit: 5")
        self.gets(probe, limit=5)
        self.has(self.instance(SKERRY_DATA="other"), limit=3)
        self.change("delete", f"{self.name}-prod")
        self.gets(probe, limit=4)
        self.assertEqual(probe.stop(), 0)

    def test_a_spring_document_becomes_valid_through_a_shared_one(self) -> None:
        probe = self.instance(SKERRY_PROFILES="prod", REGION="eu")
        self.put(self.name, "# skerry: spring\nLIMIT: 2\n---\nspring.config.activate.on-profile: prod\n"
                            "zip: ${REGION:us}-${site.code}\n")
        probe.wait_for(r"site.code\} has no value")
        self.put(self.shared, "# skerry: spring\nsite=a\nsite.code=7", "properties")
        self.gets(probe, limit=2, zip="eu-7")
        fresh = self.instance(SKERRY_PROFILES="prod", SKERRY_DATA="other")
        self.has(fresh, limit=2, zip="us-7")
        self.assertNotIn("rejected", fresh.output())

    def test_a_rejected_version_changes_nothing_also_after_a_restart_or_a_rollback(self) -> None:
        self.put(self.name, "limit: 2")
        probe = self.instance()
        self.put(self.name, "limit: 0\nzip: never")
        probe.wait_for("expected at least 1")
        if KIND != "etcd":
            self.reports(probe, "rejected")
        self.has(probe, limit=2, zip="")
        self.has(self.instance(), limit=2, zip="")
        self.put(self.name, "limit: 2")
        self.put(self.shared, "ports: [1]")
        self.gets(probe, limit=2, zip="", ports=[1])

    def test_secrets_are_in_neither_the_log_nor_the_copy(self) -> None:
        self.variables |= {"SKERRY_SECRET_KEYS": self.ctl("keygen").strip(), "GOOD": 'hunter"${2}', "BAD": "weak-one"}
        self.put(self.shared, "# skerry: spring\npassword: ${secret:GOOD}")
        probe = self.instance()
        self.has(probe, password='hunter"${2}')
        self.put(self.name, "# skerry: spring\npassword: ${BAD}")
        probe.wait_for(r"\*\*\* is too weak")
        copies = "".join(path.read_text() for path in self.folder.glob(".skerry/*/config-cache/*"))
        self.assertIn("ENC(v1.", copies)
        self.assertNotRegex(copies + probe.output(), "hunter|weak-one")

    @only("files", *SERVERS)
    def test_the_copy_is_encrypted_and_follows_a_rotation_of_the_key(self) -> None:
        keys, old, new = self.folder / "keys", self.ctl("keygen"), self.ctl("keygen")
        keys.write_text(old)
        self.put(self.name, "password: hunter2")
        probe = self.instance(SKERRY_SECRET_KEY_FILE=str(keys))
        copy, = self.folder.glob(".skerry/*/config-cache/*default*")
        before = copy.read_text()
        self.assertNotIn("hunter2", before)
        keys.write_text(new + old)
        probe.wait_until("the copy has the new key", lambda: copy.read_text() != before)
        self.put(self.name, "limit: 0")
        self.has(self.instance(SKERRY_SECRET_KEYS=new), password="hunter2")
        keyless = self.start(binary("config-probe"), **self.variables | {"SKERRY_REQUIRE_CONFIG": "false"})
        keyless.wait_for("(?s)needs the key.*waiting for a usable configuration")

    @only("files", "spring")
    def test_a_reference_to_a_secret_does_not_become_the_password(self) -> None:
        probe = self.instance()
        (self.centre.files / f"{self.name}.yaml").write_text("password: ${secret:MAIL_PASSWORD}")
        probe.wait_for("only `skerry ctl config put` replaces")
        self.has(probe, password="")

    @only("files")
    def test_a_file_that_its_writer_leaves_empty_changes_nothing(self) -> None:
        (self.centre.files / f"{self.shared}.yaml").touch()
        self.put(self.name, "limit: 2")
        probe = self.instance()
        file = self.centre.files / f"{self.name}.yaml"
        probe.wait_for(f"following the configuration centre.*{self.shared}.yaml, .*{file.name}")
        file.write_text("")
        probe.wait_for("has become empty")
        self.has(probe, limit=2)
        self.has(self.instance(), limit=2)
        file.write_text("# nothing")
        self.gets(probe, limit=1)

    @only("files")
    def test_a_blank_file_a_broken_link_or_a_folder_in_its_place_changes_nothing(self) -> None:
        target = self.folder / "target"
        target.write_text("limit: 2")
        (self.centre.files / f"{self.name}.yaml").symlink_to(target)
        self.addCleanup((self.centre.files / f"{self.name}.yaml").unlink)
        probe = self.instance()
        target.write_text("\n")
        probe.wait_for("has become empty")
        target.unlink()
        probe.wait_for("is a link to a missing file")
        target.mkdir()
        self.assertIn("is a folder", self.ctl("get", self.name, fails=True))
        self.has(probe, limit=2)

    @only("files", "spring")
    def test_the_gateway_keeps_its_routes_when_their_text_becomes_empty(self) -> None:
        file = self.centre.files / self.name
        file.write_text("routes: [{path_prefix: /, respond: {body: one}}]")
        (self.folder / "skerry.yaml").write_text(json.dumps({
            "gateway": {"registry_config": {"group": "default", "data_id": self.name}}}))
        gateway = self.server("gateway", "skerry.yaml", **self.variables)
        gateway.wait_until("it is ready", gateway.ready)
        file.write_text("")
        gateway.wait_for("has become empty")
        self.assertEqual(gateway.get("/").body, b"one")

    @only("files")
    def test_a_change_while_the_key_file_is_empty_is_not_copied_in_plain_text(self) -> None:
        keys = self.folder / "keys"
        keys.write_text(self.ctl("keygen"))
        self.put(self.name, "limit: 2")
        probe = self.instance(SKERRY_SECRET_KEY_FILE=str(keys))
        copy, = self.folder.glob(".skerry/*/config-cache/*default*")
        before = copy.read_text()
        keys.write_text("")
        self.put(self.name, "password: hunter2")
        probe.wait_for("cannot keep a copy")
        keys.write_text(self.ctl("keygen"))
        probe.wait_until("the copy is new", lambda: copy.read_text() != before)
        self.assertNotIn("hunter2", copy.read_text())

    @only("consul", "spring")
    def test_a_server_that_alone_refuses_the_login_is_passed_over(self) -> None:
        self.put(self.name, "limit: 2")
        (self.folder / "skerry.yaml").write_text("gateway: {routes: [{path_prefix: /, respond: {status: 401}}]}")
        refusing = self.server("gateway", "skerry.yaml").url.removeprefix("http://")
        self.has(self.instance(SKERRY_CONFIG=self.centre.url.replace("//", f"//{refusing},")), limit=2)

    @only("files")
    def test_files_stay_readable_and_two_of_one_name_are_both_exported(self) -> None:
        self.folder.chmod(0o750)
        self.variables["SKERRY_CONFIG"] = f"file:{self.folder}"
        self.put("a.yaml", "a: 1")
        self.put("a.properties", "a=2", "properties")
        (self.folder / "a.yaml").chmod(0o604)
        self.put("a.yaml", "a: 3")
        self.assertEqual([path.stat().st_mode & 0o777 for path in sorted(self.folder.glob("a.*"))], [0o640, 0o604])
        archive, warning = self.ctl("export").split("warning: ")
        self.assertEqual([it["data_id"] for it in json.loads(archive)["documents"]], ["a.yaml", "a.properties"])
        self.assertIn("which etcd would not merge", warning)

    @only("files")
    def test_the_list_has_the_files_that_can_be_read_and_no_others(self) -> None:
        folder = self.folder / "centre"
        self.variables["SKERRY_CONFIG"] = f"file:{folder}"
        (folder / "default").mkdir(parents=True)
        for name in ("a.yaml", "b.YAML", "c.yaml.json", "default/unread.yaml"):
            (folder / name).write_text('{"limit": 1}')
        names = ["a", "b.YAML", "c.yaml.json"]
        self.assertEqual([name.split("/")[-1] for name in self.ctl("list").split()], names)
        self.assertEqual([it["data_id"] for it in json.loads(self.ctl("export"))["documents"]], names)
        self.put("text", "hello", "text")
        self.assertIn("rename one of them", self.ctl("put", "text/a", "-", stdin="{}", fails=True))

    @only("etcd", "files", "consul", *NACOS)
    def test_a_shared_document_may_be_in_another_group(self) -> None:
        self.put(f"COMMON/{self.shared}", "limit: 2")
        self.has(self.instance(SKERRY_CONFIG=f"{self.centre.url}&shared=COMMON/{self.shared}"), limit=2)

    @only("files", *SERVERS)
    def test_the_gateway_follows_its_document_without_etcd(self) -> None:
        def publish(body: str, key: str = "routes") -> None:
            self.put(f"{self.name}.yaml", f"{key}: [{{path_prefix: /, respond: {{body: '{body}'}}}}]")

        def says(gateway: Program, body: bytes) -> None:
            gateway.wait_until(str(body), lambda: gateway.ready() and gateway.get("/").body == body)

        (self.folder / "skerry.yaml").write_text(json.dumps({"platform": {"config": self.centre.url}, "gateway": {
            "registry_config": {"group": "default", "data_id": f"{self.name}.yaml"}}}))
        command = ("gateway", "skerry.yaml", "--registry-cache", "cache")
        self.variables |= {"SKERRY_SECRET_KEYS": self.ctl("keygen"), "WORD": "hunter2"}
        variables = self.variables | {"SKERRY_CONFIG": ""}
        publish("one")
        gateway = self.server(*command, **variables)
        says(gateway, b"one")
        for body, key in (("${secret:WORD}", "routes"), ("${WORD}", "# skerry: spring\nroutes"), ("two", "rutes")):
            publish("one")
            self.wait_for_gauge(gateway, 'gateway_config_valid.*"registry"', 1)
            publish(body, key)
            self.wait_for_gauge(gateway, 'gateway_config_valid.*"registry"', 0)
            says(gateway, b"one")
        says(self.server(*command, **variables), b"one")
        publish("two")
        says(gateway, b"two")
        self.assertEqual(gateway.stop(), 0)

    @only("files")
    def test_the_gateway_reads_unquoted_values_as_they_are_written(self) -> None:
        self.put(f"skerry/{self.name}", "routes: [{path_prefix: /, respond: {status: 201, body: 007}}]")
        (self.folder / "skerry.yaml").write_text(json.dumps({"gateway": {"registry_config": {"data_id": self.name}}}))
        gateway = self.server("gateway", "skerry.yaml", **self.variables)
        gateway.wait_until("it is ready", gateway.ready)
        self.assertEqual((gateway.get("/").status, gateway.get("/").body), (201, b"007"))

    @only("consul", "rnacos")
    def test_a_system_runs_without_etcd_and_alerts_on_a_stale_configuration(self) -> None:
        self.variables["SKERRY_REGISTRY"] = self.centre.url.partition("?")[0]
        self.put(self.name, "limit: 2")
        self.put(f"skerry/{self.name}", f"routes: [{{path_prefix: /config, service: {self.name}}}]")
        (self.folder / "skerry.yaml").write_text(json.dumps({
            "gateway": {"registry_config": {"data_id": self.name}},
            "telemetry": {"metrics": {"scrape": {"interval": "1s"}},
                          "alerts": {"evaluation_interval": "1s", "generated_rules": {"platform": True}}}}))
        self.instance()
        gateway = self.server("gateway", "skerry.yaml", **self.variables)
        gateway.wait_until("the route works", lambda: b'"limit":2' in gateway.get("/config").body)
        query = running.free_address()
        collector = self.server("collector", "skerry.yaml", "--listen-http", "127.0.0.1:0", "--listen-query", query,
                                **self.variables)
        dashboard = self.server("dashboard", "--collector", f"http://{query}", **self.variables)
        dashboard.wait_until("it is listed", lambda: self.name in dashboard.get("/api/registry/services").body.decode())
        self.assertIn(b"not in etcd", dashboard.get("/api/config/documents").body)
        self.put(self.name, "limit: 0")
        summary = f"{self.name} keeps its last settings: public/default/{self.name} is rejected".encode()
        collector.wait_until("the alert", lambda: (
            summary in running.request(f"http://{query}", "GET", "/api/v1/alerts").body), interval=0.5)
        self.assertEqual(dashboard.stop(), 0)

    @only("consul")
    def test_a_document_that_the_token_may_not_read_is_not_taken_for_deleted(self) -> None:
        self.put(self.shared, "zip: a")
        self.put(self.name, "limit: 2")
        self.instance().stop()
        rules = f'key_prefix "config/" {{ policy = "read" }}\nkey "config/{self.name}.yaml" {{ policy = "deny" }}'
        self.centre.registry.put(0, "/v1/acl/policy", {"Name": self.name, "Rules": rules})
        token = self.centre.registry.put(0, "/v1/acl/token", {"Policies": [{"Name": self.name}]}).json["SecretID"]
        probe = self.instance(CONSUL_HTTP_TOKEN=token)
        self.has(probe, limit=2)
        self.reports(probe, "unreadable")

    @only("spring")
    def test_a_server_without_the_repository_is_passed_over(self) -> None:
        self.put(self.name, "limit: 2")
        (self.centre.files / self.name).write_text("hello")
        empty = self.instance(PROBE_WITHOUT_CONFIG="1").admin.removeprefix("http://")
        probe = self.instance(SKERRY_CONFIG=f"spring://{empty},127.0.0.1:{self.centre.port}")
        self.has(probe, limit=2)
        self.assertEqual(probe.get("/banner").body, b"hello")

    @only("spring")
    def test_runtime_settings_see_the_other_properties_of_a_large_answer(self) -> None:
        others = "".join(f"messages.checkout.error{n}={'x' * 60}\n" for n in range(5000))
        (self.centre.files / f"{self.name}.properties").write_text(
            others + "limit=2\nskerry.runtime.max-body-bytes=${limit:100}")
        probe = self.instance()
        self.has(probe, limit=2)
        probe.wait_until("the limit", lambda: running.request(probe.url, "POST", "/work", "123").status == 413)

    @only("spring")
    def test_a_service_config_keeps_its_entry_for_all_methods(self) -> None:
        self.put(self.shared, "skerry.grpc.user.methodConfig: [{name: [{}], timeout: 1s}, {name: [{service: a}]}]")
        section, = json.loads(self.ctl("get", "grpc/user"))["$spring"]
        self.assertEqual([section[f"skerry.grpc.user.methodConfig[{n}].name[0].service"] for n in (0, 1)], ["", "a"])

    def test_texts_and_the_runtime_document(self) -> None:
        probe = self.instance()
        if KIND == "spring":
            (self.centre.files / f"{self.name}.yml").write_text("skerry.runtime.max-body-bytes: 1")
            (self.centre.files / self.name).write_text("héllo ${name:x}\n", encoding="utf-8")
        else:
            self.put(f"runtime/{self.shared}", "max_body_bytes = 1", "toml")
            self.put(f"texts/{self.name}", "héllo ${name:x}\n", "text")
        probe.wait_until("the text", lambda: probe.get("/banner").body.decode() == "héllo ${name:x}\n")
        probe.wait_until("the limit", lambda: running.request(probe.url, "POST", "/work", "12").status == 413)

    def test_settings_outlast_a_centre_that_is_killed_and_comes_back_empty(self) -> None:
        self.put(self.shared, "zip: kept")
        self.put(self.name, "limit: 2")
        probes = [self.instance()]
        self.centre.kill()
        try:
            waiting = self.start(binary("config-probe"), **self.variables, SKERRY_DATA="other")
            probes.append(self.instance())
            waiting.wait_for("waiting for a usable configuration")
            if KIND != "etcd":
                self.reports(probes[0], "unreadable")
        finally:
            self.centre.start()
        self.serving(waiting)
        probes.append(self.instance())
        for probe in probes:
            if KIND != "etcd":
                self.reports(probe, "lost")
            self.has(probe, limit=2, zip="kept")
        self.put(self.name, "limit: 3")
        for probe in probes:
            # The config server's answer is one document.
            self.gets(probe, limit=3, zip="" if KIND == "spring" else "kept")
        self.put(self.shared, "zip: back")
        self.gets(probes[0], zip="back")
        if KIND != "etcd":
            self.reports(probes[0], "lost", 0)

    @only(*SERVERS)
    def test_a_frozen_centre_is_reported(self) -> None:
        self.put(self.name, "limit: 2")
        probe = self.instance()
        self.centre.process.send_signal(signal.SIGSTOP)
        try:
            self.has(self.instance(), limit=2)
            self.reports(probe, "unreadable")
        finally:
            self.centre.process.send_signal(signal.SIGCONT)
        self.reports(probe, "unreadable", 0)
        self.put(self.name, "limit: 3")
        self.gets(probe, limit=3)

    @only(*SERVERS)
    def test_a_refused_login_is_reported_until_the_file_is_right(self) -> None:
        self.put(self.name, "limit: 2")
        self.instance().stop()
        self.put(self.name, "limit: 3")
        # Without a token, Consul lists nothing rather than refusing.
        (self.folder / "secret").write_text("" if KIND == "consul" else "wrong")
        parameter = "token_file" if KIND == "consul" else "password_file"
        probe = self.instance(SKERRY_CONFIG=f"{self.variables['SKERRY_CONFIG']}&{parameter}=secret")
        probe.wait_for("cannot read the configuration centre.*(TOKEN|PASSWORD)")
        self.reports(probe, "unreadable")
        self.has(probe, limit=2)
        (self.folder / "secret").write_text(self.variables.get("CONSUL_HTTP_TOKEN", "s3cret") + "\r\n")
        self.gets(probe, limit=3)

    @only("consul", *NACOS)
    def test_each_change_is_pushed(self) -> None:
        probe = self.instance()
        delays = []
        for limit in range(2, 22):
            start = time.monotonic()
            if KIND == "rnacos":
                self.centre.registry.send("POST", "cs/configs", dataId=self.name, group="DEFAULT_GROUP", type="yaml",
                                          content=f"limit: {limit}")
            else:
                self.put(self.name, f"limit: {limit}")
            self.gets(probe, limit=limit)
            delays.append(1000 * (time.monotonic() - start))
        print(f"a change takes {statistics.median(delays):.0f} ms, and at most {max(delays):.0f} ms")
        self.change("delete", self.name)
        self.gets(probe, limit=1)

    @only("files", "consul", *NACOS)
    def test_the_command_does_what_the_centre_allows(self) -> None:
        name = f"{self.shared}/shop/order"
        self.assertIn("order.yaml: published", self.put(name, "a: 1\n"))
        self.assertIn("unchanged", self.put(name, "a: 1\n"))
        self.assertIn("line 2", self.ctl("put", name, "-", stdin="a: 1\na: 2", fails=True))
        self.assertIn("has the format", self.ctl("put", name, "-", "--format", "toml", stdin="a = 2", fails=True))
        self.assertIn("-a: 1\n+a: 2", self.ctl("diff", name, "--file", "-", stdin="a: 2\n"))
        self.ctl("put", name, "-", "--dry-run", stdin="a: 2")
        for words in (["history"], ["status"], ["gray", "abort"], ["delete", "--if-version", "1"]):
            self.assertIn("this command has no", self.ctl(*words, name, fails=True))
        self.assertEqual(self.ctl("get", name, "--served"), '{"a":1}')
        self.assertIn("does not exist", self.ctl("get", "shop/order", fails=True))
        archive = {"documents": [{"namespace": self.shared, "group": "shop", "data_id": "order", "format": "yaml",
                                  "text": "a: 3", "schemas": {}}]}
        self.assertIn("other content", self.ctl("import", "-", stdin=json.dumps(archive), fails=True))
        self.ctl("import", "-", "--on-conflict", "overwrite", stdin=json.dumps(archive))
        self.assertEqual(self.ctl("get", name), "a: 3")
        if KIND in NACOS:
            self.assertIn("does not let clients list", self.ctl("list", fails=True))
            return
        self.assertEqual(self.ctl("list", self.shared), f"{name}\n")
        self.assertEqual(json.loads(self.ctl("export", self.shared)), archive)
        old, new = self.ctl("keygen"), self.ctl("keygen")
        self.ctl("put", name, "-", stdin="a: ${secret:WORD}", WORD="open", SKERRY_SECRET_KEYS=old)
        self.ctl("reencrypt", self.shared, SKERRY_SECRET_KEYS=new + old)
        self.assertEqual(self.ctl("get", name, "--decrypt", SKERRY_SECRET_KEYS=new), "a: open")

    @only("etcd")
    def test_a_shared_document_has_a_schema_a_status_and_gray_releases(self) -> None:
        self.assertIn("zip is read as a number", self.put(f"unread/{self.name}", "zip: 01234"))
        chosen, other = self.instance(SKERRY_INSTANCE="a"), self.instance()
        chosen.wait_until("both report", lambda: self.ctl("status", self.shared).count(self.name + " ") == 2)
        words = (self.shared, "-", "--format", "yaml", "--wait")
        self.assertIn("is a secret", self.ctl("put", *words, stdin="# skerry: spring\nPASSWORD: a", fails=True))
        self.assertIn("rejected", self.ctl("put", *words, stdin="limit: 0", fails=True))
        self.assertNotIn("warning", self.ctl("put", *words, stdin="zip: 01234"))
        self.ctl("gray", "start", *words, "--instance", "a", stdin="limit: 2")
        self.has(chosen, limit=2)
        self.has(other, limit=1, zip="01234")

    @only("files")
    def test_a_config_map_is_followed_across_its_symbolic_links(self) -> None:
        mount = self.folder / "mount"

        def update(limit: int) -> None:
            (mount / f"..{limit}").mkdir(parents=True)
            (mount / f"..{limit}" / "document").write_text(f"limit: {limit}\r\nzip: 01234\r\n", encoding="utf-16")
            (mount / "..next").symlink_to(f"..{limit}")
            (mount / "..next").replace(mount / "..data")

        update(2)
        (mount / f"{self.name}.yaml").symlink_to("..data/document")
        probe = self.instance(SKERRY_CONFIG="file:mount?poll_interval=50ms")
        for limit in (3, 4):
            update(limit)
            self.gets(probe, limit=limit, zip="01234")
        self.assertEqual(self.ctl("list", "--centre", f"file:{mount}"), f"public/default/{self.name}\n")

    @only("consul")
    def test_the_layouts_of_spring_cloud_consul(self) -> None:
        for layout, key, value in (("yaml", "data", "ports: [1, 2]"), ("keys", "ports", "1, 2")):
            probe = self.instance(SKERRY_CONFIG=f"{self.centre.url}&layout={layout}&profiles=prod")
            self.has(probe, ports=[])
            self.centre.registry.put(0, f"/v1/kv/config/{self.name},prod/{key}", value)
            self.gets(probe, ports=[1, 2])

    @only("consul")
    def test_a_name_with_an_extension_has_profiles_in_every_layout(self) -> None:
        self.put(f"{self.shared}-prod.yaml", "limit: 2")
        url = f"{self.centre.url}&layout=yaml&profiles=prod&shared={self.shared}.yaml"
        self.has(self.instance(SKERRY_CONFIG=url), limit=2)

    @only("files")
    def test_a_placeholder_that_activates_no_further_profile_is_accepted(self) -> None:
        self.put(self.name, "# skerry: spring\nlimit: 2\nspring.profiles.include: ${EXTRA:}")
        self.has(self.instance(SKERRY_REQUIRE_CONFIG="false"), limit=2)
        self.has(self.instance(EXTRA="a,b", SKERRY_PROFILES="a,b"), limit=2)
        self.instance(EXTRA="a", SKERRY_DATA="other", SKERRY_REQUIRE_CONFIG="false").wait_for("the profile a;")

    @only("fake_nacos")
    def test_a_gray_release_reaches_its_instances_and_no_copy(self) -> None:
        self.put(self.name, "limit: 2")
        chosen = self.instance(SKERRY_CONFIG=self.variables["SKERRY_CONFIG"] + "&gray_tag=canary")
        document = {"dataId": f"{self.name}.yaml", "group": "DEFAULT_GROUP"}
        self.centre.registry.administer("ConfigPublishRequest", **document, content="limit: 3",
                                        additionMap={"tag": "canary"})
        self.gets(chosen, limit=3)
        self.has(self.instance(NACOS_PASSWORD="wrong"), limit=2)
        self.has(self.instance(), limit=2)
        self.centre.registry.administer("ConfigRemoveRequest", **document, tag="canary")
        self.gets(chosen, limit=2)

    @only("spring")
    def test_tls_and_a_context_path(self) -> None:
        self.put(self.name, "limit: 2")
        cert, key = self.certificate("server")
        server = self.enterContext(centres.spring_peers.config_server(self.centre.files, settings={
            "server.ssl.certificate": cert, "server.ssl.certificate-private-key": key,
            "server.servlet.context-path": "/settings"}))
        url = f"spring+https://{server.address}/settings"
        self.has(self.instance(SKERRY_CONFIG=f"{url}?ca_file={cert}"), limit=2)
        self.assertIn("certificate", self.ctl("get", self.name, "--centre", url, fails=True))

    @only("spring")
    def test_labels_and_the_secrets_of_the_config_server(self) -> None:
        secret = running.request(self.centre.process.url, "POST", "/encrypt", "opened", {"content-type": "text/plain"})
        self.put(f"release/next/{self.name}", f"password: '{{cipher}}{secret.body.decode()}'\nother: '{{cipher}}00'")
        self.variables["SKERRY_CONFIG"] += "&label=release/next"
        probe = self.instance()
        self.has(probe, password="opened")
        probe.wait_for("in plain text in the copy; set SKERRY_SECRET_KEY_FILE")
        self.assertIn("opened", self.ctl("get", self.name))
        self.assertIn("read-only", self.ctl("put", self.name, "-", "--format", "yaml", stdin="a: 1", fails=True))
        self.put(f"release/next/{self.name}", "password: '{cipher}00'")
        probe.wait_for("encrypt.key")
        self.has(probe, password="opened")


if __name__ == "__main__":
    running.main()
