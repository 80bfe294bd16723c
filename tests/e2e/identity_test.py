# SPDX-License-Identifier: Apache-2.0
"""A system notices when a start or a reload would leave its data or its release behind, and `skerry confirm`."""

import contextlib
import json
import shutil
import sqlite3
import subprocess
import sys

import postgres_server
from backup_test import skerry
from projects import Project
from running import LIMIT_SECONDS, ROOT, EndToEnd, Running, free_address, main, wait_until
from supervision import app

WEB = app("web")


class WithData(Project):
    def setUp(self):
        super().setUp()
        self.data, self.backups = self.folder / "data", self.folder / "backups"
        self.file = self.data / "services/web/web.db"

    def launch(self, command="run"):
        self.start(command, data=self.data)

    def run_once(self, *words):
        self.launch(*words)
        self.assertEqual(self.dev.stop(), 0)
        return self.dev.output()

    def refusal(self, *options):
        system = Running(self.folder / "skerry.yaml", EndToEnd.binaries, options, self.data, command="run").start()
        with system.process:
            system.process.wait_for("skerry confirm --data")
            self.assertEqual(system.process.wait(LIMIT_SECONDS), 1)
        return system.output()

    def confirm(self, code=0):
        return skerry("confirm", "--data", self.data, code=code)

    def make_database(self, name="first"):
        self.file.parent.mkdir(parents=True, exist_ok=True)
        with contextlib.closing(sqlite3.connect(self.file)) as database:
            database.execute(f"create table {name} (x)")

    def back_up(self, code=0):
        return skerry("backup", self.backups, "--data", self.data, "--keep", "1", code=code)


