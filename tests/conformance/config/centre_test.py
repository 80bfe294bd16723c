# SPDX-License-Identifier: Apache-2.0
"""The configuration centre from the outside. The same tests run on every kind of registry."""

import concurrent.futures
import difflib
import hashlib
import json
import typing

import fixture
import running
from fixture import ConfigTest, limits
from running import wait_until
from standalone import Program


class Documents(ConfigTest):
    def test_every_format_reaches_the_service_and_is_stored_as_json(self) -> None:
        (probe,) = self.probes("a")
        files = {"a.json": '{"limit": 2,\n"zip": "01234", "ports": [80, 443]}',
                 "a.YML": "# comment\nlimit: 3\nzip: 01234\nports: [80, 443]",
                 "a.toml": 'limit = 4\nzip = "01234"\nports = [80, 443]',
                 "a.properties": "limit=5\nzip=01234\nports=80, 443"}
        for limit, (file, text) in enumerate(files.items(), 2):
            (self.folder / file).write_text(text, encoding="utf-16" if limit % 2 else "utf-8-sig", newline="\r\n")
            self.ctl("put", self.name, file, "--wait")
            expected = {"limit": limit, "zip": "01234", "ports": [80, 443]}
            self.assertEqual(probe.get("/config").json, expected | {"broken": False, "password": ""})
            stored = self.registry.etcdctl("get", f"/skerry/config/public/default/{self.name}", "--print-value-only")
            self.assertEqual(json.loads(stored), expected)
            self.assertEqual(self.ctl("get", self.name), text)
            self.assertEqual(self.ctl("diff", self.name, "--file", file), "")
        self.assertIn("unchanged", self.ctl("put", self.name, "a.properties"))
        (self.folder / "banner.html").write_bytes(b"<p>Sale!\r\n")
        self.ctl("put", f"texts/{self.name}", "banner.html", "--wait", "--timeout", "1m")
        self.assertEqual(probe.get("/banner").body, b"<p>Sale!\r\n")
        self.ctl("delete", f"texts/{self.name}", "--wait")
        self.assertEqual(probe.get("/banner").body, b"no banner")

    def test_the_schema_is_enforced_and_a_rejection_names_the_instance(self) -> None:
        (probe,) = self.probes("a")
        self.put({"limit": 2})
        for document, reason in (('{"limt": 3}', "limt: unknown field"), ('{"limit": "3"}', "limit: expected integer"),
                                 ('{"ports": [70000]}', "ports[0]: expected at most 65535"), ("{", "line 1"),
                                 ("", "empty")):
            self.refused(reason, "put", self.name, "-", stdin=document)
        self.ctl("put", self.name, "-", "--dry-run", stdin='{"limit": 9}')
        self.assertEqual(len(self.history()), 1)
        self.refused("a rejected version 2: registry: limit: expected at least 1", "put", self.name, "-", "--wait",
                     stdin='{"limit": 0}')
        self.assertEqual((limits([probe]), self.reports()["a"]["version"]), ([2], 1))
        self.put({"limit": 3, "future": 1}, "--force")
        self.assertEqual((limits([probe]), self.reports()["a"].get("rejected")), ([3], None))

        self.assertEqual(probe.stop(), 0)
        self.assertEqual(self.reports(), {})
        self.refused("unknown field", "put", self.name, "-", stdin='{"limt": 3}')
        self.ctl("schema", self.name, "--set", "-", stdin='{"properties": {"limit": {"maximum": 10}}}')
        self.refused("limit: expected at most 10", "put", self.name, "-", stdin='{"limit": 11}')
        self.assertEqual(self.ctl_json("schema", self.name, "--clear"), {"schemas": {}})

    def test_history_diff_and_rollback_include_a_value_from_etcdctl(self) -> None:
        key = f"/skerry/config/public/default/{self.name}"
        self.registry.etcdctl("put", key, '{"limit": 7}')
        probes = self.probes("a")
        direct = self.ctl_json("get", self.name)
        self.assertEqual((limits(probes), direct["version"], direct["format"]), ([7], 0, "json"))
        self.refused("written directly", "put", self.name, "-", "--if-version", "0", stdin="{}")
        self.refused("is at revision", "put", self.name, "-", "--if-revision", "1", stdin="{}")
        self.ctl("put", self.name, "-", "--format", "yaml", "--if-revision", str(direct["revision"]), "-m", "first",
                 stdin="zip: a\nlimit: 2\n")
        self.ctl("put", self.name, "-", "--if-version", "2", "--author", "bob", stdin="zip: a\nlimit: 3\n")
        self.refused("is at version 3, not 2", "put", self.name, "-", "--if-version", "2", stdin="limit: 4")
        self.assertEqual(self.ctl("diff", self.name),
                         "--- version 2\n+++ current\n@@ -1,2 +1,2 @@\n zip: a\n-limit: 2\n+limit: 3\n")
        for words, limit in ((["rollback", self.name], 2), (["delete", self.name], 1),
                             (["rollback", self.name, "1"], 7)):
            self.ctl(*words, "--wait")
            self.assertEqual(limits(probes), [limit])
        self.assertEqual([(change["action"], change["author"], change["comment"]) for change in self.history()[::-1]],
                         [("adopt", "", "written directly to the key"), ("publish", "ada", "first"),
                          ("publish", "bob", ""), ("rollback", "ada", ""), ("delete", "ada", ""),
                          ("rollback", "ada", "")])
        self.assertRegex(self.ctl("history", self.name), r"6 .* rollback \(1\) +ada")
        self.assertRegex(self.ctl("list", "public/default"), rf"{self.name} +6 +json")
        self.registry.etcdctl("put", key, '{"limit": 8}')
        self.ctl("status", self.name, "--wait")
        self.assertEqual((limits(probes), self.reports()["a"]["version"]), ([8], 0))

    def test_diff_has_a_hunk_for_each_distant_change(self) -> None:
        before = [f"line {number}\n" for number in range(40)]
        after = ["new\n", *before[:10], *before[12:17], "changed\n", *before[18:39]]
        for lines in (before, after):
            self.ctl("put", self.name, "-", "--format", "text", stdin="".join(lines))
        self.assertEqual(self.ctl("diff", self.name, "1", "2"),
                         "".join(difflib.unified_diff(before, after, "version 1", "version 2")))

    def test_the_gateway_reads_published_yaml_and_rejects_secrets(self) -> None:
        (probe,) = self.probes("a")
        (self.folder / "skerry.yaml").write_text(f"gateway: {{registry_config: {{data_id: {self.name}}}}}")
        gateway = self.server("gateway", "skerry.yaml", "--etcd", self.registry.url)
        name, routes = f"skerry/{self.name}", f"routes:\n  - {{path_prefix: /banner, url: '{probe.url}'}}\n"
        self.ctl("put", name, "-", "--format", "yaml", stdin=routes)
        wait_until("the route works", lambda: gateway.get("/banner").body == b"no banner")
        self.ctl("put", name, "-", stdin=routes.replace("/banner", "'/${secret:P}'"), P="x",
                 SKERRY_SECRET_KEYS=self.ctl("keygen"))
        gateway.wait_for("does not decrypt secrets")
        self.ctl("delete", name)

    def test_export_and_import_copy_a_namespace(self) -> None:
        source, target = self.name, self.name + "-copy"
        self.ctl("schema", f"{source}/g/a", "--set", "-", stdin='{"properties": {"zip": {"type": "string"}}}')
        self.ctl("put", f"{source}/g/a", "-", "--format", "properties", stdin="zip=12345")
        self.ctl("put", f"{source}/h/b", "-", "--format", "text", stdin="hello")
        self.put({"other": True}, name=f"{target}/h/b")
        archive = self.ctl("export", source)
        words = ("import", "-", "--namespace", target)
        self.refused("nothing was imported", *words, stdin=archive)
        self.assertEqual(len(self.ctl_json("list", target)["documents"]), 1)
        self.assertEqual(self.ctl(*words, "--on-conflict", "skip", stdin=archive),
                         "1 published, 0 unchanged, 1 skipped\n")
        self.assertEqual(self.ctl_json(*words, "--on-conflict", "overwrite", stdin="\ufeff" + archive)["published"],
                         [f"{target}/h/b"])
        self.assertEqual(self.ctl("export", target), archive.replace(source, target))
        self.assertEqual(self.ctl("get", f"{target}/g/a", "--served"), '{"zip":"12345"}\n')


