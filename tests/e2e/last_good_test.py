# SPDX-License-Identifier: Apache-2.0
"""`skerry run` keeps what works: the old instance until the new one is healthy, and the last good project."""

import json
import stat
import subprocess

from projects import Project, script
from running import LIMIT_SECONDS, EndToEnd, clean_environment, main, wait_until
from supervision import app

FALLEN_BACK = "The last good version of the project serves, because the current one fails"


class LastGood(Project):
    def setUp(self):
        super().setUp()
        self.data = self.folder / "data"
        self.kept = self.data / "last-good.json"
        self.write("web.env", "MODE=old\nPRICE='${5} $${x}'\n")

    def save_web(self, *others, **entry):
        self.save(app("web", env_file="web.env", **entry), *others)

    def run_again(self):
        self.assertEqual(self.dev.stop(), 0)
        self.start("run", data=self.data)

    def project_problems(self):
        return [one for one in self.api("/api/overview")["problems"] if one["id"].startswith("project/")]

    def wait_for_mode(self, mode):
        wait_until(f"web runs with {mode}", lambda: self.service("web")["state"] == "ready" and (
            answer := self.dev.request("GET", "/web/env")).status == 200 and answer.json["MODE"] == mode)

    def assert_fallen_back(self, cause):
        self.wait_for_cause("project/refused", cause)
        self.assertEqual([(one["title"], one["severity"]) for one in self.project_problems()], [(FALLEN_BACK, "error")])
        self.wait_for_mode("old")
        self.assertEqual(self.variables()["PRICE"], "${5} $${x}")

    def test_an_instance_that_listens_and_then_exits_replaces_nothing(self):
        self.save_web(restart_order="start_first")
        self.start("run", "--apply", "manual", data=self.data)
        [old] = self.pids("web")
        self.assertTrue((self.data / "services/web").is_dir())
        with self.no_request_fails("/web"):
            self.write("web.env", "MODE=typo\n")
            self.assertIn("the application fails to load", self.ctl("apply", code=1))
            self.assertEqual(self.dev.request("GET", "/web").json["pid"], old)
            self.write("web.env", "MODE=new\n")
            self.ctl("apply")
        self.assertEqual(self.variables()["MODE"], "new")

    def test_one_save_renames_a_service_and_its_route(self):
        def save(name):
            routes = [{"path_prefix": "/web", "service": name}]
            self.save(app(name), gateway={"routes": routes})

        save("web")
        self.start("run", data=self.data, SKERRY_ZONE="north")
        with self.no_request_fails("/web"):
            save("site")
            wait_until("the new one serves", lambda: self.variables()["OTEL_SERVICE_NAME"] == "site")
        self.assertEqual(self.service("gateway")["instances"][0]["registration"]["zone"], "north")

    def test_an_edit_that_takes_the_only_instance_down_is_undone_until_it_is_corrected(self):
        bystander = script("bystander", "exec sleep 600", env_file="web2.env", env=["A=1"])
        self.write("web2.env", "A=0\nB=2\n")
        self.save_web(bystander)
        self.start("run", data=self.data)
        pid = self.pids("bystander")
        self.assertEqual(stat.S_IMODE(self.kept.stat().st_mode), 0o600)
        self.write("web.env", "MODE=typo\n")
        self.assert_fallen_back("web has failed with it")
        self.assertEqual(self.pids("bystander"), pid)
        self.assertIn("run skerry ctl apply to try it again", self.ctl("apply", "--dry-run", code=1))
        # The same holds after a reboot.
        self.run_again()
        self.assert_fallen_back("the application fails to load")
        self.write("web.env", "MODE=new\n")
        self.wait_for_mode("new")
        wait_until("the problem ends", lambda: self.project_problems() == [])
        wait_until("the correction is kept", lambda: "new" in json.loads(self.kept.read_text())["version"])

    def test_a_project_that_cannot_start_is_replaced_by_the_last_good_one(self):
        self.save_web()
        self.start("run", data=self.data)
        mistakes = {"did you mean instances": lambda: self.save_web(instanses=2),
                    '"missing" was not found': lambda: self.save_web({"name": "extra", "program": "missing"}),
                    "migrate has failed with it":
                        lambda: self.save_web(script("migrate", "false", once=True), depends_on=["migrate"]),
                    "web.env": (self.folder / "web.env").unlink}
        for cause, make in mistakes.items():
            self.assertEqual(self.dev.stop(), 0)
            make()
            self.start("run", data=self.data)
            self.assert_fallen_back(cause)
            self.assertIn(FALLEN_BACK, self.dev.output())
        subprocess.run([EndToEnd.binaries / "skerry", "backup", self.folder / "backups", "--data", self.data],
                       check=True, timeout=LIMIT_SECONDS)
        self.assertEqual(list(self.folder.glob("backups/**/last-good*")), [])
        self.write("web.env", "MODE=new\n")
        self.save_web()
        self.wait_for_mode("new")

    def test_secrets_are_kept_only_in_memory(self):
        def save(mode, secret):
            self.write(".env", f"PLACE={mode}\nURL=https://shop:{secret}@bank.test\n")
            self.write("web.env", f"MODE={mode}\nBANK_KEY={secret}\n")

        def seen():
            self.wait_for_cause("project/refused", "web has failed with it")
            self.wait_for_mode("old")
            self.assertNotIn("sesame", self.kept.read_text())
            return [self.variables()[name] for name in ("BANK_KEY", "BANK")]

        save("old", "sesame")
        self.save(app("web", env_file="web.env", env={"BANK": "${URL}/${PLACE}"}), env_file=".env")
        self.start("run", data=self.data)
        save("typo", "sesame2")
        self.assertEqual(seen(), ["sesame", "https://shop:sesame@bank.test/old"])
        self.run_again()
        self.assertEqual(seen(), ["sesame2", "https://shop:sesame2@bank.test/old"])

    def save_guarded(self, *services, **sections):
        self.save(*services, gateway={"auth": {"partners": {"api_key": True}},
                                      "routes": [{"path_prefix": "/web", "service": "web", "auth": "partners"}]},
                  **sections)

    def test_a_guard_stays_although_its_save_has_taken_a_service_down(self):
        self.save_web(app("extra"))
        self.start("run", data=self.data)
        self.save_guarded(app("web", env_file="web.env"), app("extra", env={"MODE": "typo"}))
        self.wait_for("extra", state="crash_loop")
        wait_until("it is kept", lambda: self.kept.exists() and "partners" in self.kept.read_text())
        self.assertEqual(self.dev.request("GET", "/web").status, 401)
        self.run_again()
        self.assertEqual(self.dev.request("GET", "/web").status, 401)
        self.assertEqual(self.dev.stop(), 0)
        self.save_web(instanses=2, prot=1)
        self.start("run", data=self.data)
        self.wait_for_cause("project/refused", "did you mean instances")
        self.assertNotIn("\n", self.project_problems()[0]["cause"])
        self.assertEqual(self.dev.request("GET", "/web").status, 401)

    def test_it_does_not_stand_in_for_a_project_with_another_guard(self):
        self.save_web()
        self.start("run", data=self.data)
        self.assertEqual(self.dev.stop(), 0)
        self.save_guarded({"name": "web", "program": "missing"})
        self.assertIn("cannot serve instead: it has other routes, guards", self.refusal())

    def test_its_mistakes_have_no_position(self):
        self.save_web(env={"KEY": "${ONLY_ONCE}"})
        self.start("run", data=self.data, ONLY_ONCE="1")
        self.assertEqual(self.dev.stop(), 0)
        self.assertIn("cannot serve instead: services[0].env.KEY: ", self.refusal())

    def refusal(self, *options):
        command = [EndToEnd.binaries / "skerry", "run", self.folder / "skerry.yaml", "--ports", "auto", "--data"]
        ended = subprocess.run([*command, self.data, *options], capture_output=True, text=True, timeout=LIMIT_SECONDS,
                               env=clean_environment(), check=False)
        self.assertEqual(ended.returncode, 2, ended.stderr)
        return ended.stderr

    def test_it_does_not_stand_in_for_another_overlay(self):
        self.save_web()
        self.start("run", data=self.data)
        self.assertEqual(self.dev.stop(), 0)
        self.assertIn("The last good version cannot serve instead", self.refusal("--overlay", "staging"))


if __name__ == "__main__":
    main()