class Stores(WithData):
    def test_a_server_is_left_only_when_confirmed_but_its_address_may_change(self):
        server = self.enterContext(postgres_server.PostgresServer())
        self.write(".env", f"URL={server.url}\n")
        self.save(WEB | {"restart_order": "start_first"}, env_file={"path": ".env", "required": False},
                  platform={"database": "${URL:-}"})
        self.launch()
        moved = server.url.replace("127.0.0.1", "127.1")
        self.write(".env", f"URL={moved}\n")
        wait_until("the new address", lambda: "127.1:" in self.variables()["SKERRY_DATABASE"])
        (self.folder / ".env").unlink()
        self.wait_for_cause("project/refused", "the database of web changes from PostgreSQL at 127.1")
        self.assertIn("SKERRY_DATABASE", self.variables())
        self.assertNotIn(server.password, "".join(path.read_text() for path in self.data.glob("*.json")))
        self.assertIn("to services/web/web.db", self.confirm())
        self.ctl("apply")
        wait_until("the change", lambda: "SKERRY_DATABASE" not in self.variables())
        self.assertIn("no change waits", self.confirm(code=1))

    def test_a_mistyped_database_is_corrected_freely_and_a_recreated_one_is_reported(self):
        server = self.enterContext(postgres_server.PostgresServer())
        url = server.url.removesuffix("postgres") + "shop"
        create = [postgres_server.PROGRAMS / "psql", "-Xq", "-c", "drop database if exists shop",
                  "-c", "create database shop", server.url]
        subprocess.run(create, check=True, timeout=LIMIT_SECONDS)
        self.save(WEB, platform={"database": url + "p"})
        self.run_once()
        self.save(WEB, platform={"database": url})
        self.assertNotIn("created anew", self.run_once() + self.run_once())
        subprocess.run(create, check=True, timeout=LIMIT_SECONDS)
        self.assertIn("/shop has been created anew", self.run_once())

    def test_a_loss_stays_when_a_new_file_appears_and_its_last_backup_never_expires(self):
        self.file = self.file.with_name("db.sqlite3")
        self.save(WEB | {"env": {"SKERRY_DATABASE": str(self.file)}})
        self.launch()
        self.make_database()
        with contextlib.closing(sqlite3.connect(self.file)) as service:
            service.executescript("pragma journal_mode = wal; insert into first values (1)")
            self.ctl("apply")
            self.assertEqual(service.execute("select name from sqlite_master").fetchall(), [("first",)])
            self.assertIn("verified", self.back_up())
        [good] = self.backups.glob("*Z")
        self.file.unlink()
        self.make_database()
        self.assertIn("has been replaced", self.ctl("apply", code=1))
        self.wait_for_cause("data/lost", "db.sqlite3) has been replaced")
        self.assertNotIn("verified", self.back_up(code=1))
        self.assertIn("name the one", skerry("restore", self.backups, "--data", self.folder / "newest", code=1))
        self.assertIn("after a loss of data", skerry("backup", "verify", self.backups, code=1))
        self.confirm()
        self.ctl("apply")
        self.assertIn("removed the expired backup", self.back_up())
        self.dev.stop()
        self.data = self.folder / "restored"
        skerry("restore", good, "--data", self.data)
        self.save(WEB | {"env": {"SKERRY_DATABASE": str(self.data / "services/web/db.sqlite3")}})
        self.run_once()

    def test_a_service_does_not_start_without_its_data(self):
        self.make_database()
        self.save(WEB)
        self.launch()
        self.ctl("stop", "web")
        aside = self.file.rename(self.folder / "aside")
        self.assertIn("web.db) is missing", self.ctl("start", "web", code=1))
        aside.rename(self.file)
        wait_until("the service", lambda: self.dev.request("GET", "/web/env").status == 200)

    def test_a_program_may_replace_its_own_files_but_their_last_full_backup_stays(self):
        self.file = self.file.with_name("catalogue.db")
        self.make_database()
        untouched = self.file.read_bytes()
        dump = self.file.with_name("dump")
        dump.write_text("data" * 100)
        self.save(WEB)
        self.run_once()
        self.assertEqual(self.file.read_bytes(), untouched)
        self.back_up()
        self.file.unlink()
        self.make_database("rebuilt")
        self.run_once()
        self.assertIn("removed the expired backup", self.back_up())
        [full] = self.backups.glob("*Z")
        dump.write_text("header")
        self.assertIn("the files in services/web have shrunk", self.back_up())
        self.assertNotIn("shrunk", self.back_up())
        self.assertEqual(sorted(self.backups.glob("*Z"))[:-1], [full])
        dump.write_text("data" * 50)
        self.assertEqual(self.back_up().count("removed the expired backup"), 2)

    def test_a_folder_is_known_by_its_id_from_when_it_has_content(self):
        folder = self.file.parent
        folder.mkdir(parents=True)
        (folder / "config-cache").touch()
        self.save(WEB)
        self.run_once()
        self.assertEqual(list(folder.iterdir()), [folder / "config-cache"])
        self.make_database()
        upload = self.file.rename(folder / "2027.db")
        self.run_once()
        self.save(app("extra"))
        self.assertIn("the folder of web (services/web) is left behind", self.refusal())
        self.save(WEB)
        upload.unlink()
        self.run_once()
        for name in ("services/web", "etcd", "kafka/log"):
            shutil.rmtree(self.data / name)
            (self.data / name).mkdir()
        upload.touch()
        self.assertRegex(self.refusal(), r"kafka/log\) is missing.*web\) has been replaced.*etcd\) is missing")

    def test_a_service_that_returns_does_not_get_a_stale_copy(self):
        self.make_database()
        self.save(WEB)
        self.run_once()
        shutil.copy(self.file, self.folder / "real.db")
        self.save(WEB | {"env": {"SKERRY_DATABASE": "real.db"}})
        self.refusal()
        self.confirm()
        self.run_once()
        self.save()
        self.run_once()
        (self.folder / "real.db").unlink()
        self.save(WEB)
        self.assertIn("real.db to services/web/web.db", self.refusal())

    def test_a_secret_changes_the_password_but_not_the_database(self):
        address = free_address()
        self.write("url", f"mysql://u:old@{address}/a")
        self.save(WEB | {"restart_on_secret_change": True, "restart_order": "start_first"},
                  platform={"database": "file:url"})
        self.launch()
        self.write("url", f"mysql://u:new@{address}/a")
        wait_until("the password", lambda: "u:new" in self.variables()["SKERRY_DATABASE"])
        self.write("url", f"mysql://u:new@{address}/b")
        self.dev.process.wait_for("keep their previous secrets: the database of web changes")
        self.ctl("restart", "web")
        self.assertTrue(self.variables()["SKERRY_DATABASE"].endswith("/a"))

    def test_a_start_refuses_what_is_missing_replaced_swapped_or_renamed(self):
        self.save(WEB)
        self.launch()
        self.make_database()
        self.dev.stop()
        self.back_up()
        self.assertIn("the broker changes from kafka/log to Kafka", self.refusal("--kafka", free_address()))
        self.assertIn("the registry changes", self.refusal("--etcd", "http://" + free_address()))
        self.save(app("extra"))
        self.assertIn("give it `data_name: web`", self.refusal())
        self.save(WEB | {"env": {"SKERRY_DATA": "other"}})
        self.assertIn("the folder of web changes", self.refusal())
        self.save(WEB)
        self.file.unlink()
        self.assertIn("(services/web/web.db) is missing", self.refusal())
        self.assertIn("the database of web is missing", self.back_up(code=1))
        self.assertEqual(len(list(self.backups.rglob("web.db"))), 1)
        self.confirm()
        self.make_database("second")
        self.assertIn("has been replaced", self.refusal())
        self.confirm()
        self.launch()
        self.file.unlink()
        self.assertIn("is missing", self.ctl("apply", code=1))
        self.wait_for_cause("data/lost", "is missing")
        self.dev.stop()
        self.assertIn("warning: the database of web", self.run_once("dev"))

    def test_data_that_moves_along_needs_no_confirmation(self):
        self.make_database()
        self.save(WEB)
        self.run_once()
        self.back_up()
        self.file.rename(self.folder / "moved.db")
        self.data = self.data.rename(self.folder / "moved")
        self.save(WEB | {"env": {"SKERRY_DATABASE": "moved.db"}})
        self.assertNotIn("the database of", self.run_once())
        skerry("backup", self.backups, "--data", self.data)
        skerry("backup", "verify", self.backups)
        self.assertEqual(self.back_up().count("removed the expired backup"), 2)
        self.data = shutil.copytree(self.data, self.folder / "copy")
        self.assertNotIn("removed", self.back_up())

    def test_data_of_an_earlier_release_is_checked_and_keeps_its_backups_in_turn(self):
        self.data.mkdir()
        self.write("real.db", "data")
        stores = {"paths": [str(self.folder / "real.db")], "coupled": [], "independent": [], "on_servers": ["web"]}
        (self.data / "stores.json").write_text(json.dumps(stores))
        self.back_up()
        self.save(WEB)
        self.assertRegex(self.refusal(), "real.db is no longer used.*changes from a server")
        self.confirm()
        self.assertIn("changes from a server", self.run_once())
        self.assertIn("have shrunk", self.back_up())
        self.assertEqual(skerry("backup", self.backups, "--data", self.data, "--keep", "1", "--include",
                                self.folder / "real.db").count("removed the expired backup"), 2)

    def test_an_empty_system_displaces_no_backup(self):
        self.make_database()
        self.save(WEB)
        self.run_once()
        self.back_up()
        shutil.rmtree(self.data)
        self.save(WEB, backup={"directory": "backups", "schedule": "0 0 29 2 *", "keep": 1})
        self.assertIn("has backups of it", self.refusal())
        right, self.data = self.data, self.folder / "wrong"
        self.assertIn(f"has backups of {right}", self.refusal())
        self.data = right
        skerry("restore", self.backups, "--data", self.data)
        self.run_once()
        shutil.rmtree(self.data)
        self.refusal()
        self.confirm()
        self.launch()
        self.dev.process.wait_for("are of other data")
        self.assertEqual(len(list(self.backups.rglob("web.db"))), 1)
        self.assertIn("started anew", skerry("restore", self.backups, "--data", self.folder / "restored", code=1))