class GrayReleases(ConfigTest):
    def gray(self, document: dict[str, typing.Any], *options: str) -> str:
        return self.ctl("gray", "start", self.name, "-", "--wait", *options, stdin=json.dumps(document))

    def test_selection_promotion_and_abort(self) -> None:
        probes = self.probes("a", "b", "c") + self.probes("d", SKERRY_TAGS="canary", SKERRY_ZONE="north")
        self.put({"limit": 2})
        self.assertRegex(self.gray({"limit": 3}, "--instance", "b"), r"\nb +\S+ +2 +gray")
        self.assertEqual(limits(probes), [2, 3, 2, 2])
        self.assertIn('+{"limit": 3}', self.ctl("diff", self.name))
        self.refused("promote or abort it first", "put", self.name, "-", stdin="{}")
        for tag in ("canary", "zone=north"):
            self.ctl("gray", "set", self.name, "--tag", tag, "--wait")
            self.assertEqual(limits(probes), [2, 2, 2, 3])
        self.ctl("gray", "abort", self.name, "--wait")
        self.assertEqual(limits(probes), [2, 2, 2, 2])

        self.gray({"limit": 4}, "--percent", "25")
        first = limits(probes).index(4)
        self.assertEqual(limits(probes).count(4), 1)
        salt = self.ctl_json("gray", "set", self.name, "--percent", "75", "--wait")["status"]["gray"]["salt"]
        buckets = [int(hashlib.sha256(f"{salt}:{instance}".encode()).hexdigest()[:8], 16) % 100 for instance in "abcd"]
        self.assertEqual(limits(probes), [4 if bucket < 75 else 2 for bucket in buckets])
        self.assertEqual((limits(probes).count(4), limits(probes)[first]), (3, 4))
        changes = probes[first].output().count("changed the configuration")
        self.ctl("gray", "promote", self.name, "--wait")
        self.assertEqual(limits(probes), [4, 4, 4, 4])
        self.assertEqual(probes[first].output().count("changed the configuration"), changes, "it saw the old version")

    def test_an_instance_that_rejects_the_release_runs_the_current_version(self) -> None:
        self.put({"limit": 2})
        self.gray({"limit": 0}, "--instance", "a")
        self.assertEqual(limits(self.probes("a")), [2])
        self.refused("a rejected version 2", "gray", "promote", self.name)

    def test_instances_abort_a_release_that_raises_errors(self) -> None:
        probes = self.probes("a", "b")

        def by_http(probe: Program) -> None:
            for _ in range(10):
                running.request(probe.url, "POST", "/work")

        for call in (by_http, self.call_grpc):
            def is_aborted(call: typing.Callable[[Program], object] = call) -> bool:
                for probe in probes * 3:
                    call(probe)
                return bool(self.history()[0]["action"] == "gray_abort")

            self.ctl("gray", "start", self.name, "-", "--instance", "a", "--min-requests", "10",
                     stdin='{"broken": true}')
            wait_until("the release is aborted", is_aborted)
            self.assertEqual(self.history()[0]["author"], "a")
            self.assertRegex(self.history()[0]["comment"], r"automatic rollback: .* against 0\.0%")
            self.ctl("status", self.name, "--wait")
            self.assertFalse(probes[0].get("/config").json["broken"])

    def test_errors_that_all_instances_have_do_not_abort_a_release(self) -> None:
        probes = self.probes("a", "b")
        self.put({"broken": True})
        self.gray({"broken": True, "limit": 2}, "--instance", "a")
        for _ in range(2):
            enough = max(report["errors"] for report in self.reports().values()) + 30

            def has_counted(enough: int = enough) -> bool:
                for probe in probes * 10:
                    running.request(probe.url, "POST", "/work")
                return all(report["errors"] >= enough for report in self.reports().values())

            wait_until("both instances report their errors", has_counted)
        self.assertEqual(limits(probes), [2, 1])


