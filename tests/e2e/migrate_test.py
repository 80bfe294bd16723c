# SPDX-License-Identifier: Apache-2.0
"""`skerry migrate`: systems with unfinished work go on after a move, and what is refused. The targets are PostgreSQL
and Skerry's own servers; tests/conformance/backup has Apache Kafka and etcd."""

import contextlib
import json
import os
import shutil
import signal
import sqlite3
import subprocess
import sys
import unittest
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import books
import on_events
import postgres_server
import running
from backup_test import contents, skerry
from console import ctl
from on_events import kcat
from running import LIMIT_SECONDS, Process, Running, etcdctl, wait_until
from standalone import binary, environment

sys.path.append(str(running.ROOT / "tests/conformance/kafka"))
from wire_client import EAGER_COMPACTION, WireClient  # noqa: E402

# Below the minute after which a saga repeats its command, which would hide a lost event.
SETTLING_SECONDS = 50
PSQL = postgres_server.PROGRAMS / "psql"


@contextlib.contextmanager
def server(kind: str, data: Path, *options: str, through: tuple[str, ...] = ()) -> Iterator[str]:
    """Yields the address of `skerry kafka` or `skerry etcd`."""
    port = running.free_ports(1)[0]
    command = [*through, binary("skerry"), kind, "--data", str(data), "--listen", f"127.0.0.1:{port}", *options]
    with Process(command, env=environment()) as process:
        process.wait_for_port(port)
        yield f"127.0.0.1:{port}"


def records(address: str, topic: str) -> list[dict[str, Any]]:
    lines = kcat(address, "-C", "-e", "-J", "-t", topic, "-X", "fetch.wait.max.ms=10").splitlines()
    return [json.loads(line.decode("latin-1")) | {"broker": None} for line in lines]


def produce(address: str, topic: str, lines: str, *options: str) -> None:
    subprocess.run(["kcat", "-b", address, "-P", "-t", topic, "-K", ":", "-Z", *options], input=lines.encode(),
                   check=True, timeout=LIMIT_SECONDS)


def end_of(address: str, topic: str) -> int:
    found = subprocess.run(["kcat", "-b", address, "-Q", "-t", f"{topic}:0:-1"], capture_output=True, check=False,
                           timeout=LIMIT_SECONDS)
    return int(found.stdout.split()[-1]) if found.returncode == 0 else 0


class WithTargets(unittest.TestCase):
    postgres: postgres_server.PostgresServer

    @classmethod
    def setUpClass(cls) -> None:
        cls.postgres = cls.enterClassContext(postgres_server.PostgresServer())

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(TemporaryDirectory(prefix="skerry-e2e-"))).resolve()
        self.data, self.project = self.folder / "data", self.folder / "skerry.yaml"
        self.project.write_text("services: []\n")

    def start_kafka(self) -> str:
        return self.enterContext(server("kafka", self.folder / "new-kafka", "--group-initial-delay-ms=0"))

    def start_etcd(self) -> str:
        return "http://" + self.enterContext(server("etcd", self.folder / "new-etcd"))

    def command(self, *words: str) -> list[str]:
        return ["migrate", str(self.project), "--data", str(self.data), *words]

    def migrate(self, *words: str, code: int = 0) -> str:
        before = contents(self.data)
        output: str = skerry(*self.command(*words), code=code)
        changed = {str(path) for path, _ in contents(self.data).items() ^ before.items()}
        self.assertLessEqual(changed, {"moved.json"} if "both sides are equal" in output else set())
        self.assertNotIn(self.postgres.password, output)
        return output

    def sql(self, script: str) -> str:
        return subprocess.check_output([PSQL, "-XqAt", "-c", script, self.postgres.url], text=True,
                                       timeout=LIMIT_SECONDS).strip()

    def system(self, command: str = "dev", **variables: str) -> Running:
        return Running(self.project, running.EndToEnd.binaries, ["--output", "text"], data=self.data, command=command,
                       environment={"DATABASE_PASSWORD": self.postgres.password, **variables})

    def follow_last_line(self, output: str) -> None:
        [line] = (line for line in output.splitlines() if "put this into" in line)
        with self.project.open("a") as file:
            file.write(line[line.index("platform: "):] + "\n")