class Renaming(WithData):
    def rename(self, column, **sections):
        """`column` reads one of a table in the database of the service named `first`."""
        publisher = {"name": "moody", "program": "e2e-moody"}
        listener = {"name": "listener", "program": "e2e-moody", "env": {"LISTENS": "1"}}
        # These variables stand in for a program that was built with that name.
        first = {"name": "first", "env": {"LISTENS": "1", "SKERRY_DATA_NAME": "first", "SKERRY_REGISTER_AS": "first"}}
        self.save(publisher, listener | first, **sections)
        self.launch()
        self.dev.request("POST", "/moody", {"key": "before"})
        wait_until("the first event", lambda: column("key", "seen") == ["before"])
        self.assertEqual(self.dev.stop(), 0)

        self.save(publisher, listener, **sections)
        self.assertRegex(self.refusal(), "first leaves the project and listener joins it.*`data_name: first`")
        self.save(publisher, listener | {"data_name": "first"}, **sections)
        self.launch()
        self.dev.request("POST", "/moody", {"key": "later"})
        wait_until("the second event", lambda: "later" in column("key", "seen"))
        self.assertEqual(sorted(column("key", "seen")), ["before", "later"])
        self.assertNotIn("registered as", self.dev.output())
        self.assertEqual(set(column("consumer", "skerry_inbox")), {"first"})
        self.assertFalse((self.data / "services/listener").exists())

    def test_a_program_that_changes_its_name_does_not_start(self):
        # The variable stands in for a program that was built with that name.
        moody = {"name": "moody", "program": "e2e-moody"}
        self.save(WEB, moody | {"env": {"SKERRY_DATA_NAME": "first"}})
        self.run_once()
        self.save(WEB, moody)
        self.launch()
        self.dev.process.wait_for("stored its data as first, and would not find it as moody")
        self.assertFalse((self.data / "services/moody/moody.db").exists())

    def test_a_renamed_service_keeps_its_file_and_handles_no_event_again(self):
        def column(name, table):
            with contextlib.closing(sqlite3.connect(self.data / "services/first/first.db", timeout=30)) as database:
                return [value for value, in database.execute(f"select {name} from {table}")]

        self.rename(column)

    def test_a_renamed_service_keeps_its_schema(self):
        server = self.enterContext(postgres_server.PostgresServer())

        def column(name, table):
            query = [postgres_server.PROGRAMS / "psql", "-XAtc", f"select {name} from first.{table}", server.url]
            return subprocess.check_output(query, text=True, timeout=LIMIT_SECONDS).split()

        self.rename(column, platform={"database": server.url})

    def test_two_services_cannot_have_one_data_name(self):
        for others in ([app("extra")], [app("other", data_name="extra")]):
            self.save(app("web", data_name="extra"), *others)
            self.assertRegex(skerry("check", self.folder / "skerry.yaml", code=2), "data_name.*uses that name")