class Secrets(ConfigTest):
    def test_put_and_import_can_be_repeated_while_keys_rotate(self) -> None:
        old, new = self.ctl("keygen"), self.ctl("keygen")
        text = json.dumps({"password": self.ctl("encrypt", stdin="hunter2", SKERRY_SECRET_KEYS=old).strip()})
        self.ctl("put", f"{self.name}/g/a", "-", stdin=text)
        archive, both = self.ctl("export", self.name), f"{new},{old}"
        for _ in range(2):
            self.ctl("put", self.name, "-", stdin=text, SKERRY_SECRET_KEYS=both)
        self.assertEqual(len(self.history()), 1)
        for outcome in ("1 published, 0 unchanged", "0 published, 1 unchanged"):
            self.assertIn(outcome, self.ctl("import", "-", "--namespace", self.name + "-copy", stdin=archive,
                                            SKERRY_SECRET_KEYS=both))
        self.assertIn("hunter2", self.ctl("get", f"{self.name}-copy/g/a", "--decrypt", SKERRY_SECRET_KEYS=new))

    def test_plain_text_never_reaches_the_registry_and_keys_rotate(self) -> None:
        plain = 'hunter2 "\\é$'
        old, new = self.ctl("keygen"), self.ctl("keygen")
        file = self.folder / "keys"
        file.write_text(old)
        keys = {"SKERRY_SECRET_KEY_FILE": str(file)}
        (probe,) = self.probes("a", **keys)
        self.refused("password is a secret", "put", self.name, "-", "--force", stdin='{"password": "hunter2"}')
        self.refused("keygen", "put", self.name, "-", stdin='{"password": "${secret:P}"}', P=plain)
        for _ in range(2):
            self.put({"password": "${secret:P}"}, P=plain, **keys)
        self.assertEqual((probe.get("/config").json["password"], len(self.history())), (plain, 1))
        self.assertEqual(json.loads(self.ctl("get", self.name, "--decrypt", **keys)), {"password": plain})

        weak = self.ctl("encrypt", stdin="weak hunter2\r\n", **keys).strip()
        self.refused("*** is too weak", "gray", "start", self.name, "-", "--instance", "a", "--wait",
                     stdin=json.dumps({"password": weak}))
        self.ctl("gray", "abort", self.name)

        # The instance lacks the new key at first, and recovers when the key arrives.
        self.refused("keep the old keys: no documents in typo", "reencrypt", "typo", SKERRY_SECRET_KEYS=f"{new},{old}")
        self.ctl("reencrypt", "public/default", SKERRY_SECRET_KEYS=f"{new},{old}")
        self.refused("a secret needs the key", "status", self.name, "--wait")
        file.write_text(new)
        wait_until("the instance accepts the document", lambda: "rejected" not in self.reports()["a"])
        self.assertEqual(probe.get("/config").json["password"], plain)
        self.assertIn("deleted 3 versions", self.ctl("purge", self.name))

        snapshot = self.registry.snapshot()
        self.assertIn(weak.encode(), snapshot)
        self.assertNotIn(b"hunter2", snapshot)
        self.assertNotIn("hunter2", self.ctl("export") + probe.output())