class Systems(WithTargets):
    def orders(self, shop: Running, count: int) -> set[str]:
        body = {"user_id": "u1", "items": [{"sku": "SKU-1929", "quantity": 1}]}
        return {shop.request("POST", "/api/orders", body).json["order_id"] for _ in range(count)}

    def test_the_shop_finishes_its_orders_on_the_new_engines(self) -> None:
        kafka, etcd = self.start_kafka(), self.start_etcd()
        targets = ("--database", self.postgres.url, "--kafka", kafka, "--etcd", etcd)
        on_events.project(self.folder)
        keys, document = self.folder / "keys", self.folder / "document.json"
        keys.write_text(ctl("config", "keygen"))
        with self.system() as shop:
            on_events.wait_for_copies(shop)
            accepted = self.orders(shop, 5)
            books.wait_until_they_add_up(self.data, SETTLING_SECONDS)
            for text in ('{"password": "${secret:WORD}"}', '{"password": "${secret:WORD}", "n": 2}'):
                document.write_text(text)
                ctl("config", "put", "mail", str(document), "--etcd", shop.endpoints["etcd"], "--key-file", str(keys),
                    WORD="sesame")
            history = ctl("config", "history", "mail", "--etcd", shop.endpoints["etcd"])
            self.assertIn("still running", skerry(*self.command(*targets), code=1))
            ctl("stop", "payment", "--data", str(self.data))
            accepted |= self.orders(shop, 5)
            wait_until("the commands wait",
                       lambda: len(records(shop.endpoints["kafka"], "shop.payment.commands")) >= 10)
            # A crash leaves these orders anywhere on their way, and the write-ahead logs unmerged.
            accepted |= self.orders(shop, 5)
            services = shop.process.children()
            shop.kill()
            wait_until("the services are gone", lambda: not any(map(running.is_alive, services)))

        self.assertIn("would move", self.migrate(*targets, "--dry-run"))
        self.assertEqual(self.sql("select count(*) from pg_namespace where nspname = 'order'"), "0")
        self.assertNotIn(b"shop.", kcat(kafka, "-L"))
        self.assertEqual(etcdctl(etcd, "get", "--prefix", "/"), "")

        self.follow_last_line(self.migrate(*targets))
        self.assertEqual(etcdctl(etcd, "get", "--prefix", "/skerry/services/"), "")
        books.SERVERS[self.data] = self.postgres
        self.assertEqual(len(books.completed(self.data)), 5)
        with self.system() as shop:
            accepted |= self.orders(shop, 5)
            books.wait_until_they_add_up(self.data, SETTLING_SECONDS)
            self.assertEqual(set(books.completed(self.data)), accepted)
            self.assertEqual(on_events.dead_letter_topics(kafka), [])
            self.assertEqual(books.rows(self.data, "payment", "select 1 from skerry_checkpoints where gap_end > 0"), [])
            self.assertIn("is on a server", skerry("ctl", "outbox", "list", "order", "--data", self.data, code=1))
            self.assertEqual(ctl("config", "history", "mail", "--etcd", etcd), history)
            self.assertIn("sesame", ctl("config", "get", "mail", "--decrypt", "--etcd", etcd, "--key-file", str(keys)))
        on_events.project(self.folder)
        for flag, target in zip(targets[::2], targets[1::2], strict=True):
            self.assertIn(f"source of {flag} is out of date", self.migrate(flag, target, "--replace", code=1))
        (self.data / "stores.json").unlink()
        self.assertIn("--replace", self.migrate("--database", self.postgres.url, code=1))
        self.assertIn("already holds data", self.migrate("--kafka", kafka, code=1))

    def test_a_system_with_credentials_starts_on_the_new_engines_without_a_confirmation(self) -> None:
        self.project.write_text("services: [{name: todo, program: todo}]\n"
                                "gateway: {routes: [{path_prefix: /, service: todo}]}\n")
        with self.system("run") as system:
            self.assertLess(system.request("POST", "/todos", {"owner": "Ada", "title": "milk"}).status, 300)
            ctl("keys", "issue", "ada", "--data", str(self.data), "--etcd", system.endpoints["etcd"])
        self.follow_last_line(
            self.migrate("--database", self.postgres.url, "--kafka", self.start_kafka(), "--etcd", self.start_etcd()))
        with self.system("run") as system:
            self.assertIn(b"milk", system.request("GET", "/todos").body)
            self.assertIn("ada", ctl("keys", "list", "--etcd", system.endpoints["etcd"]))

    def test_retries_and_dead_letters_follow_the_records_of_a_compacted_topic(self) -> None:
        def parcel(text: str, **fields: object) -> None:
            self.assertEqual(courier.request("POST", "/parcels", {"text": text, "key": text[0], **fields}).status, 204)

        def ask(*words: str) -> Any:
            return json.loads(ctl(*words, "--json", "--data", str(self.data), SKERRY_KAFKA=courier.endpoints["kafka"]))

        shutil.copy(running.ROOT / "tests/e2e/courier/skerry.yaml", self.project)
        with server("kafka", self.data / "kafka") as source:
            WireClient(source).create_topic("parcels", EAGER_COMPACTION)
        with self.system() as courier:
            parcel("dead", refusal="no road")
            parcel("retried", fails_once=True)
            parcel("scheduled", later=True)
            for text in ("a1", "a2", "a3"):
                parcel(text)
            wait_until("they have arrived", lambda: "a3" in courier.request("GET", "/parcels").json)
            wait_until("one waits", lambda: ask("retries", "list", "courier")["events"])
            wait_until("one is dead", lambda: ask("dlq", "list", "parcels", "courier")["letters"])
            ask("group", "pause", "courier")
            parcel("unread")
            wait_until("it is sent", lambda: end_of(courier.endpoints["kafka"], "parcels") == 6)
        with server("kafka", self.data / "kafka", "--maintenance-interval-ms=10") as source:
            wait_until("it is compacted", lambda: [one["offset"] for one in records(source, "parcels")] == [0, 1, 4, 5])
        # As a request that has committed just before a crash leaves it.
        with contextlib.closing(sqlite3.connect(self.data / "services/courier/courier.db")) as database, database:
            database.execute("insert into skerry_outbox (created_at, record) select 0, record from skerry_scheduled")
            database.execute("delete from skerry_scheduled")

        kafka = self.start_kafka()
        self.assertRegex(self.migrate("--kafka", kafka, code=1), "skerry_(attempts|retries) names a record")
        self.follow_last_line(self.migrate("--kafka", kafka, "--database", self.postgres.url))
        self.assertEqual([(one["offset"], one["key"]) for one in records(kafka, "parcels")],
                         [(2, "d"), (3, "r"), (4, "a"), (5, "u")])
        [letter] = records(kafka, "parcels.courier.dlq")
        self.assertEqual(letter["headers"][letter["headers"].index("dlq_offset") + 1], "2")
        self.assertEqual(self.sql("select record_offset from courier.skerry_retries"), "3")
        # The courier's script leaves the numbering to SQLite.
        self.sql("alter table courier.seen alter n add generated always as identity (start 100)")
        with self.system() as courier:
            ask("group", "resume", "courier")
            self.assertEqual(ask("retries", "send", "courier", "--all", "--database", self.postgres.url), {"count": 1})
            wait_until("the rest arrives", lambda: len(courier.request("GET", "/parcels").json) >= 6)
            self.assertEqual(sorted(courier.request("GET", "/parcels").json),
                             ["a1", "a2", "a3", "retried", "scheduled", "unread"])
            wait_until("none waits", lambda: self.sql("select count(*) from courier.skerry_retries") == "0")
            self.assertEqual(ask("dlq", "discard", "parcels", "courier", "--all"), {"discarded": 1})


