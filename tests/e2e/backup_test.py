# SPDX-License-Identifier: Apache-2.0
"""`skerry backup` and `skerry restore`: what they save, what they refuse, and what an interruption leaves.
tests/conformance/backup audits the restored shop."""

import concurrent.futures
import contextlib
import hashlib
import json
import os
import re
import shutil
import signal
import sqlite3
import subprocess
import threading
import unittest
from pathlib import Path
from tempfile import TemporaryDirectory

import dynamic_user
import running
from console import ctl
from running import LIMIT_SECONDS, Process, Running, wait_until
from standalone import binary, environment


def skerry(*words, code=0, through=()):
    done = subprocess.run([*through, binary("skerry"), *words], capture_output=True, text=True, errors="replace",
                          timeout=LIMIT_SECONDS, env=environment(), check=False)
    assert done.returncode == code, done
    return done.stdout + done.stderr


def contents(folder):
    return {path.relative_to(folder): path.read_bytes() for path in folder.rglob("*")
            if path.is_file() and path.name != "lock"}


def count_in(path):
    with contextlib.closing(sqlite3.connect(path)) as database:
        return database.execute("select n from counter").fetchone()[0]


def is_locked(path):
    with contextlib.closing(sqlite3.connect(path, timeout=0)) as database:
        try:
            database.execute("begin immediate")
        except sqlite3.OperationalError:
            return True
    return False


def rewrite_manifest(backup, **changes):
    """With checksums that match the files as they are now."""
    manifest = json.loads((backup / "manifest.json").read_text()) | changes
    for entry in manifest["entries"]:
        if entry["sha256"]:
            entry["sha256"] = hashlib.sha256((backup / "data" / entry["path"]).read_bytes()).hexdigest()
    text = json.dumps(manifest).encode()
    (backup / "manifest.json").write_bytes(text)
    (backup / "manifest.sha256").write_text(hashlib.sha256(text).hexdigest())


def damage(path, at):
    with path.open("r+b") as file:
        file.seek(at)
        file.write(b"\xee" * 4)


class WithFolders(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(TemporaryDirectory(prefix="skerry-e2e-"))).resolve()
        self.data, self.backups, self.restored = (self.folder / name for name in ("data", "backups", "restored"))
        self.service = self.data / "services/a"
        self.service.mkdir(parents=True)
        (self.data / "stores.json").write_text("{}")

    def database(self, name, journal="wal"):
        database = sqlite3.connect(self.service / name, isolation_level=None, check_same_thread=False,
                                   timeout=LIMIT_SECONDS)
        self.addCleanup(database.close)
        database.executescript(f"pragma journal_mode = {journal}; create table counter as select 1 n")
        return database

    def back_up(self, *words, **options):
        return skerry("backup", self.backups, "--data", self.data, *words, **options)

    def restore(self, backup=None, **options):
        return skerry("restore", backup or self.backups, "--data", self.restored, **options)

    def taken(self):
        return sorted(self.backups.glob("*Z"))

    def project(self, **sections):
        (self.folder / "skerry.yaml").write_text(json.dumps({"services": [], **sections}))
        return self.folder / "skerry.yaml"

    def system(self, data=None, **sections):
        return Running(self.project(**sections), running.EndToEnd.binaries, data=data or self.data)

    def refusal_to_start(self):
        system = self.system(self.restored).start()
        with system.process:
            self.assertEqual(system.process.wait(LIMIT_SECONDS), 1)
        return system.output()