class Faults(ConfigTest):
    def increment(self, times: int) -> None:
        while times > 0:
            read = self.run_ctl("get", self.name, "--json")
            if read.returncode != 0:
                self.assertRegex(read.stderr, "(?i)unavailable|deadline|timed out|connect|leader")
                continue
            current = json.loads(read.stdout)
            done = self.run_ctl("put", self.name, "-", "--if-version", str(current["version"]),
                                stdin=json.dumps({"limit": json.loads(current["value"])["limit"] + 1}))
            self.assertNotIn("did not confirm", done.stderr)
            times -= done.returncode == 0

    def test_concurrent_publishers_lose_nothing_when_the_leader_is_killed(self) -> None:
        self.put({"limit": 1})
        probes = self.probes("a")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            publishers = [pool.submit(self.increment, 6) for _ in range(3)]
            wait_until("the publishers are at work", lambda: limits(probes)[0] > 3)
            self.registry.kill_leader()
            if not self.registry.members:
                self.registry.start()
            for publisher in publishers:
                publisher.result()
        self.assertEqual([change["version"] for change in self.history()], list(range(19, 0, -1)))
        wait_until("the instance has the last version", lambda: limits(probes) == [19])

    def test_instances_keep_their_versions_during_an_outage(self) -> None:
        probes = self.probes("a", "b")
        self.put({"limit": 2})
        self.ctl("gray", "start", self.name, "-", "--instance", "a", "--wait", stdin='{"limit": 3}')
        self.registry.kill()
        self.assertEqual(limits(probes), [3, 2])
        self.registry.start()
        self.assertEqual(limits(probes), [3, 2])
        self.ctl("gray", "promote", self.name)
        wait_until("both report the promoted version",
                   lambda: [report["version"] for report in self.reports().values()] == [3, 3])
        self.assertEqual(limits(probes), [3, 3])

    def test_instances_keep_the_document_when_the_registry_loses_its_data(self) -> None:
        probes = self.probes("a")
        self.put({"limit": 2})
        archive = self.ctl("export", "public/default")
        self.registry.wipe()
        self.registry.start()
        wait_until("the instance reports again", self.reports)
        self.assertEqual(limits(probes), [2])
        self.ctl("import", "-", stdin=archive)
        self.ctl("put", self.name, "-", stdin='{"limit": 3}')
        wait_until("the instance follows the new registry", lambda: limits(probes) == [3])


if __name__ == "__main__":
    fixture.main()
