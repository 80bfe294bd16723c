# SPDX-License-Identifier: Apache-2.0
"""Backups in a restic repository: sending, expiry, restoring on an empty machine, and what goes wrong.
tests/conformance/backup measures how much is sent."""

import contextlib
import json
import os
import shutil
import socket
import subprocess
import tempfile
import unittest.mock
from pathlib import Path

import books
import buyers
import dynamic_user
import on_events
import running
from alerting import MockReceiver
from backup_test import WithFolders, contents, count_in, damage, skerry
from console import ctl
from dynamic_user import Unit
from running import LIMIT_SECONDS, Process, wait_until

PASSWORD = "correct-horse"
LOGIN = "login-secret"


def restic(*words):
    done = subprocess.run(["restic", "--no-cache", *words], capture_output=True, text=True, check=False,
                          timeout=LIMIT_SECONDS)
    assert done.returncode == 0, done
    return done.stdout


def variables(**values):
    return unittest.mock.patch.dict(os.environ, values)


def create_repository(test, path):
    """Until the end of the test, it is the only one that restic's variables name."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith("RESTIC_")}
    own = {"RESTIC_REPOSITORY": str(path), "RESTIC_PASSWORD": PASSWORD}
    test.enterContext(unittest.mock.patch.dict(os.environ, kept | own, clear=True))
    restic("init")
    return path


def sent():
    return [backup["name"] for backup in json.loads(skerry("backup", "list", "--restic", "--json"))]


class WithRepository(WithFolders):
    def setUp(self):
        super().setUp()
        self.repository = create_repository(self, self.folder / "repository")

    def send(self, *words, **options):
        output = skerry("backup", "send", self.taken()[-1], *words, **options)
        self.assertNotIn(PASSWORD, output)
        self.assertNotIn(LOGIN, output)
        return output

    def take_and_send(self, *words):
        self.back_up()
        self.send(*words)
        return self.taken()[-1].name

    def fetch(self, *words, **options):
        return skerry("restore", "--restic", *words, "--data", self.restored, **options)

    def silent_server(self):
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        return f"rest:http://me:{LOGIN}@127.0.0.1:{server.getsockname()[1]}/"

    def restic_through(self, script):
        """Puts a shell script in the place of restic, in which $RESTIC is the real one."""
        (self.folder / "restic").write_text(f"#!/bin/sh\nRESTIC={shutil.which('restic')}\n{script}\n")
        (self.folder / "restic").chmod(0o755)
        return variables(PATH=str(self.folder))

    def identify(self, data_id, **stores):
        (self.data / "identity.json").write_text(json.dumps({"id": data_id, "stores": stores}))


class Snapshots(WithRepository):
    def test_a_backup_returns_whole_by_its_name_and_also_with_restic_alone(self):
        self.enterContext(unittest.mock.patch.object(running.EndToEnd, "binaries", running.EndToEnd.binaries.resolve()))
        database = self.database("a.db")
        (self.service / "note").write_text("plain to see")
        first = self.take_and_send()
        database.execute("update counter set n = 2")
        self.back_up()
        with contextlib.chdir(self.folder), variables(RESTIC_REPOSITORY="repository"):
            for _ in range(2):
                self.send()
        self.assertEqual(sent(), [backup.name for backup in self.taken()])
        self.assertFalse(any(b"plain to see" in content for content in contents(self.repository).values()))
        self.fetch()
        self.assertEqual(contents(self.restored), contents(self.taken()[1] / "data"))
        self.assertEqual(sorted(os.listdir(self.restored)), ["lock", "services", "stores.json"])
        self.assertIn("already holds data", self.fetch(first, code=1))
        shutil.rmtree(self.restored)
        self.assertIn("no such backup", self.fetch("20010101T000000.000Z", code=1))
        self.fetch(first)
        self.assertEqual(count_in(self.restored / "services/a/a.db"), 1)
        restic("restore", "latest", "--target", self.folder / "plain")
        self.assertIn("is intact", skerry("backup", "verify", self.folder / "plain"))

    def test_what_root_sends_belongs_to_the_owner_of_the_repository(self):
        dynamic_user.give(self.repository)
        self.database("a.db")
        self.take_and_send()
        self.assertEqual({one.stat().st_uid for one in self.repository.rglob("*")}, {dynamic_user.USER})

    def test_other_data_and_other_hosts_neither_expire_nor_displace_a_backup(self):
        restic("backup", self.data)
        self.identify("real")
        self.take_and_send()
        real = self.take_and_send("--keep", "1")
        self.assertEqual(sent(), [real])
        with variables(RESTIC_HOST="rehearsal"):
            rehearsed = self.take_and_send("--keep", "1")
        self.assertRegex(self.fetch(code=1), f"several data directories.*{rehearsed} of \\S+ on rehearsal")
        self.identify("empty")
        self.take_and_send("--keep", "1")
        self.back_up()
        self.assertRegex(self.send("--keep", "1"), f"such as {real} are of other data(.|\n)*only the host rehearsal")
        self.assertEqual(sent(), [real, rehearsed, self.taken()[-1].name])
        self.assertEqual(len(json.loads(restic("snapshots", "--json"))), 4)

    def test_what_is_lost_shrunk_or_flawed_keeps_its_last_good_backup(self):
        self.identify("1", **{"the folder of a": {"name": "services/a", "id": "7", "holds_data": True}})
        (self.service / ".skerry-id").write_text("7")
        (self.service / "photos").write_bytes(bytes(100_000))
        self.database("upload", journal="delete").close()
        full = self.take_and_send("--keep", "1")
        (self.service / "photos").write_bytes(b"")
        good = self.take_and_send("--keep", "1")
        damage(self.service / "upload", 4096)
        flawed = self.take_and_send("--keep", "1")
        self.assertEqual(sent(), [full, good, flawed])
        self.identify("1", **{"the folder of a": {"name": "services/a", "id": "7", "holds_data": True},
                              "the database of b": {"name": "services/b/b.db", "id": "8", "holds_data": True}})
        self.back_up(code=1)
        self.send()
        self.assertIn("was taken after a loss of data", self.fetch(code=1))


class Faults(WithRepository):
    def test_each_mistake_names_its_cause_and_a_second_run_finishes(self):
        self.back_up()
        refusing = f"rest:http://me:{LOGIN}@{running.free_address()}/"
        for message, changed in {
            "wrong password.*; correct backup.restic.password": {"RESTIC_PASSWORD": LOGIN},
            "empty password.*; correct backup.restic.password": {"RESTIC_PASSWORD": ""},
            "no restic in PATH; install it": {"PATH": str(self.folder)},
            "no such file.*restic init": {"RESTIC_REPOSITORY": str(self.folder / "unmounted")},
            r"me:\*\*\*@.*; check the repository's address": {"RESTIC_REPOSITORY": refusing},
            "; check the repository's address": {"RESTIC_REPOSITORY": f"rest:http://me:{LOGIN}/%zz@127.0.0.1:1/"},
            "made no progress for 5s": {"RESTIC_REPOSITORY": self.silent_server()},
        }.items():
            patience = ("--stall-timeout", "5s") if "rest:" in changed.get("RESTIC_REPOSITORY", "") else ()
            with self.subTest(message), variables(**changed):
                self.assertRegex(self.send(*patience, code=1), message)
        with variables(RESTIC_REPOSITORY="rest:http://u:sEc/r3t#x@127.0.0.1:1/"):
            self.assertNotRegex(self.send(code=1), "sEc|r3t")
        with variables(RESTIC_REPOSITORY=""):
            self.assertIn("set RESTIC_REPOSITORY", self.fetch(code=2))
        with variables(RESTIC_PASSWORD=LOGIN):
            self.assertIn("wrong password", self.fetch(code=1))
        self.assertIn("holds no backups", self.fetch(code=1))
        self.assertEqual(set(os.listdir(self.folder)), {"backups", "data", "repository"})
        self.send()
        self.back_up()
        damage(self.taken()[-1] / "data/stores.json", 0)
        self.assertIn("take another backup", self.send("--keep", "1", code=1))
        self.assertEqual(sent(), [self.taken()[0].name])

    def test_a_repository_that_has_lost_data_is_called_damaged(self):
        (self.service / "large").write_bytes(os.urandom(500_000))
        self.take_and_send()
        max(self.repository.glob("data/*/*"), key=lambda pack: pack.stat().st_size).unlink()
        self.assertIn("run restic check", self.fetch(code=1))
        self.back_up()
        self.assertRegex(self.send("--keep", "1", code=1), "may not be restorable.*run restic check")
        self.assertEqual(len(sent()), 2)

    def test_the_name_of_a_new_host_hides_no_backup(self):
        name = self.take_and_send()
        # As restic does from 0.17 on.
        with self.restic_through('[ "$1" != snapshots ] || set -- "$@" ${RESTIC_HOST:+--host $RESTIC_HOST}\n'
                                 'exec $RESTIC "$@"'), variables(RESTIC_HOST="replacement"):
            self.assertEqual(sent(), [name])

    def test_an_incomplete_snapshot_does_not_count_and_a_slow_upload_is_no_stall(self):
        (self.service / "large").write_bytes(os.urandom(3_000_000))
        self.back_up()
        # This takes 15 s.
        with self.restic_through('exec $RESTIC --limit-upload 200 "$@"'):
            self.send("--stall-timeout", "10s")
        self.back_up()
        # Reading that file fails even for root.
        with self.restic_through('[ "$1" != backup ] || set -- "$@" /proc/self/mem; exec $RESTIC "$@"'):
            self.assertIn("exited with code 3", self.send("--keep", "1", code=1))
        self.assertEqual(sent(), [self.taken()[0].name])

    def test_a_lock_stops_sending_while_its_owner_lives_and_never_a_restore(self):
        self.take_and_send()
        self.back_up()
        os.mkfifo(self.folder / "never")
        # It locks the repository, and then waits for the pipe.
        command = ["restic", "--no-cache", "key", "passwd", "--new-password-file", self.folder / "never"]
        with contextlib.closing(Process(command)) as holder:
            holder.wait_until("its lock", lambda: [path for path in (self.repository / "locks").iterdir()
                                                   if "tmp" not in path.name])
            self.assertRegex(self.send(code=1), f"locked exclusively by PID {holder.pid}.*try again when")
            self.fetch()
        self.assertIn("removed the expired backup", self.send("--keep", "1"))
        self.assertEqual(sent(), [self.taken()[-1].name])

    def test_an_interrupted_or_damaged_download_starts_no_system(self):
        (self.service / "large").write_bytes(os.urandom(300_000))
        self.take_and_send()
        with self.restic_through('$RESTIC "$@" || exit; [ "$1" != restore ] || kill -9 $PPID'):
            self.fetch(code=-9)
        self.assertIn("run skerry restore again", self.refusal_to_start())
        self.fetch()
        self.assertEqual(contents(self.restored), contents(self.data))
        shutil.rmtree(self.restored)
        pack = max((path for path in (self.repository / "data").glob("*/*")), key=lambda path: path.stat().st_size)
        pack.chmod(0o600)
        damage(pack, 100_000)
        self.assertIn("restic exited", self.fetch(code=1))
        self.assertEqual(os.listdir(self.restored), ["lock"])


class Schedule(WithRepository):
    def scheduled(self, schedule, alerts=None, **section):
        backup = {"directory": "backups", "schedule": schedule, "restic": {"repository": "repository", **section}}
        return self.system(backup=backup, **({"telemetry": {"alerts": alerts}} if alerts else {}))

    def status(self):
        return ctl("status", "--data", self.data)

    def test_a_failure_reaches_the_receiver_and_ends_with_the_right_password(self):
        receiver = self.enterContext(MockReceiver())
        alerts = {"receivers": [{"name": "team", "webhook_configs": [{"url": receiver.url + "/team"}]}],
                  "problems": {"for": "1s", "notice_for": "3s", "interval": "200ms"}}
        (self.folder / "password").write_text(LOGIN)
        with self.scheduled("@every 2s", alerts, password="file:password", keep=1) as system:
            wait_until("the message", lambda: "wrong password" in str(receiver.posts))
            shown = self.status()
            self.assertIn("Sending the latest backup", shown)
            (self.folder / "password").write_text(PASSWORD + " \n")
            system.process.wait_for(r"removed the expired backup \S+ from the repository")
            wait_until("its end", lambda: "Sending the latest backup" not in self.status())
        for secret in (PASSWORD, LOGIN):
            self.assertNotIn(secret, system.output() + shown + str(receiver.posts))

    def test_a_start_sends_the_latest_backup_without_taking_another(self):
        with self.scheduled("0 0 29 2 *", repository="unmounted") as system:
            system.process.wait_for("was not sent.*restic init")
        with self.scheduled("0 0 29 2 *") as system:
            system.process.wait_for(f"sent {self.taken()[0].name}")
        self.assertEqual(len(self.taken()), 1)

    def test_an_empty_system_does_not_start_while_its_repository_cannot_be_read(self):
        shutil.rmtree(self.data)
        project = self.project(backup={"directory": "backups", "restic": {"repository": "unmounted"}})
        system = running.Running(project, running.EndToEnd.binaries, ("--output", "text"), self.data, command="run")
        with system.start().process as refused:
            self.assertEqual(refused.wait(LIMIT_SECONDS), 1)
            self.assertRegex(refused.output(), "(?s)restic init.*is empty, and its backups cannot be read")
        skerry("confirm", "--data", self.data)
        with system:
            system.process.wait_for("was not sent")

    def test_a_backup_that_hangs_is_overdue_and_ends_with_the_system(self):
        with self.scheduled("@every 1s", repository=self.silent_server(), password=PASSWORD) as system:
            wait_until("the problem", lambda: "A backup is overdue" in self.status())
            sender, = system.process.children()
            child, = (pid for pid, status in running.process_table().items() if int(status[1]) == sender)
            arguments = b"".join(Path(f"/proc/{pid}/cmdline").read_bytes() for pid in (sender, child)).decode()
            self.assertIn("snapshots", arguments)
            self.assertNotRegex(arguments, f"{LOGIN}|{PASSWORD}")
            self.assertEqual(system.stop(), 0)
        wait_until("restic has ended", lambda: not running.is_alive(child))

    def test_mistakes_in_the_section(self):
        for key, section in {"repository": {}, "stall_timeout": {"repository": "r", "stall_timeout": "0"},
                             "keep_daily": {"repository": "r", "keep": 0, "keep_daily": 1}}.items():
            self.assertRegex(skerry("check", self.project(backup={"directory": "b", "restic": section}), code=2),
                             f"backup.restic.*{key}")


class LostMachine(buyers.SteadyBuyers):
    MODE = "events"
    # Below the minute after which a saga repeats its command, which would hide a lost event.
    SETTLING_SECONDS = 50

    def test_the_shop_returns_with_its_books_under_the_unit_of_the_manual(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-"))).resolve()
        folder.chmod(0o755)
        lib, programs, project = folder / "lib", dynamic_user.usable_programs(folder), folder / "skerry.yaml"
        dynamic_user.give(create_repository(self, folder / "repository"))
        backup = {"directory": str(lib / "skerry-backups"), "schedule": "@every 3s", "keep": 2,
                  "restic": {"repository": "repository", "password": "${RESTIC_PASSWORD}"}}
        shop = on_events.SHOP.read_text().replace("mode: sync", f"mode: {self.MODE}")
        project.write_text(f"{shop}\nbackup: {json.dumps(backup)}\n")
        with Unit(project, programs, lib) as self.shop:
            if self.MODE == "events":
                on_events.wait_for_copies(self.shop)
            with self.buying():
                self.wait_for_purchases(8)
                acknowledged = {location.rsplit("/", 1)[1] for location in list(self.kept.values())}
                # The next one to be reported may have been cut before those purchases.
                wanted = self.shop.output().count("saved and verified") + 2
                self.shop.process.wait_for(rf"(?s)(?:saved and verified.*?){{{wanted}}}sent 2")
            self.shop.kill()
        shutil.rmtree(lib)

        early = Unit(project, programs, lib).start()
        with early.process:
            self.assertEqual(early.process.wait(LIMIT_SECONDS), 1)
        self.assertIn(f"is empty, although {folder}/repository has backups of it", early.output())
        if self.MODE != "events":
            shutil.rmtree(lib)
        unit = Unit(project, programs, lib)
        self.assertIn("registry, broker, 6 databases", unit.follow("backups.md", "## Restore on a new server"))
        with unit as self.shop:
            books.wait_until_they_add_up(unit.data, self.SETTLING_SECONDS)
            self.assertEqual(acknowledged - set(books.completed(unit.data)), set())
            self.assertEqual(ctl("dlq", "list", "--data", unit.data, SKERRY_KAFKA=""), "no dead letters\n")
            unit.process.wait_for(r"removed the expired backup \S+ from the repository")


if __name__ == "__main__":
    running.main()