class Records(WithTargets):
    def test_records_keep_everything_and_a_killed_run_goes_on(self) -> None:
        with server("kafka", self.data / "kafka") as source:
            client = WireClient(source)
            client.create_topic("long", {"retention.ms": "777777777"})
            produce(source, "long", "".join(f"{n}:{n}\n" for n in range(120_000)),
                    "-z", "lz4", "-H", "a=1", "-H", "a=2")
            client.delete_records("long", 90_000)
            client.create_topic("table", {"cleanup.policy": "compact"})
            produce(source, "table", "k:v\nk:\n")
            client.create_topic("drained")
            produce(source, "drained", "k:v\n")
            client.delete_records("drained", 1)
            client.create_topic("large", {"max.message.bytes": "4000000"})
            produce(source, "large", "k:" + "x" * 3_000_000, "-X", "message.max.bytes=4000000")
            expected = {topic: records(source, topic) for topic in ("long", "table", "drained", "large")}
            self.assertIn("still running", self.migrate("--kafka", source, code=1))
        kafka = self.start_kafka()
        for by, reached in ((signal.SIGINT, 1), (signal.SIGKILL, 90_001)):
            with Process([binary("skerry"), *self.command("--kafka", kafka)], env=environment()) as run:
                wait_until("the copy is under way",
                           lambda reached=reached: end_of(kafka, "long") >= reached, interval=0)
                run.stop(by)
                if by == signal.SIGINT:
                    self.assertRegex(run.output(), "interrupted|put this into")
        self.assertIn("4 topics, 30003 records", self.migrate("--kafka", kafka))
        for topic, wanted in expected.items():
            self.assertTrue(records(kafka, topic) == wanted, topic)
        self.assertEqual(end_of(kafka, "drained"), 1)
        client = WireClient(kafka)
        self.assertEqual(client.setting("long", "retention.ms"), "777777777")
        self.assertEqual(client.setting("table", "cleanup.policy"), "compact")
        produce(kafka, "drained", "k:v\n")
        self.assertIn("already holds data: drained[0]", self.migrate("--kafka", kafka, code=1))

    def test_keys_of_other_programs_stay_and_none_is_overwritten(self) -> None:
        with server("etcd", self.data / "etcd") as source:
            for key in ("/skerry/api-keys/a", "own"):
                etcdctl(source, "put", key, "1")
        etcd = self.start_etcd()
        etcdctl(etcd, "put", "foreign", "2")
        for key in ("own", "/skerry/other"):
            etcdctl(etcd, "put", key, "2")
            self.assertIn(f"the key {key} is not as in the source", self.migrate("--etcd", etcd, code=1))
            etcdctl(etcd, "del", key)
        for _ in range(2):
            self.assertIn("2 keys moved", self.migrate("--etcd", etcd))
        self.assertEqual(etcdctl(etcd, "get", "--prefix", "").split(),
                         ["/skerry/api-keys/a", "1", "foreign", "2", "own", "1"])

    def test_a_key_that_was_deleted_on_the_target_stays_deleted_unless_the_move_was_unfinished(self) -> None:
        with server("etcd", self.data / "etcd") as source:
            for key in "ab":
                etcdctl(source, "put", f"/skerry/api-keys/{key}", "1")
        etcd = self.start_etcd()
        self.migrate("--etcd", etcd)
        etcdctl(etcd, "del", "/skerry/api-keys/b")
        self.assertIn("/skerry/api-keys/b is not as in the source", self.migrate("--etcd", etcd, code=1))
        etcdctl(etcd, "put", "/skerry/unfinished-move", "")
        self.migrate("--etcd", etcd)
        self.assertEqual(etcdctl(etcd, "get", "--prefix", "--keys-only", "/").split(),
                         ["/skerry/api-keys/a", "/skerry/api-keys/b"])

    def test_the_migrations_of_a_release_that_was_rolled_back_move_too(self) -> None:
        self.project.write_text("services: [{name: moody, program: e2e-moody}]\n")
        self.addCleanup(self.sql, "set client_min_messages = error; drop schema if exists moody cascade")
        with self.system():
            for mood, code in (("misspelt", 1), ("migrating", 0)):
                (self.folder / mood).write_text(f'#!/bin/sh\nMOOD={mood} exec {binary("e2e-moody")} "$@"\n')
                skerry("ctl", "release", "moody", self.folder / mood, "--step-duration", "0s", "--data", self.data,
                       code=code)
            skerry("ctl", "rollback", "moody", "--data", self.data)
        self.migrate("--database", self.postgres.url)
        self.assertEqual(self.sql("select count(*) from moody.more"), "0")

    def test_so_do_those_that_a_later_release_omits(self) -> None:
        self.project.write_text("services: [{name: moody, program: e2e-moody}]\n")
        self.addCleanup(self.sql, "set client_min_messages = error; drop schema if exists moody cascade")
        with self.system():
            for mood, code in (("misspelt", 1), ("migrating", 0), ("later", 0)):
                (self.folder / mood).write_text(f'#!/bin/sh\nMOOD={mood} exec {binary("e2e-moody")} "$@"\n')
                skerry("ctl", "release", "moody", self.folder / mood, "--step-duration", "0s", "--data", self.data,
                       code=code)
                if mood == "migrating":
                    skerry("ctl", "rollback", "moody", "--data", self.data)
        self.migrate("--database", self.postgres.url)
        self.assertEqual(self.sql("select count(*) from moody.more, moody.later"), "0")