class Contents(WithFolders):
    def test_all_databases_are_from_one_moment_although_transactions_wait_for_each_other(self):
        first, second, third = (self.database(name) for name in "abc")
        done = threading.Event()

        def write():
            while not done.is_set():
                third.execute("begin immediate")
                for database in (first, second, third):
                    database.execute("update counter set n = n + 1")
                third.execute("commit")
                first.execute("select * from counter").fetchall()

        with concurrent.futures.ThreadPoolExecutor() as pool:
            writer = pool.submit(write)
            try:
                for _ in range(3):
                    committed = count_in(self.service / "c")
                    self.back_up()
                    counts = {count_in(self.taken()[-1] / "data/services/a" / name) for name in "abc"}
                    self.assertEqual(len(counts), 1, counts)
                    self.assertGreaterEqual(counts.pop(), committed)
            finally:
                done.set()
            writer.result()

    def test_files_links_and_databases_of_any_program_come_back(self):
        self.database("old style?.sqlite3", journal="delete")
        own = self.database("own.db")
        own.create_collation("backwards", lambda a, b: (a < b) - (a > b))
        own.executescript("create table t (k text collate backwards primary key) without rowid;"
                          "insert into t values ('a'), ('b'), ('c')")
        script = self.service / os.fsdecode(b"caf\xe9 100%.sh")
        script.write_text("true")
        script.chmod(0o750)
        os.utime(script, (1000, 1000))
        (self.service / "current").symlink_to("own.db")
        (self.service / "empty").touch()
        (self.service / "uploads").mkdir()
        os.mkfifo(self.service / "pipe")
        (self.folder / "volume").mkdir()
        self.database(self.folder / "volume/b.db")
        (self.data / "services/b").symlink_to(self.folder / "volume")
        output = self.back_up()
        self.assertIn("writes to services/a/old style?.sqlite3 waited", output)
        self.assertEqual(output.count("warning"), 1, output)
        before = contents(self.backups)
        self.assertIn("is intact (3 databases", skerry("backup", "verify", self.backups))
        (self.restored / "lost+found").mkdir(parents=True)
        self.restore()
        self.assertEqual(contents(self.backups), before)
        self.assertEqual(self.taken()[0].stat().st_mode & 0o777, 0o700)
        copy = self.restored / "services/a"
        self.assertEqual(set(os.listdir(copy)), set(os.listdir(self.service)) - {"pipe", "own.db-wal", "own.db-shm"})
        status = (copy / script.name).stat()
        self.assertEqual((status.st_mode & 0o777, status.st_mtime, status.st_size), (0o750, 1000, 4))
        self.assertEqual(os.readlink(copy / "current"), "own.db")
        (self.folder / "volume").rename(self.folder / "unmounted")
        self.assertEqual([count_in(copy / name) for name in ("current", "old style?.sqlite3", "../b/b.db")], [1] * 3)
        self.assertIn("mount its disk", self.back_up(code=1))

    def test_damaged_uploads_are_saved_as_they_are_and_the_last_good_copy_stays(self):
        self.database("upload", journal="delete").close()
        self.back_up()
        good, = self.taken()
        whole = (self.service / "upload").read_bytes()
        damage(self.service / "upload", 4096)
        for name, content in {"cut.db": whole[:5000], "header": whole[:16], "noise": whole[:16] + b"x" * 9000}.items():
            (self.service / name).write_bytes(content)
        for _ in range(2):
            self.assertEqual(self.back_up("--keep", "1").count("saved as a plain file"), 4)
        self.assertEqual(self.taken()[:-1], [good])
        self.restore()
        self.assertEqual(contents(self.restored), contents(self.data))
        for at in range(16, 100):
            (self.service / f"byte-{at}").write_bytes(whole[:at] + b"\xee" + whole[at + 1:])
        self.back_up()
        with self.system(backup={"directory": "scheduled"}):
            wait_until("the problem", lambda: "lacks a good copy" in ctl("status", "--data", self.data))

    def test_a_file_that_is_rewritten_is_whole_or_reported_and_one_that_grows_is_whole(self):
        state, log = (self.enterContext((self.service / name).open("wb", buffering=0)) for name in ("state", "log"))
        state.write(b"0" * 16)
        log.write(b"line\n")
        done = threading.Event()

        def write():
            """The halves never agree until it ends."""
            count = 0
            while not done.wait(0.001):
                count += 1
                os.pwrite(state.fileno(), b"%08d" % count, 0)
                log.write(b"line\n")
            os.pwrite(state.fileno(), b"%08d" % count, 8)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(write)
            try:
                output = wait_until("a warning", lambda: re.findall(r"(\S+) may be unusable", self.back_up()))
            finally:
                done.set()
        self.assertEqual(output, ["services/a/state"])
        self.assertNotIn("warning", self.back_up())

    def test_an_empty_file_hides_no_other_and_an_empty_database_is_reported(self):
        for name, text in (("trade", ""), ("trade-journal", "sold"), ("lost.db", "")):
            (self.service / name).write_text(text)
        self.assertIn("lost.db is empty", skerry("backup", self.backups, "--data", self.data))
        self.assertEqual([path.read_text() for path in self.backups.rglob("trade-journal")], ["sold"])

    def test_a_database_outside_the_data_directory_must_be_moved_back_before_a_start(self):
        outside = self.folder / "outside.db"
        self.database(outside)
        with self.system(services=[{"name": "hello", "program": "hello", "env": {"SKERRY_DATABASE": str(outside)}}]):
            self.back_up()
        self.assertIn(f"such as {outside}", self.restore())
        self.assertIn(f"such as {outside}", self.refusal_to_start())
        self.assertEqual(count_in(Path(f"{self.restored}/elsewhere{outside}").rename(self.folder / "moved.db")), 1)
        with self.system(self.restored):
            pass

    def test_what_is_excluded_is_neither_locked_nor_saved(self):
        self.database("a.db")
        self.database("cache.db").executescript("pragma locking_mode = exclusive; update counter set n = 2")
        (self.service / "thumbnails").mkdir()
        (self.service / "thumbnails/1").touch()
        self.assertRegex(self.back_up("--lock-timeout", "0", code=1), "cache.db.*exclude that database")
        self.assertIn("begins with services/", self.back_up("--exclude", "etcd", code=2))
        with self.system(backup={"directory": "backups", "exclude": "services/*/cache.db"}) as system:
            system.process.wait_for("saved and verified")
        self.assertIn("excludes", self.back_up("--exclude", f"{self.service}/thumb*"))
        self.restore()
        self.assertEqual(os.listdir(self.restored / "services/a"), ["a.db"])

    def test_data_beside_the_project_is_saved_or_reported(self):
        for name in ("instance", "certificates"):
            (self.folder / name).mkdir()
        self.database(self.folder / "instance/app.db")
        acme = {"hosts": ["shop.example"], "storage": "certificates", "accept_terms": True,
                "directory": f"https://{running.free_address()}/"}
        sections = {"services": [{"name": "web", "command": ["true"], "once": True}],
                    "gateway": {"tls": {"acme": acme}}}

        def missing(**more):
            with self.system(**sections, **more):
                return re.findall(r"(\S+) is not in the backup; name it in backup.include", self.back_up())

        self.assertEqual(missing(), [f"{self.folder}/instance/app.db"])
        self.assertEqual(missing(backup={"directory": "other", "include": "instance"}), [])
        saved = os.listdir(f"{self.taken()[-1]}/data/elsewhere{self.folder}")
        self.assertEqual(set(saved), {"certificates", "instance"})

    def test_a_restored_system_has_the_keys_but_not_the_instances_of_the_original(self):
        with self.system(services=[{"name": "hello", "program": "hello"}], platform={"mtls": True}) as original:
            running.etcdctl(original.endpoints["etcd"], "put", "key", "before")
            gateway, = wait_until("the gateway is registered", lambda: original.instances("gateway"))
            (self.service / "registry-cache.json").write_text("{}")
            self.back_up()
            running.etcdctl(original.endpoints["etcd"], "put", "key", "after")
            self.assertIn("already holds data", skerry("restore", self.backups, "--data", self.data, code=1))
        self.restore()
        self.assertEqual([*self.restored.rglob("registry-cache.json"), *self.restored.glob("endpoints*")], [])
        with self.system(self.restored, platform={"mtls": True}) as copy:
            keys = running.etcdctl(copy.endpoints["etcd"], "get", "--prefix", "")
        self.assertIn("key\nbefore", keys)
        self.assertNotIn(gateway, keys)
        self.assertRegex((self.restored / "kafka/restored_at").read_text(), r"^\d{4}-.*Z$")
        self.assertEqual(contents(self.restored / "mtls/authority"), contents(self.data / "mtls/authority"))


