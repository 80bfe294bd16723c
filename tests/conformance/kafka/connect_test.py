#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Kafka Connect in distributed mode, with Debezium's PostgreSQL connector, on the broker.

    connect_test.py SERVER_PROGRAM

Connect logs in with SCRAM, and the broker compacts its topics all the time. Ends with 77, which ctest reports as
skipped, where Connect, PostgreSQL or kcat is missing.
"""

import contextlib
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

import apache_kafka
from broker import COMMAND_LIMIT_SECONDS, SKIPPED, Broker, Process, wait_until

sys.path.insert(0, str(apache_kafka.ROOT / "tests" / "e2e"))
import postgres_server  # noqa: E402
import running  # noqa: E402

TIMEOUT_SECONDS = 240
POLL_SECONDS = 0.5
PASSWORD = "connect-secret"
LOGIN = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "SCRAM-SHA-512",
         "sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required "
                             f'username="connect" password="{PASSWORD}";'}
EAGER = {"segment.ms": "1", "min.cleanable.dirty.ratio": "0"}
CHANGES = "db.public.items"


def worker_settings(broker: str, rest: str) -> dict[str, str]:
    settings = {"bootstrap.servers": broker, "group.id": "connect", "listeners": rest,
                "plugin.discovery": "service_load", "offset.flush.interval.ms": "200",
                "scheduled.rebalance.max.delay.ms": "0", "session.timeout.ms": "30000"}
    for part in ("key", "value"):
        settings |= {f"{part}.converter": "org.apache.kafka.connect.json.JsonConverter",
                     f"{part}.converter.schemas.enable": "false"}
    for store in ("config", "offset", "status"):
        topic = {"topic": f"connect-{store}", "replication.factor": "1", **EAGER}
        settings |= {f"{store}.storage.{name}": value for name, value in topic.items()}
    settings["offset.storage.partitions"] = "1"
    for client in ("", "producer.", "admin."):
        settings |= {client + name: value for name, value in LOGIN.items()}
    return settings


@contextlib.contextmanager
def worker(folder: pathlib.Path, broker: str, rest: str) -> Iterator[None]:
    """Runs Connect until the block ends, then stops it with SIGTERM."""
    config = folder / "worker.properties"
    config.write_text("".join(f"{name}={value}\n" for name, value in worker_settings(broker, rest).items()))
    command = ["java", *apache_kafka.SHORT_LIVED, "-XX:+UseSerialGC", "-cp", f"{apache_kafka.CONNECT_JARS}/*",
               "org.apache.kafka.connect.cli.ConnectDistributed", config]
    process = Process(command, limit=TIMEOUT_SECONDS)

    def is_healthy() -> bool:
        with contextlib.suppress(OSError):
            return running.request(rest, "GET", "/health").status == 200
        return False

    try:
        process.wait_until("Connect serves", is_healthy, POLL_SECONDS)
        yield
        status = running.request(rest, "GET", "/connectors/items/status").json
        assert [task["state"] for task in status["tasks"]] == ["RUNNING"], status
        process.stop()
    except AssertionError as error:
        raise AssertionError(process.report()) from error
    finally:
        process.close()


def execute(database: postgres_server.PostgresServer, *statements: str) -> None:
    commands = [word for statement in statements for word in ("--command", statement)]
    subprocess.run([postgres_server.PROGRAMS / "psql", "-Xq", "--set=ON_ERROR_STOP=1", *commands, database.url],
                   check=True, timeout=COMMAND_LIMIT_SECONDS)


def create_connector(rest: str, database: postgres_server.PostgresServer) -> None:
    config = {"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "plugin.name": "pgoutput",
              "topic.prefix": "db", "database.hostname": "127.0.0.1", "database.port": str(database.port),
              "database.user": "shop", "database.password": database.password, "database.dbname": "postgres",
              "topic.creation.default.partitions": "1", "topic.creation.default.replication.factor": "1"}
    answer = running.request(rest, "POST", "/connectors", {"name": "items", "config": config}, timeout=TIMEOUT_SECONDS)
    assert answer.status == 201, answer.body


def read_topic(broker: str, topic: str) -> list[dict[str, Any]]:
    """Nothing if the topic does not exist."""
    properties = ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=SCRAM-SHA-256", "sasl.username=connect",
                  f"sasl.password={PASSWORD}"]
    flags = [word for one in properties for word in ("-X", one)]
    done = subprocess.run(["kcat", "-b", broker, *flags, "-C", "-t", topic, "-e", "-q", "-J"], capture_output=True,
                          text=True, timeout=COMMAND_LIMIT_SECONDS)
    return [json.loads(line) for line in done.stdout.splitlines()]


def wait_for_changes(broker: str, expected: list[str]) -> None:
    """Waits for exactly these changes, each as Debezium's operation and the row's id."""

    def changes() -> list[str] | None:
        found = [f"{json.loads(record['payload'])['op'] if record['payload'] else 'tombstone'} "
                 f"{json.loads(record['key'])['id']}" for record in read_topic(broker, CHANGES)]
        return found if len(found) >= len(expected) else None

    found = wait_until(f"the changes are {expected}", changes, TIMEOUT_SECONDS, POLL_SECONDS)
    assert found == expected, found


def wait_for_compacted_offsets(broker: str) -> None:
    def is_compacted() -> bool:
        records = read_topic(broker, "connect-offset")
        return len(records) == 1 and records[0]["offset"] > 0

    wait_until("only Connect's newest source offset is left", is_compacted, TIMEOUT_SECONDS, POLL_SECONDS)


def stream_changes(folder: pathlib.Path, broker: Broker, database: postgres_server.PostgresServer) -> None:
    address, rest = (f"127.0.0.1:{port}" for port in running.free_ports(2))
    rest = f"http://{rest}"
    broker.restart(listen=address)
    execute(database, "create table items (id int primary key, name text)", "insert into items values (1, 'a')")
    with worker(folder, address, rest):
        create_connector(rest, database)
        changes = ["r 1"]
        wait_for_changes(address, changes)
        wait_until("an offset is stored", lambda: read_topic(address, "connect-offset"), TIMEOUT_SECONDS, POLL_SECONDS)
        execute(database, "insert into items values (2, 'b')", "update items set name = 'c' where id = 2",
                "delete from items where id = 1")
        changes += ["c 2", "u 2", "d 1", "tombstone 1"]
        wait_for_changes(address, changes)
        print("the snapshot and the changes arrive", flush=True)

        broker.kill()
        execute(database, "insert into items values (3, 'd')")
        broker.start(address)
        changes += ["c 3"]
        wait_for_changes(address, changes)
        print("Connect goes on after the broker was killed", flush=True)
    wait_for_compacted_offsets(address)

    execute(database, "insert into items values (4, 'e')")
    broker.restart(listen=address)
    with worker(folder, address, rest):
        execute(database, "insert into items values (5, 'f')")
        wait_for_changes(address, [*changes, "c 4", "c 5"])
        print("Connect resumes from its compacted topics, without a gap or a second snapshot", flush=True)


def main(program: str) -> int:
    problem = apache_kafka.problem(apache_kafka.CONNECT_JARS, apache_kafka.CONNECT_LOCK)
    if problem or not postgres_server.PROGRAMS.is_dir() or shutil.which("kcat") is None:
        print(f"SKIPPED: {problem or 'PostgreSQL and kcat must be installed'}")
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix="kafka-connect-") as name, postgres_server.PostgresServer() as database:
        folder = pathlib.Path(name)
        execute(database, "alter system set wal_level = logical")
        database.kill()
        database.start()
        (folder / "users").write_text(f"connect={PASSWORD}\n")
        options = ["--users", folder / "users", "--no-auto-create", "--maintenance-interval-ms", "200"]
        with Broker(program, options) as broker:
            stream_changes(folder, broker, database)
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