SQLITE_SCRIPT = """
create table skerry_migrations as select 1 version, 'first' name;
create table skerry_fills as select 'seeded' name, 'then' filled_at;
create table skerry_job as select 's' service, 'n' name, 'r' revision, '{}' state;
create table skerry_idempotency (caller, id, fingerprint, attempt, leased_until, expires_at, status, response);
create table skerry_task_outbox (position, queue, created_at, hidden_until, claims, id, content_type, headers, body);
create table Items (id integer primary key autoincrement, parent, kind, done, at, day, uid, price, data, doc, tags,
                    note, ratio, twice as (id * 2));
insert into Items (id, parent, kind, done, at, day, uid, price, data, doc, tags, note, ratio) values
  (1, 2, 'new', 1, '2026-01-02 03:04:05', '2026-01-02', '0190c2c8-0000-7000-8000-00000000000a', 1.5, x'00ff5c',
   '{"b":1, "a":2}', '{x,"y z"}', 'tab' || char(9, 10) || '\\N ü', 0.1 + 0.2),
  (2, 1, 'new', 0, '2026-01-02T03:04:05.123456Z', null, x'0190c2c800007000800000000000000b', '2', 'a',
   null, null, '', 1);
insert into Items (id) values (7);
delete from Items where id = 7;
create table kinds as select 'new' name;
create virtual table search using fts5 (text);
"""
POSTGRES_SCRIPT = """
create table if not exists skerry_migrations (version integer, name text);
select count(*) = 0 as pending from skerry_migrations \\gset
\\if :pending
insert into skerry_migrations values (1, 'first');
create table kinds (name text primary key);
insert into kinds values ('seeded');
create domain money2 as numeric(6, 2);
create table items (id bigint generated always as identity primary key, parent bigint references items,
  kind text references kinds, done boolean, at timestamptz, day date, uid uuid unique, price money2, data bytea,
  doc jsonb, tags text[], note varchar(20), ratio float8, twice bigint generated always as (id * 2) stored);
create function mark() returns trigger language plpgsql as 'begin new.note = ''marked''; return new; end';
create trigger mark before insert on items for each row execute function mark();
create materialized view total as select sum(price) from items;
\\endif
"""


