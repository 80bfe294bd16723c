# SPDX-License-Identifier: Apache-2.0
"""`skerry ctl release` with a folder, and with settings."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import sqlite3
import subprocess
import sys

import dynamic_user
from release_test import ENDLESS, MOODY, QUICK
from running import LIMIT_SECONDS, ROOT, main, wait_until
from verdict_test import PLAIN, Trials

APP = ROOT / "tests/e2e/supervised/app.py"
AT_ONCE = ("--steps", "100", "--step-duration", "0s")
INTERPRETED = PLAIN | {"command": ["python3", "-B", "app.py"]}
ODD_NAME = os.fsdecode(b"lib/a 100% \xff\n'name'")
SECRET = "correct-horse-battery"
SHARES_FILES = os.geteuid() != 0


def make_database(path):
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as database:
        database.execute("create table places(name)")


class Versions(Trials):
    def build(self, name, fault=""):
        """A folder whose server says which build it is."""
        folder = self.folder / name
        (folder / "lib/empty").mkdir(parents=True)
        shutil.copy(APP, folder)
        self.script(f"{name}/server", f"BUILD={name} FAULT='{fault}' exec {sys.executable} -B app.py")
        (folder / "lib/model").write_bytes(b"weights" * 100_000)
        return folder

    def launch(self, *services, **sections):
        shutil.copy(APP, self.folder)
        super().launch(*services, **sections)

    def place(self, service="web"):
        return pathlib.Path(self.dev.request("GET", f"/{service}").json["folder"])

    def skerry(self, *words, code=0):
        done = subprocess.run([self.dev.binaries / "skerry", *words], env=self.dev.environment, text=True,
                              capture_output=True, timeout=LIMIT_SECONDS, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def stored(self):
        return {*self.dev.data.glob("incoming.*"), *self.dev.data.glob("releases/*/*/*")}

    def stored_models(self):
        return [path for path in (self.dev.data / "releases/web/objects").iterdir() if path.stat().st_size == 700_000]


class Folders(Versions):
    def test_a_folder_is_stored_whole_and_shares_what_has_not_changed(self):
        self.launch(PLAIN)
        first = self.build("first")
        (first / ODD_NAME).write_text("odd")
        (first / "relative").symlink_to("lib/model")
        (first / "lib/absolute").symlink_to(first / "app.py")
        (first / "system").symlink_to("/bin/sh")
        self.ctl("release", "web", first, *QUICK)
        shutil.rmtree(first)
        one = self.place()
        self.assertEqual(self.variables()["BUILD"], "first")
        self.assertEqual((one / ODD_NAME).read_text(), "odd")
        self.assertEqual([os.readlink(one / name) for name in ("relative", "lib/absolute", "system")],
                         ["lib/model", "../app.py", "/bin/sh"])
        self.assertTrue((one / "lib/empty").is_dir())
        self.assertEqual([(one / name).stat().st_mode & 0o722 for name in (".", "lib", "server", "lib/model")],
                         [0o500, 0o500, 0o500, 0o400])
        self.ctl("release", "web", self.build("second"), *QUICK)
        self.assertEqual((self.place() / "lib/model").samefile(one / "lib/model"), SHARES_FILES)
        self.assertEqual(len(self.stored_models()), 1)
        self.assertEqual(self.variables()["BUILD"], "second")
        self.ctl("rollback", "web")
        self.assertEqual(self.variables()["BUILD"], "first")
        self.ctl("rollback", "web")
        self.assertEqual(self.place(), self.folder)

    def test_a_bad_folder_is_rolled_back_and_a_good_one_fails_no_request(self):
        self.launch(PLAIN | {"restart_order": "start_first"})
        with self.load("web") as statuses:
            self.assertNotIn("unverified", self.ctl("release", "web", self.build("good"), *QUICK))
            self.ctl("upgrade")
            self.ctl("restart", "web")
        self.assertEqual(set(statuses), {200})
        with self.load("web"):
            shown = self.ctl("release", "web", self.build("bad", "/web 500"), *ENDLESS, code=1)
        self.assertIn("gateway route /web failed", shown)
        self.assertEqual(self.variables()["BUILD"], "good")

    def test_each_kind_of_service_runs_in_its_folder_and_keeps_its_data(self):
        relative = {"env": {"SKERRY_DATA": "files", "SKERRY_DATABASE": "sqlite:web.db"}}
        self.launch(INTERPRETED | relative, PLAIN | {"name": "extra", "command": "./server", "sidecar": {}}, MOODY)
        build = self.build("build")
        shutil.copy(self.version("packed", before="test -f lib/model || exit 9"), build / "moody")
        smoke = ("--smoke-test", self.script("smoke", "test -f lib/model"))
        self.assertIn("release a folder instead", self.release("web", "", code=1))
        for name in ("web.db", "notes.db"):
            make_database(self.folder / name)
        shown = self.ctl("release", "web", build, *QUICK, *smoke)
        self.assertEqual(re.findall("the database (.*) stays behind", shown), [f"{self.folder}/notes.db"])
        for service in ("extra", "moody"):
            self.ctl("release", service, build, *QUICK, *smoke)
        self.assertEqual(self.place(), self.dev.data / "releases/web/folders/2")
        self.assertEqual((self.variables("extra")["BUILD"], self.mood()), ("build", "packed"))
        self.assertEqual((self.variables()["SKERRY_DATA"], self.variables()["SKERRY_DATABASE"]),
                         (f"{self.folder}/files", f"sqlite:{self.folder}/web.db"))
        self.ctl("rollback", "web")
        self.assertEqual(self.place(), self.folder)

    def test_what_cannot_be_released_leaves_nothing_behind(self):
        self.launch(PLAIN, PLAIN | {"name": "extra", "command": [str(self.folder / "server")]})
        self.ctl("release", "web", self.build("good"), *AT_ONCE)
        before, pids = self.stored(), self.pids("web")
        (self.dev.data / "incoming.killed/objects").mkdir(parents=True)
        faults = {"lib/pipe is a socket, a pipe": lambda folder: os.mkfifo(folder / "lib/pipe"),
                  "the link lib/up leads out": lambda folder: (folder / "lib/up").symlink_to("../../server"),
                  "has no executable server": lambda folder: (folder / "server").chmod(0o644),
                  "names its interpreter": lambda folder: (folder / "server").write_text(f"#!{folder}/python\n"),
                  "it is empty": lambda folder: (shutil.rmtree(folder), folder.mkdir())}
        for number, (cause, spoil) in enumerate(faults.items()):
            folder = self.build(f"bad-{number}")
            spoil(folder)
            self.assertIn(cause, self.ctl("release", "web", folder, code=1))
        self.assertIn("would still run", self.ctl("release", "extra", self.folder / "good", code=1))
        self.assertEqual((self.stored(), self.pids("web")), (before, pids))

    def test_code_that_stays_in_the_working_directory_is_refused_or_named(self):
        app = self.build("app")
        self.launch(INTERPRETED | {"working_directory": "app"},
                    PLAIN | {"name": "extra", "command": ["python3", "-B", str(self.folder / "app.py")]})
        self.assertIn(f"would still run {self.folder}/app.py", self.ctl("release", "extra", app, code=1))
        self.assertIn("a rollback to it undoes no edit", self.ctl("release", "web", app, *AT_ONCE))

    def test_old_folders_expire_unless_a_program_has_written_there(self):
        self.launch(PLAIN | {"command": ["./server", f"{self.folder}/app.py"]})
        self.assertIn(f"warning: the command names {self.folder}",
                      self.ctl("release", "web", self.build("build-2"), *AT_ONCE))
        for number in range(3, 10):
            self.ctl("release", "web", self.build(f"build-{number}"), *AT_ONCE)
            if number == 3:
                self.place().chmod(0o700)
                (upload := self.place() / "upload.png").write_text("precious")
        home = self.dev.data / "releases/web"
        self.assertEqual(sorted(path.name for path in (home / "folders").iterdir()), list("3456789"))
        self.assertEqual(len(list((home / "objects").iterdir())), 2 + 7)
        self.wait_for_cause("release/files/web", str(upload))

    def test_a_restore_brings_back_the_folders_with_their_settings(self):
        self.launch(PLAIN)
        for name in ("first", "second"):
            build = self.build(name)
            (build / ODD_NAME).write_text("odd")
            make_database(build / "places.db")
            self.ctl("release", "web", build, *AT_ONCE, "--env", f"COLOR={name}")
        self.skerry("backup", "--data", self.dev.data, self.folder / "backups")
        self.assertEqual(self.dev.stop(), 0)
        (model,) = (path for path in (self.folder / "backups").rglob("*") if path.stat().st_size == 700_000)
        self.assertEqual(model.stat().st_mode & 0o777, 0o600)
        self.skerry("restore", self.folder / "backups", "--data", self.folder / "restored")
        self.start("run", data=self.folder / "restored")
        two = self.place()
        self.assertEqual(two, self.folder / "restored/releases/web/folders/3")
        self.assertEqual((two / "places.db").read_bytes(), (build / "places.db").read_bytes())
        self.assertEqual((self.variables()["COLOR"], (two / ODD_NAME).read_text()), ("second", "odd"))
        self.ctl("rollback", "web")
        self.assertEqual((self.variables()["BUILD"], self.variables()["COLOR"]), ("first", "first"))
        self.assertEqual((self.place() / "lib/model").samefile(two / "lib/model"), SHARES_FILES)
        (model,) = self.stored_models()
        model.unlink()
        self.assertIn("lib/model of the current release of web is missing",
                      self.skerry("backup", "--data", self.dev.data, self.folder / "later", code=1))

    def test_root_releases_to_a_service_user_who_cannot_write_there(self):
        self.folder.chmod(0o755)
        self.save({"name": "web", "health_check": "none",
                   "command": "touch new 2>/dev/null || echo read-only $(cat lib/name); exec sleep 600"})
        self.dev = dynamic_user.Unit(self.folder / "skerry.yaml", dynamic_user.usable_programs(self.folder),
                                     self.folder / "lib").start()
        self.addCleanup(self.dev.__exit__)
        self.dev.process.wait_for("ready in")
        build = self.build("build")
        for number in range(2, 9):
            (build / "lib/name").write_text(f"build-{number}")
            (build / "lib/name").chmod(0o600)
            self.ctl("release", "web", build, *AT_ONCE, "--env", f"NUMBER={number}")
            self.dev.process.wait_for(f"read-only build-{number}")
        folders = self.dev.data / "releases/web/folders"
        self.assertFalse((folders / "2").exists())
        self.assertTrue((folders / "8/lib/model").samefile(folders / "7/lib/model"))


class Settings(Versions):
    def test_settings_win_over_the_project_are_inherited_and_return_with_a_rollback(self):
        self.launch(INTERPRETED | {"env": {"COLOR": "red", "SIZE": "1"}})

        def seen():
            return [self.variables().get(name) for name in ("COLOR", "SIZE", "NOTE")]

        self.write("next.env", "COLOR=green\nNOTE='${as} written'\n")
        shown = self.ctl("release", "web", "--env-file", self.folder / "next.env", "--env", "COLOR=a,b=c", *QUICK)
        self.assertIn("sets COLOR (in place of the project file's), NOTE", shown)
        self.assertEqual((seen(), self.place()), (["a,b=c", "1", "${as} written"], self.folder))
        self.ctl("release", "web", self.build("build"), *AT_ONCE)
        self.ctl("release", "web", "--unset", "COLOR", "--env", "SIZE=2", *AT_ONCE)
        self.assertEqual(self.dev.stop(), 0)
        self.start("run", data=self.dev.data)
        self.assertEqual((seen(), self.place().name), (["red", "2", "${as} written"], "4"))
        self.assertIn("web: release 4 sets NOTE, SIZE", self.ctl("releases"))
        self.ctl("rollback", "web")
        self.assertEqual(seen(), ["a,b=c", "1", "${as} written"])
        self.ctl("rollback", "web", "--to", "1")
        self.assertEqual(seen(), ["red", "1", None])

    def test_a_bad_setting_gets_a_canary(self):
        self.launch(INTERPRETED, MOODY)
        with self.load("web"):
            shown = self.ctl("release", "web", "--env", "FAULT=/web 500", *ENDLESS, code=1)
        self.assertIn("gateway route /web failed", shown)
        self.ctl("release", "web", "--env", "COLOR=red", *AT_ONCE)
        self.assertNotIn("FAULT", self.variables())
        for mood in ("original", "new"):
            if mood == "new":
                self.release("moody", mood, *AT_ONCE)
            self.ctl("release", "moody", "--env", f"SKERRY_LOG_LEVEL={'info' if mood == 'new' else 'debug'}", *QUICK)
            self.assertEqual(self.mood(), mood)

    def test_settings_cannot_move_the_data(self):
        self.launch(PLAIN)
        before = self.pids("web")
        for name in ("SKERRY_DATA", "SKERRY_DATABASE", "PGDATABASE", "SKERRY_KAFKA", "PORT"):
            self.assertIn(f"cannot set {name},", self.ctl("release", "web", "--env", f"{name}=other", code=1))
        self.assertIn("does not set COLOR", self.ctl("release", "web", "--unset", "COLOR", code=1))
        self.assertEqual((self.pids("web"), self.stored()), (before, set()))

    def test_a_secret_stays_in_its_file(self):
        self.launch(PLAIN, MOODY)
        shown = ""
        for variable in (f"API_TOKEN={SECRET}", f"URL=mysql://shop:{SECRET}@db/shop", f"API_KEY=${{NONE:-{SECRET}}}",
                         f"CONNECTION=host=db password={SECRET}", "CACHE=redis://:abc@cache"):
            shown += (refusal := self.ctl("release", "web", "--env", variable, code=2))
            self.assertIn("looks like a secret", refusal)
        good = ("--env", "API_TOKEN=${file:token}", "--env", "DSN=mysql://shop:${file:token}@db/shop",
                "--env", "PUBLIC_KEY=abcdefgh", "--not-secret", "PUBLIC_KEY", *AT_ONCE)
        self.assertRegex(self.ctl("release", "web", *good, code=1), "web is unchanged: .*API_TOKEN.*token")
        self.write("token", SECRET + "\n")
        shown += self.ctl("release", "web", *good) + self.ctl("releases", "--json")
        self.assertEqual(self.variables()["DSN"], f"mysql://shop:{SECRET}@db/shop")
        launch = self.api("/api/project/services/web/launch")
        self.assertIn({"name": "API_TOKEN", "value": "${file:token}", "source": "release"}, launch["environment"])
        self.assertNotIn(SECRET, shown + json.dumps(launch) + self.dev.output())
        self.assertEqual([path for path in (self.dev.data / "releases").rglob("*")
                          if path.is_file() and SECRET.encode() in path.read_bytes()], [])
        self.write("token", "")
        self.dev.process.wait_for("keeps its previous secrets: .*token is empty")
        self.write("token", "rotated")
        self.dev.process.wait_for("restarting, because the file for API_TOKEN, DSN has changed")
        wait_until("the new secret", lambda: b"shop:rotated@db" in self.dev.request("GET", "/web/env").body)
        self.assertEqual(self.variables()["API_TOKEN"], "rotated")
        (self.folder / "token").unlink()
        self.assertEqual(self.dev.stop(), 0)
        self.start("run", data=self.dev.data)
        wait_until("the cause", lambda: "the release's variable API_TOKEN" in self.ctl("ps", "web"))
        self.ctl("rollback", "web")
        self.assertNotIn("API_TOKEN", self.variables())


if __name__ == "__main__":
    main()