class Refusals(WithFolders):
    def test_a_damaged_or_newer_backup_restores_nothing(self):
        self.database("a.db")
        with self.system() as system:
            running.etcdctl(system.endpoints["etcd"], "put", "key", "value")
        self.back_up()
        copy = self.backups / "29990101T000000.000Z"
        database = copy / "data/services/a/a.db"

        def damaged_from_the_start(pattern, at):
            damage(next(copy.rglob(pattern)), at)
            rewrite_manifest(copy)

        for message, change in {
            "is damaged: services/a/a.db does not match its checksum": lambda: damage(database, 5000),
            "a.db has 10 bytes instead of 8192": lambda: os.truncate(database, 10),
            "a.db is missing": database.unlink,
            "manifest.json does not match": lambda: damage(copy / "manifest.json", 30),
            "manifest.json: No such file": (copy / "manifest.json").unlink,
            f"is damaged: {database}": lambda: damaged_from_the_start("a.db", 4096),
            r"is damaged.*\.wal": lambda: damaged_from_the_start("*.wal", 52),
            r"is damaged.*\.log": lambda: damaged_from_the_start("*.log", 52),
            "a newer Skerry.*version 99.0.0": lambda: rewrite_manifest(copy, version="99.0.0"),
            "a newer Skerry.*format 2": lambda: rewrite_manifest(copy, format=2),
        }.items():
            with self.subTest(message):
                shutil.rmtree(copy, ignore_errors=True)
                shutil.copytree(self.taken()[0], copy)
                change()
                self.assertRegex(skerry("backup", "verify", self.backups, code=1), message)
                self.assertRegex(self.restore(code=1), message)
                self.assertFalse(self.restored.exists())
        self.assertRegex(skerry("backup", "list", self.backups), f"{copy.name} +unreadable")

    def test_a_damaged_original_displaces_no_backup(self):
        self.database("a.db").close()
        self.back_up()
        before = contents(self.backups)
        damage(self.service / "a.db", 4096)
        self.assertRegex(self.back_up("--keep", "1", code=1), "the original may be damaged.*a.db")
        self.assertEqual(contents(self.backups), before)

    def test_wrong_directories(self):
        self.assertIn("not the data directory", skerry("backup", self.backups, "--data", self.folder, code=1))
        self.assertIn("inside the data directory", skerry("backup", self.data / "b", "--data", self.data, code=2))
        self.assertIn("holds no backups", self.restore(self.folder, code=1))
        self.assertEqual(os.listdir(self.folder), ["data"])
        self.back_up()
        self.restore()
        (self.restored / "services/a/newer").write_text("work")
        before = contents(self.restored)
        self.assertIn("already holds data", self.restore(code=1))
        self.assertEqual(contents(self.restored), before)
        skerry("backup", self.backups, "--data", self.restored, "--keep", "1")
        self.assertIn("several data directories", self.restore(code=1))

    def test_a_full_disk(self):
        volume = self.folder / "volume"
        volume.mkdir()
        script = 'mount -t tmpfs -o size=1m none "$0" && "$@"; code=$?; echo left: $(ls -A "$0"); exit $code'
        small = ("unshare", "--map-root-user", "--mount", "sh", "-c", script, volume)
        if subprocess.run([*small, "true"], check=False, capture_output=True).returncode != 0:
            self.skipTest("this user may not mount a file system")  # tidy: allow(skip) containers often forbid it
        (self.service / "large").write_bytes(bytes(2 << 20))
        self.back_up()
        self.assertRegex(skerry("backup", volume, "--data", self.data, code=1, through=small),
                         "left: lock\n.*too full.*needs 2.0 MiB")
        self.assertRegex(skerry("restore", self.backups, "--data", volume, code=1, through=small), "left:\n.*too full")

    def test_pruning_makes_room_on_a_full_disk(self):
        self.database("a.db")
        for _ in range(3):
            self.back_up()
        names = [backup.name for backup in self.taken()]
        shutil.copytree(self.backups, self.folder / "damaged")
        damage(self.folder / "damaged" / names[-1] / "data/services/a/a.db", 5000)
        self.assertIn("is damaged", skerry("backup", "prune", self.folder / "damaged", "--keep", "1", code=1))
        self.assertEqual(len(list((self.folder / "damaged").glob("*Z"))), 3)
        volume = self.folder / "volume"
        volume.mkdir()
        script = ('mount -t tmpfs -o size=1m none "$0" && cp -a "$1"/* "$0" && shift || exit 1; '
                  'cat /dev/zero >"$0/filler"; "$@"; echo left: $(ls "$0")')
        full = ("unshare", "--map-root-user", "--mount", "sh", "-c", script, volume, self.backups)
        if subprocess.run([*full, "true"], check=False, capture_output=True).returncode != 0:
            self.skipTest("this user may not mount a file system")  # tidy: allow(skip) containers often forbid it
        self.assertIn("run skerry backup prune", skerry("backup", volume, "--data", self.data, through=full))
        self.assertIn(f"left: {names[-1]} filler", skerry("backup", "prune", volume, "--keep", "1", through=full))