class Refusals(WithTargets):
    def make_service(self, name: str) -> Path:
        """A service whose program is psql. It kills the move once, if the file `kill` exists."""
        (self.folder / "schema.sql").write_text(f"set search_path = {name};" + POSTGRES_SCRIPT)
        script = (f'test "$1" = --migrate-only && {PSQL} -Xq1 -v ON_ERROR_STOP=1 -f schema.sql "$SKERRY_DATABASE" '
                  "|| exit 1; if rm kill; then kill -KILL $PPID; fi")
        (self.folder / "migrate.sh").write_text(script)
        self.project.write_text(json.dumps({"services": [{"name": name, "command": ["sh", "migrate.sh"]}]}))
        path = self.data / "services" / name / f"{name}.db"
        path.parent.mkdir(parents=True)
        self.change(path, "pragma journal_mode = wal;" + SQLITE_SCRIPT)
        return path

    def change(self, path: Path, script: str) -> None:
        with contextlib.closing(sqlite3.connect(path)) as database:
            database.executescript(script)

    def test_values_keep_their_meaning_after_a_killed_run(self) -> None:
        self.make_service("typed")
        words = ("--database", self.postgres.url, "--skip-table", "typed.search")
        (self.folder / "kill").touch()
        self.migrate(*words, code=-signal.SIGKILL)
        self.assertEqual(self.sql("select * from typed.kinds"), "seeded")
        self.assertIn("no table search", self.migrate(*words[:2], code=1))
        self.assertIn("4 rows moved to", self.migrate(*words))
        self.assertIn("4 rows already in", self.migrate(*words))
        self.assertEqual(self.sql("set timezone = 'UTC'; select * from typed.items order by id"), (
            '1|2|new|t|2026-01-02 03:04:05+00|2026-01-02|0190c2c8-0000-7000-8000-00000000000a|1.50|\\x00ff5c|'
            '{"a": 2, "b": 1}|{x,"y z"}|tab\t\n\\N ü|0.30000000000000004|2\n'
            "2|1|new|f|2026-01-02 03:04:05.123456+00||0190c2c8-0000-7000-8000-00000000000b|2.00|\\x61||||1|4"))
        self.assertEqual(self.sql("select * from typed.kinds, typed.total"), "new|3.50")
        self.assertEqual(self.sql("select name from typed.skerry_fills where name not like 'skerry%'"), "seeded")
        self.assertEqual(self.sql("select count(*) from pg_constraint where conrelid = 'typed.items'::regclass "
                                  "and contype = 'f'"), "2")
        self.sql("update typed.items set done = true")
        self.assertIn("already holds data in the schema typed", self.migrate(*words, code=1))
        self.migrate(*words, "--replace")
        self.assertEqual(self.sql("select count(*) from typed.items where done"), "1")
        self.assertEqual(self.sql("insert into typed.items default values returning id, note"), "8|marked")

    def test_what_postgres_cannot_hold_is_named_and_nothing_is_copied(self) -> None:
        path = self.make_service("strict")
        words = ("--database", self.postgres.url, "--skip-table", "strict.search")
        original = path.read_bytes()
        for change, text in (("update Items set note = 'a' || char(0) || 'b' where id = 2", "id = 2: it has a NUL"),
                             ("update Items set price = 1.005 where id = 2", "price of the row with id = 2: it would"),
                             ("update Items set at = 'noon' where id = 2", "at of the row with id = 2: invalid input"),
                             ("update Items set uid = x'0190c2c800007000800000000000000b'", "items_uid_key"),
                             ("update Items set kind = 'seeded'", "items_kind_fkey"),
                             ("alter table kinds add colour", "no column colour"),
                             ("insert into skerry_migrations values (2, 'second')", "the migration 'second'")):
            self.change(path, change)
            self.assertIn(text, self.migrate(*words, code=1))
            path.write_bytes(original)
        self.assertEqual(self.sql("select count(*) from strict.items"), "0")
        with Process([sys.executable, "-uc", "import signal, sqlite3, sys; d = sqlite3.connect(sys.argv[1]); "
                      "print(d.execute('select * from kinds').fetchall()); signal.pause()", path]) as user:
            user.wait_for("new")
            self.assertIn(f"process {user.pid} still has", self.migrate(*words, code=1))

    def test_a_value_that_a_type_would_change_is_refused(self) -> None:
        path = self.make_service("exact")
        words = ("--database", self.postgres.url, "--skip-table", "exact.search")
        self.sql("create schema exact")
        for kind, lossy, exact in (("timestamp", "'2024-01-01T10:00:00+02:00'", "'2024-01-01T10:00:00Z'"),
                                   ("time", "'2024-01-01 10:00:00'", "'10:00:00'"), ("money", "1.005", "1.5"),
                                   ("float8", "9007199254740993", "9007199254740992"),
                                   ("name", f"'{'n' * 80}'", "'n'")):
            self.sql(f"drop table if exists exact.x; create table exact.x (v {kind})")
            self.change(path, f"drop table if exists x; create table x (v); insert into x values ({lossy})")
            self.assertIn("would be rounded", self.migrate(*words, "--replace", code=1))
            self.change(path, f"update x set v = {exact}")
            self.migrate(*words, "--replace")

    def test_a_key_that_only_sqlite_numbers_gets_a_warning_whose_remedy_works(self) -> None:
        self.change(self.make_service("keys"), "create table x (id integer primary key); insert into x values (5);"
                                               "create table y (id bigint primary key)")
        self.sql("create schema keys create table x (id integer primary key) create table y (id bigint primary key)")
        words = ("--database", self.postgres.url, "--skip-table", "keys.search")
        _, remedy, _ = self.migrate(*words).split("`")
        self.sql(remedy)
        self.assertNotIn("SQLite numbers", self.migrate(*words, "--replace"))
        self.assertEqual(self.sql("insert into keys.x default values returning id"), "6")

    def test_the_password_may_come_from_the_environment(self) -> None:
        self.make_service("login")
        url = self.postgres.url.replace(f":{self.postgres.password}@", "@")
        self.assertIn("both sides are equal", skerry(*self.command("--database", url, "--skip-table", "login.search"),
                                                     through=("env", f"PGPASSWORD={self.postgres.password}")))

    def test_only_the_way_back_needs_a_confirmation(self) -> None:
        self.make_service("back")
        migrating = self.project.read_text()
        serving = "services: [{name: back, command: [sleep, '600'], health_check: none}]\n"
        self.project.write_text(serving)
        with self.system():
            pass
        self.project.write_text(migrating)
        output = self.migrate("--database", self.postgres.url, "--skip-table", "back.search",
                              "--kafka", self.start_kafka(), "--etcd", self.start_etcd())
        self.project.write_text(serving)
        self.follow_last_line(output)
        with self.system():
            pass
        self.project.write_text(serving)
        with self.system().start().process as refused:
            refused.wait_for("changes from PostgreSQL.*skerry confirm")

    def test_wrong_arguments_and_unreachable_targets(self) -> None:
        self.assertIn("name it with --data", skerry(*self.command("--kafka", "a:1"), code=1))
        self.make_service("lost")
        for words, text in (((), "at least one target"), (("--database", "mysql://a"), "postgres://"),
                            (("--kafka", "a:1", "--schema", "x=y"), "no service named x"),
                            (("--kafka", "a:1", "--timeout", "5"), "--timeout")):
            self.assertIn(text, self.migrate(*words, code=2))
        nobody = running.free_address()
        self.assertIn("leave out --kafka", self.migrate("--kafka", nobody, code=1))
        with server("kafka", self.data / "kafka"), server("etcd", self.data / "etcd"):
            pass
        for flag, target in (("--database", f"postgres://{nobody}/a"), ("--kafka", nobody), ("--etcd", nobody)):
            self.assertIn(f"check {flag}", self.migrate(flag, target, "--timeout=1s", code=1))

    def test_a_full_disk_is_named(self) -> None:
        with server("kafka", self.data / "kafka") as source:
            produce(source, "big", "".join(f"k:{os.urandom(50_000).hex()}\n" for _ in range(40)))
        volume = self.folder / "volume"
        volume.mkdir()
        small = ("unshare", "--map-root-user", "--mount", "sh", "-c",
                 'mount -t tmpfs -o size=3m none "$0" && exec "$@"', str(volume))
        with server("kafka", volume, through=small) as kafka:
            self.assertRegex(self.migrate("--kafka", kafka, "--timeout=1s", code=1), r"cannot write big\[0\].*disk")


if __name__ == "__main__":
    running.main()