class Releases(WithData):
    def setUp(self):
        super().setUp()
        for name in ("first", "second", "other"):
            self.write(name, f"#!/bin/sh\nWHICH={name} exec {sys.executable} -B {ROOT}/tests/e2e/supervised/app.py\n")
            (self.folder / name).chmod(0o755)
        self.save(WEB | {"command": ["./first"]})
        self.launch()
        self.ctl("release", "web", str(self.folder / "second"), "--step-duration", "0s")

    def test_a_release_follows_its_program_and_is_dropped_only_when_confirmed(self):
        self.dev.stop()
        moved = (self.folder / "first").rename(self.folder / "moved")
        self.save(WEB | {"command": [str(moved)]})
        self.launch()
        self.assertEqual(self.variables()["WHICH"], "second")
        self.save(WEB | {"command": "./moved --flag", "env": {"AGAIN": "1"}})
        wait_until("the reload", lambda: "AGAIN" in self.variables())
        self.assertEqual(self.variables()["WHICH"], "second")
        for service in ({"name": "extra", "command": "./moved"}, {"name": "web", "command": "./other"}):
            self.save(service)
            self.assertIn("instead of release 2 of web", self.ctl("apply", code=1))
        self.confirm()
        self.ctl("apply")
        self.wait_for_cause("release/unused/web", "the releases replace ./moved")
        self.assertIn("runs none of its releases", self.ctl("rollback", "web", code=1))
        self.dev.stop()
        self.run_once()

    def test_releases_that_are_left_behind_or_missing_need_a_confirmation(self):
        self.dev.stop()
        self.save({"name": "extra", "command": "./other"})
        self.assertIn("(releases/web) is left behind", self.refusal())
        self.save(WEB | {"command": ["./first"]})
        (self.data / "releases").rename(self.folder / "gone")
        self.assertIn("(releases/web) is missing", self.refusal())

    def test_stray_files_and_a_missing_program_are_reported(self):
        self.back_up()
        folder = self.data / "releases/web/2"
        folder.chmod(0o700)
        (folder / "notes").write_text("data")
        self.wait_for_cause("release/files/web", str(folder))
        (folder / "first").unlink()
        self.assertIn("would not start", self.back_up(code=1))
        self.assertEqual(len(list(self.backups.glob("*Z"))), 2)
        self.assertIn("releases/web/2/first is missing", skerry("backup", "verify", self.backups, code=1))
        self.assertIn("warning: releases/web/2", skerry("restore", self.backups, "--data", self.folder / "restored"))


if __name__ == "__main__":
    main()