class UnderTheUnit(WithFolders):
    def test_what_root_saves_and_restores_belongs_to_the_user_of_the_system(self):
        self.folder.chmod(0o755)
        lib, programs = self.folder / "lib", dynamic_user.usable_programs(self.folder)
        self.data, self.backups = lib / "skerry", lib / "skerry-backups"
        without_logins = {"SKERRY_SERVICE_TOKEN": "none"}
        with dynamic_user.Unit(self.project(), programs, lib, **without_logins) as unit:
            running.etcdctl(unit.endpoints["etcd"], "put", "key", "saved")
            self.back_up()
            running.etcdctl(unit.endpoints["etcd"], "put", "key", "later")
        first, = self.taken()
        unit.follow("backups.md", "## Restore on the same server")
        self.assertTrue(self.data.is_symlink())
        with dynamic_user.Unit(self.project(), programs, lib, **without_logins) as unit:
            self.assertIn("saved", running.etcdctl(unit.endpoints["etcd"], "get", "key"))
        # systemd changes no owner inside a directory that has the right one.
        subprocess.run(["find", f"{self.data}/", "-mindepth", "1", "-delete"], check=True)
        skerry("restore", self.backups, "--data", self.data)
        project = self.project(backup={"directory": str(self.backups), "schedule": "@every 1s", "keep": 1})
        with dynamic_user.Unit(project, programs, lib, **without_logins) as unit:
            self.assertIn("saved", running.etcdctl(unit.endpoints["etcd"], "get", "key"))
            unit.process.wait_for(f"removed the expired backup {first.name}")


