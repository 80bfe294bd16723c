# SPDX-License-Identifier: Apache-2.0
"""Edits a migration under `skerry dev --watch`, and uses `skerry db`. MySQL runs among the conformance tests."""

import contextlib
import fcntl
import os
import re
import select
import socket
import socketserver
import sqlite3
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

from postgres_server import PROGRAMS, PostgresServer
from running import LIMIT_SECONDS, EndToEnd, Running, clean_environment, main, wait_until

PROJECT = """
platform: {{database: "{database}"}}
gateway:
  routes: [{{path_prefix: /notes, service: notes}}]
services:
  - {{name: notes, program: "{program}", working_directory: ., watch: [migrations]}}
"""


class Tunnel(socketserver.ThreadingTCPServer):
    """Forwards a free loopback port to another."""

    daemon_threads = True

    def __init__(self, port: int) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.target = ("127.0.0.1", port)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request: socket.socket, _: object) -> None:
        with contextlib.suppress(ConnectionError), socket.create_connection(self.target) as far:
            other = {request: far, far: request}
            while True:
                for ready in select.select(list(other), [], [])[0]:
                    if not (data := ready.recv(65536)):
                        return
                    other[ready].sendall(data)


class Loop(unittest.TestCase):
    def prepare(self, database="", clients=PROGRAMS):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skerry db ")))
        self.binaries = EndToEnd.binaries.resolve()
        (self.root / "migrations").mkdir()
        (self.root / "skerry.yaml").write_text(PROJECT.format(database=database, program=self.binaries / "e2e-notes"))
        self.save("0001_notes.sql", "create table notes (body text);")
        path = os.pathsep.join(map(str, [self.binaries, clients, os.environ["PATH"]]))
        self.environment = clean_environment() | {"PATH": path}

    def system(self, *options, command="dev"):
        return Running(self.root / "skerry.yaml", self.binaries, options, self.root / ".skerry", command=command)

    def save(self, name, text):
        (self.root / ".saving").write_text(text)
        os.replace(self.root / ".saving", self.root / "migrations" / name)

    def shell(self, command, script="", code=0):
        done = subprocess.run(command, shell=True, cwd=self.root, env=self.environment, input=script, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=LIMIT_SECONDS, check=False)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def sql(self, script):
        return self.shell("skerry db open notes", script)

    def add_note(self, dev, body):
        self.assertLess(dev.request("POST", "/notes", {"body": body}).status, 300)
        wait_until("the event is handled", lambda: dev.request("GET", "/notes").json == [body])

    def edit_and_redo(self, dev):
        """Returns the copy of the data."""
        self.add_note(dev, "precious")
        self.save("0002_tags.sql", "-- to be written\n")
        dev.process.wait_for("a migration waits for its first statement")
        self.save("0002_tags.sql", "create table tags (nmae text);")
        dev.process.wait_for(r"applied a migration.*0002_tags\.sql")
        self.save("0002_tags.sql", "create table tags (name text); insert into tags values ('edited');")
        command = dev.process.wait_for("was changed after it had been applied.*`(skerry db reset .*?)`")[1]
        checkpoint = "select 'stored' from skerry_checkpoints where next_offset > 0;"
        wait_until("the service has stored its place", lambda: "stored" in self.sql(checkpoint))

        output = self.shell(command)
        self.assertIn("removed 1 row of notes", output)
        self.assertIn("skerry ctl catch-up notes", output)
        self.assertIn("edited", self.sql("select name from tags;"))
        self.assertEqual(wait_until("it serves", lambda: (answer := dev.request("GET", "/notes")).status == 200
                                    and answer).json, [])
        return Path(re.search("the previous data is in (.*)", output)[1])

    def check_server(self, dump, dependent):
        with self.system("--watch") as dev:
            self.assertIn("precious", self.edit_and_redo(dev).read_text())
        self.sql(dependent)
        self.assertIn("depends on the", self.shell("skerry db reset notes", code=1))
        self.sql("drop table other.user_of_notes;")
        self.assertIn(f"{dump} is not in PATH", self.shell(f"PATH= '{self.binaries}/skerry' db reset notes", code=1))
        self.assertIn("--shared", self.shell("skerry db reset notes --schema other", code=1))
        self.assertIn("removed 1 row of tags\nno copy", self.shell("skerry db reset notes --no-copy"))
        self.assertIn("removed no rows", self.shell("skerry db reset notes"))


class OnSqlite(Loop):
    def test_a_migration_is_redone_until_skerry_run_has_used_the_data(self):
        self.prepare()
        with self.system("--watch") as dev:
            with contextlib.closing(sqlite3.connect(self.edit_and_redo(dev))) as copy:
                self.assertEqual(copy.execute("select body from notes").fetchall(), [("precious",)])
            dev.process.wait_for("the database lacks events")
            self.shell("skerry ctl catch-up notes")
            wait_until("the replay has arrived", lambda: dev.request("GET", "/notes").json == ["precious"])
            with contextlib.closing(sqlite3.connect(dev.data / "services/notes/notes.db")) as other:
                other.execute("select * from notes").fetchall()
                output = self.shell("skerry db reset notes", code=1)
            self.assertIn(f"process {os.getpid()} has", output)
            self.assertIn("started notes again", output)

        self.assertIn("removed 1 row of notes, 1 row of tags", self.shell("skerry db reset notes"))
        for _ in range(10):
            self.assertIn("removed no rows", self.shell("skerry db reset notes"))
        self.assertEqual(len(list((dev.data / "resets/notes").iterdir())), 10)
        with open(dev.data / "resets/lock", "r+") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assertIn("another reset is running", self.shell("skerry db reset notes", code=1))

        with self.system() as restarted:
            self.assertNotIn("warning: the database of", dev.output() + restarted.output())

        with self.system("--output", "text", command="run"):
            self.assertIn("skerry run has used", self.shell("skerry db reset notes", code=1))
        self.assertIn("skerry run has used", self.shell("skerry db open notes", code=1))


class OnPostgres(Loop):
    def test_a_migration_is_redone(self):
        url = self.enterContext(PostgresServer()).url
        self.prepare(url)
        self.check_server("pg_dump", "create schema other; create table other.user_of_notes (tag tags);")
        self.sql("create extension citext; create table skerry_x (); create table names as select 'Ada'::citext as n;")
        copy = Path(re.search("the previous data is in (.*)", self.shell("skerry db reset notes"))[1])
        self.sql("drop schema notes;\n" + copy.read_text())
        self.assertIn("Ada", self.sql("select n from names where n = 'ada';"))
        with Running(self.root / "skerry.yaml", self.binaries, ["--output", "text"], command="run"):
            self.assertIn("skerry run is using", self.shell("skerry db reset notes", code=1))

    def test_a_server_behind_a_tunnel_may_be_remote(self):
        server = self.enterContext(PostgresServer())
        tunnel = self.enterContext(Tunnel(server.port))
        self.addCleanup(tunnel.shutdown)
        self.prepare(server.url.replace(f":{server.port}/", f":{tunnel.server_address[1]}/"))
        with self.system() as dev:
            self.add_note(dev, "precious")
        self.assertIn("behind a tunnel", self.shell("skerry db reset notes --shared", code=1))
        self.assertIn("removed 1 row of notes", self.shell("skerry db reset notes --local"))


if __name__ == "__main__":
    main()
