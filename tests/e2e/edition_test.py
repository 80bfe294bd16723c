# SPDX-License-Identifier: Apache-2.0
"""How the edition gets from the project file or the environment to the programs."""

import subprocess
import tempfile
from pathlib import Path

from memory import is_sanitized
from projects import Project, script
from running import LIMIT_SECONDS, ROOT, EndToEnd, clean_environment, main, wait_until
from supervision import app


class Editions(Project):
    def command(self, program, *words, **variables):
        return subprocess.run([EndToEnd.binaries.resolve() / program, *words], cwd=self.folder, text=True, check=False,
                              env=clean_environment() | variables, capture_output=True, timeout=LIMIT_SECONDS)

    def assert_no_advice(self, done):
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotIn("edition", done.stderr)

    def test_check_lists_the_changes_until_the_edition_is_chosen(self):
        self.save(app("web"))
        self.assertIn("(service_defaults.unresponsive_timeout: 2m)", self.command("skerry", "check").stderr)
        self.assert_no_advice(self.command("skerry", "check", SKERRY_EDITION="2027"))
        self.write("skerry.new.yaml", "edition: 2027")
        self.assert_no_advice(self.command("skerry", "check", "--overlay", "new"))

    def test_an_unknown_edition_stops_every_program(self):
        self.save(app("web"))
        for words in (("skerry", "check"), ("hello", "--etcd", "none", "--otlp", "none")):
            done = self.command(*words, SKERRY_EDITION="2072")
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertIn('SKERRY_EDITION: unknown edition "2072"', done.stderr)

    def test_a_service_of_the_edition_refuses_a_route_that_cannot_work(self):
        done = self.command("e2e-patterns", "--etcd", "none", "--otlp", "none", SKERRY_EDITION="2027")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("/odd/:id", done.stdout + done.stderr)

    def test_pods_get_the_edition_and_the_settings_for_production(self):
        for keys, expected in (("edition: 2027", (True, True)), ("edition: 2027\nkubernetes: false", (True, False)),
                               ("", (False, False))):
            self.write("skerry.yaml", keys + "\nservices: [{name: hello, program: hello}]")
            done = self.command("skerry", "deploy", "skerry.yaml", "--image", "example/{name}:1")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual(("SKERRY_EDITION" in done.stdout, "NetworkPolicy" in done.stdout), expected, keys)
            self.assertEqual("SKERRY_REGISTRY_CACHE" in done.stdout, expected[0], keys)

    def test_a_flag_cannot_give_the_pods_another_edition(self):
        self.write("skerry.yaml", "edition: 2027")
        done = self.command("skerry", "deploy", "skerry.yaml", "--image", "a/{name}:1", "--env", "SKERRY_EDITION=none")
        self.assertIn("differs from the project's edition", done.stderr)

    def save_version(self, text, *services, keys=None, **sections):
        gateway = {"routes": [{"path": "/", "respond": {"body": text}}]} | (keys or {})
        self.save(*services, edition=2027, gateway=gateway, **sections)

    def test_in_development_routes_apply_at_once_unless_a_service_changes_too(self):
        idle = script("idle", "sleep 600")
        self.save_version("one", idle)
        self.start("dev")
        self.save_version("two", idle)
        wait_until("the route", lambda: self.dev.request("GET", "/").body == b"two")
        self.save_version("three", idle, script("extra", "sleep 600"))
        self.wait_for_cause("project/pending", "reload the gateway")
        self.assertEqual(self.dev.request("GET", "/").body, b"two")

    def test_a_save_applies_whole_or_not_at_all(self):
        idle, extra = script("idle", "sleep 600"), script("extra", "sleep 600")
        policies = [{"from": "gateway", "to": "idle", "methods": ["GET"]}]
        whole = {"platform": {"mtls": True}, "policies": policies}
        self.save_version("one", idle, **whole)
        self.start("run", "--apply", "manual")
        for added, sections, cause in (
                (extra | {"instanses": 2}, whole, "instanses"),
                (extra, whole | {"keys": {"max_body_bytes": 5}}, "max_body_bytes changed; restart"),
                (extra, {"platform": {"mtls": True}}, "the policies are missing"),
                (extra, whole | {"policies": [{"from": "gateway", "to": "extra"}]}, "idle has lost its last policy"),
                (extra, whole | {"policies": [{"from": "gateway", "to": "idle"}]}, "has lost a condition")):
            self.save_version("two", idle, added, **sections)
            self.assertIn(cause, self.ctl("apply", code=1))
            self.assertEqual(self.dev.request("GET", "/").body, b"one")
        self.save_version("two", idle, extra, **whole)
        self.wait_for_cause("project/pending", "reload the gateway")
        self.assertEqual(self.dev.request("GET", "/").body, b"one")
        self.assertNotIn("extra", self.ctl("ps"))
        self.ctl("apply")
        self.assertEqual(self.dev.request("GET", "/").body, b"two")
        self.assertIn("extra", self.ctl("ps"))

    def test_a_saved_route_waits_until_the_services_can_follow(self):
        self.save_version("one")
        self.start("run")
        self.save_version("two", script("late", "sleep 600", working_directory="late"))
        self.wait_for_cause("project/refused", "not a directory")
        self.assertEqual(self.dev.request("GET", "/").body, b"one")
        self.save_version("two")
        wait_until("the route has changed", lambda: self.dev.request("GET", "/").body == b"two")

    def test_a_running_system_refuses_a_file_with_another_edition(self):
        self.save(app("web"), edition=2027)
        self.start("run")
        self.assertEqual(self.variables()["SKERRY_EDITION"], "2027")
        self.save(app("web"), app("extra"))
        self.wait_for_cause("project/refused", "from 2027 to none; restart skerry")
        self.assertNotIn("extra", self.ctl("ps"))
        self.save(app("web"), app("extra"), edition=2027)
        wait_until("the added service answers", lambda: self.dev.request("GET", "/extra").status == 200)
        self.assertEqual(self.variables("extra")["SKERRY_EDITION"], "2027")


class Shop(EndToEnd):
    @classmethod
    def setUpClass(cls):
        if is_sanitized(EndToEnd.binaries / "shop-inventory"):
            # Storing all products can take over five seconds here, and the instance that waits then rightly warns.
            seeds = cls.enterClassContext(tempfile.TemporaryDirectory())
            for file in (ROOT / "examples/shop/data").glob("*.jsonl"):
                Path(seeds, file.name).write_bytes(b"".join(file.read_bytes().splitlines(keepends=True)[:10]))
            cls.ENVIRONMENT = {"SHOP_DATA": seeds}
        super().setUpClass()

    def test_starts_without_a_warning_and_takes_an_order(self):
        self.assertEqual(self.order().status, 201)
        # The watchdog reports a worker that a busy machine keeps waiting.
        self.assertEqual([line for line in self.shop.lines if "warn" in line.lower() and "worker" not in line], [])


if __name__ == "__main__":
    main()