class Interruptions(WithFolders):
    # A write beyond this size kills the program, or fails if the signal is ignored.
    KILLED = ("prlimit", "--fsize=100000", "--core=0")
    FAILING = ("env", "--ignore-signal=XFSZ", *KILLED)

    def test_a_write_that_fails_or_kills_leaves_nothing_that_looks_complete(self):
        self.database("a.db").execute("create table large as select zeroblob(200000)")
        self.back_up()
        before, taken = contents(self.backups), self.taken()
        self.assertIn("cannot copy", self.back_up("--keep", "1", code=1, through=self.FAILING))
        self.assertEqual(contents(self.backups), before)
        self.back_up("--keep", "1", code=-signal.SIGXFSZ, through=self.KILLED)
        self.assertEqual(self.taken(), taken)

        self.assertIn("File too large", self.restore(code=1, through=self.FAILING))
        self.assertFalse(self.restored.exists())
        self.restore(code=-signal.SIGXFSZ, through=self.KILLED)
        self.assertIn("run skerry restore again", self.refusal_to_start())
        self.restore()
        self.assertEqual(contents(self.restored), contents(taken[0] / "data"))

    def suspended_in_its_pause(self):
        """A backup that has locked a.db, and is waiting for z.db."""
        self.writer, self.obstacle = self.database("a.db"), self.database("z.db")
        self.obstacle.execute("begin immediate")

        def attempt():
            backup = Process([binary("skerry"), "backup", self.backups, "--data", self.data, "--lock-timeout", "0"])
            self.addCleanup(backup.close)
            wait_until("the pause", lambda: is_locked(self.service / "a.db") or backup.poll() is not None)
            backup.send_signal(signal.SIGSTOP)
            wait_until("it stands", lambda: backup.poll() is not None or running.process_status(backup.pid)[0] == "T")
            return backup if is_locked(self.service / "a.db") else backup.kill()

        return wait_until("a backup is caught in its pause", attempt)

    def test_kill_9_ends_the_pause(self):
        self.suspended_in_its_pause().kill()
        self.assertFalse(is_locked(self.service / "a.db"))
        self.assertEqual(self.taken(), [])
        self.assertIn("z.db: database is locked", self.back_up("--lock-timeout", "0", code=1))
        self.obstacle.execute("commit")
        self.back_up()
        self.assertEqual(set(os.listdir(self.backups)), {self.taken()[0].name, "lock"})

    def test_a_backup_that_is_suspended_in_its_pause_dies(self):
        backup = self.suspended_in_its_pause()
        self.writer.execute("update counter set n = 2")
        self.assertEqual(backup.wait(LIMIT_SECONDS), -signal.SIGKILL)

    def test_a_second_backup_is_refused(self):
        self.database("a.db").execute("begin immediate")
        with Process([binary("skerry"), "backup", self.backups, "--data", self.data]) as first:
            first.wait_until("it has begun", (self.backups / ".unfinished").exists)
            self.assertIn("another backup", self.back_up(code=1))
            self.assertTrue((self.backups / ".unfinished").exists())


class Schedule(WithFolders):
    def test_old_backups_expire_and_a_failure_is_a_problem_until_one_succeeds(self):
        self.backups.write_text("in the way")
        with self.system(backup={"directory": "backups", "schedule": "@every 1s", "keep": 2}) as system:
            wait_until("the problem", lambda: "cannot create the directory" in ctl("status", "--data", self.data))
            self.backups.unlink()
            oldest = system.process.wait_for(r"saved and verified \S+/(\S+)")[1]
            system.process.wait_for(f"removed the expired backup {oldest}")
            wait_until("its end", lambda: "backup failed" not in ctl("status", "--data", self.data))
            self.assertEqual(system.stop(), 0)
        names = [backup["name"] for backup in json.loads(skerry("backup", "list", self.backups, "--json"))]
        self.assertNotIn(oldest, names)
        self.assertIn(len(names), (2, 3))

    def test_a_start_makes_up_for_a_missed_backup_only(self):
        self.back_up()
        rewrite_manifest(self.taken()[0], taken_at="2001-01-01T00:00:00.000Z")
        (self.folder / "notes").write_text("kept")
        section = {"directory": "backups", "schedule": "0 0 29 2 *", "include": "notes"}
        with self.system(backup=section) as system:
            system.process.wait_for("saved and verified")
        self.assertEqual(next(self.backups.rglob("notes")).read_text(), "kept")
        with self.system(backup=section) as system:
            gauge = re.compile(rb"\nskerry_backup_last_success_timestamp_seconds [1-9]")
            wait_until("the backup's time", lambda: gauge.search(system.request("GET", "/metrics", to="admin").body))
            ctl("status", "--data", self.data)
        self.assertEqual(len(self.taken()), 2)

    def test_mistakes_in_the_section(self):
        for key, value in {"schedule": "daily", "zone": "Mars/Base", "keep": 0, "directory": "",
                           "exclude": "kafka"}.items():
            self.assertIn(f"backup.{key}", skerry("check", self.project(backup={"directory": "b", key: value}), code=2))
        sections = {"platform": {"database": "postgres://127.0.0.1:1/shop"},
                    "services": [{"name": "a", "command": "true"}]}
        for partial in (False, True):
            output = skerry("check", self.project(backup={"directory": "b", "partial": partial}, **sections))
            self.assertEqual("every backup will be refused" in output, not partial, output)


if __name__ == "__main__":
    running.main()
