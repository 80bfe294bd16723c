# SPDX-License-Identifier: Apache-2.0
"""Scheduled events, the retry queue, redrives, replays and schemas, with a real service.

    delivery_test.py BIN_DIRECTORY skerry|apache [SCENARIO...]

On Apache Kafka, the service and `skerry ctl` use TLS and SASL, and have only the documented permissions.
"""

import contextlib
import datetime
import json
import signal
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

import service_test
from broker import wait_until
from forgetful_leader import ForgetfulLeader
from service_test import TIMEOUT_SECONDS, Service, Setup, as_flags, as_text
from wire_client import CREATE, GROUP, READ, TOPIC, WRITE


def address(setup: Setup) -> str:
    """Only Apache Kafka has its secured listener on the broker that `setup.kafka` inspects."""
    return setup.tls_address if setup.sasl_address else setup.kafka.address


def properties(setup: Setup, **more: str) -> dict[str, str]:
    login = setup.tls_properties if setup.sasl_address else {}
    return {**login, "skerry.schema.topic": f"{setup.topic}.schemas", **more}


@contextlib.contextmanager
def ledger(setup: Setup, *flags: str, topic: str = "", member: str = "", exit_code: int = 0,
           **more: str) -> Iterator[Service]:
    with service_test.service(setup, "--topic", topic or setup.topic, *flags, address=address(setup),
                              program="e2e-ledger", exit_code=exit_code, LEDGER_STATIC_MEMBER=member,
                              SKERRY_KAFKA_PROPERTIES=as_text(properties(setup, **more))) as one:
        yield one


def ctl(setup: Setup, *words: str, code: int = 0) -> Any:
    """Returns the command's JSON, or its error message if `code` is not 0."""
    command = [setup.programs / "skerry", "ctl", *words, "--json", "--kafka", address(setup),
               *as_flags(properties(setup))]
    done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_SECONDS)
    assert done.returncode == code, done.stderr
    return done.stderr if code else json.loads(done.stdout)


def post(service: Service, key: str, *texts: str) -> None:
    for text in texts:
        answer = service.request("POST", f"/api/entries/{key}/{text}")
        assert answer == "published", answer


def values(setup: Setup, topic: str) -> list[str]:
    command = ["kcat", "-C", "-e", "-q", "-b", setup.kafka.address, "-t", topic]
    lines = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=True).stdout
    return sorted(json.loads(line)["text"] for line in lines.splitlines())


def scheduled_events_survive_a_kill(setup: Setup) -> None:
    """Without static membership, the second instance would wait ten minutes for the first one's session to end."""
    with ledger(setup, member="ledger-0", exit_code=-signal.SIGKILL) as first:
        post(first, "key", "now")
        first.wait_for_events(["now"])
        post(first, "key", "never?delay=86400000", "cancelled?delay=86400000", "late?delay=1500")
        assert first.request("DELETE", "/api/entries/cancelled") == "cancelled"
        first.kill()
    with ledger(setup, member="ledger-0") as second:
        second.wait_for_events(["now", "late"])
        assert second.request("DELETE", "/api/entries/late") == "too late"
        wait_until("one event waits", lambda: second.metric("skerry_events_scheduled") == 1)
    assert set(values(setup, setup.topic)) == {"now", "late"}


def a_failing_key_does_not_hold_back_its_partition(setup: Setup) -> None:
    with ledger(setup) as first:
        first.request("PUT", "/api/health", "down")
        post(first, "stuck", "one", "two", "three")
        post(first, "other", "free")
        setup.wait_for_commit(4)
        assert first.handled() == ["free"]
    with ledger(setup) as second:
        second.wait_for_events(["free", "one", "two", "three"])
        assert second.handled() == ["free", "one", "two", "three"]


def a_topic_that_the_leader_forgot_is_assigned_in_another_rebalance(setup: Setup) -> None:
    leader = ForgetfulLeader(setup.kafka, setup.topic)
    with ledger(setup) as service:
        leader.wait_for_rebalance()
        assert leader.lead()
        post(service, "key", "found")
        service.wait_for("no member of the consumer group has these topics")
        leader.wait_for_rebalance()
        leader.leave()
        service.wait_for_events(["found"])


def a_redrive_leaves_the_topic_alone(setup: Setup) -> None:
    with ledger(setup) as service:
        service.request("PUT", "/api/health", "ill")
        post(service, "key", "redriven", "discarded")
        setup.wait_for_commit(2)
        service.wait_for('"warning".*became a dead letter')
        service.heal()
        ctl(setup, "dlq", "discard", setup.topic, setup.topic, "0:1")
        ctl(setup, "dlq", "redrive", setup.topic, setup.topic, "--all")
        service.wait_for_events(["redriven"])
    assert values(setup, setup.topic) == ["discarded", "redriven"]


def a_replay_runs_in_a_live_service(setup: Setup) -> None:
    topic = f"{setup.topic}.wide"  # the service creates it with four partitions
    old, new = service_test.numbered("old", 4), service_test.numbered("new", 8)
    with ledger(setup, "--handle-again", topic=topic) as service:
        for text in old:
            post(service, text, text)
        service.wait_for_events(old)
        between = datetime.datetime.now(datetime.UTC) + datetime.timedelta(milliseconds=2)
        wait_until("the clock has moved on", lambda: datetime.datetime.now(datetime.UTC) > between)
        for text in new:
            post(service, text, text)
        service.wait_for_events(old + new)
        wait_until("the group has committed", lambda: (setup.kafka.committed(topic, topic) or 0) > 0)
        assert ctl(setup, "replay", "status", topic, topic) == {"replays": []}
        assert "check its name" in ctl(setup, "replay", "start", topic, "test.typo", "--since", "1h", code=1)
        assert "--from" in ctl(setup, "replay", "start", topic, topic, "--from", "yesterday", code=2)
        (replay,) = ctl(setup, "replay", "start", topic, topic, "--from", between.isoformat())["replays"]
        assert (replay["status"], replay["done"], replay["total"], replay["handles_again"]) == ("done", 8, 8, True)
        service.wait_for_events(old + new + [f"again {text}" for text in new])
        assert ctl(setup, "replay", "status", topic)["replays"] == [replay]
        assert "is not replaying" in ctl(setup, "replay", "cancel", topic, topic, code=1)
    assert values(setup, f"{topic}.booked") == sorted(old + new)


def a_replay_waits_for_the_service_and_skips_handled_events(setup: Setup) -> None:
    with ledger(setup) as first:
        post(first, "key", "one")
        setup.wait_for_commit(1)
    (replay,) = ctl(setup, "replay", "start", setup.topic, setup.topic, "--from-beginning", "--no-wait")["replays"]
    assert replay["status"] == "pending"
    with ledger(setup) as second:
        (replay,) = ctl(setup, "replay", "status", setup.topic, setup.topic, "--wait")["replays"]
        assert (replay["status"], replay["total"], replay["handles_again"]) == ("done", 1, False)
        assert second.handled() == ["one"]


def a_breaking_schema_change_is_refused(setup: Setup) -> None:
    def recorded() -> int:
        return len(ctl(setup, "schemas", "list", setup.topic)["schemas"])

    with ledger(setup) as old:
        post(old, "key", "one")
        wait_until("publisher and subscriber are recorded", lambda: recorded() == 2, TIMEOUT_SECONDS)
    assert ctl(setup, "schemas", "pin", setup.topic, "billing") == {"pinned": 1}
    with ledger(setup) as new:
        # Events pass unchecked if the broker is too slow for the service's first read of the schemas.
        problem = "Entry.text is sent as int32 but read as string"
        wait_until("the change is refused", lambda: problem in new.request("POST", "/api/numbers"))
        assert ctl(setup, "schemas", "forget", setup.topic, setup.topic) == {"forgotten": 1}
        wait_until("only billing objects", lambda: "billing" in new.request("POST", "/api/numbers"))
    with ledger(setup, **{"skerry.schema.allow": "Other, Entry"}) as allowed:
        assert allowed.request("POST", "/api/numbers") == "published"


def lag_ends_behind_transaction_markers(setup: Setup) -> None:
    command = ["kcat", "-P", "-b", setup.kafka.address, "-t", setup.topic, "-X", f"transactional.id={setup.topic}"]
    # Kafka first creates its topic of transactions, and by default kcat waits only five seconds for that.
    command += ["-m", str(TIMEOUT_SECONDS)]
    subprocess.run(command, input=b'{"text":"one"}\n', timeout=TIMEOUT_SECONDS, check=True)
    with ledger(setup) as service:
        service.wait_for_events(["one"])
        setup.wait_for_commit(2)


def a_service_runs_without_the_optional_permissions(setup: Setup) -> None:
    def allow(resource: int, name: str, *operations: int) -> None:
        setup.kafka.allow("reader", resource, name, *operations, exactly=True)

    retries = f"{setup.topic}.{setup.topic}.retry"
    allow(GROUP, setup.topic, READ)
    allow(TOPIC, setup.topic, READ, WRITE)
    for name in (f"{setup.topic}.booked", f"{setup.topic}.{setup.topic}.dlq"):
        allow(TOPIC, name, CREATE, WRITE)
    with ledger(setup, **{"sasl.username": "reader"}) as service:
        service.wait_for("cannot use the schema topic")
        service.request("PUT", "/api/health", "ill")
        post(service, "key", "dead")
        setup.wait_for_commit(1)
        service.heal()
        ctl(setup, "dlq", "redrive", setup.topic, setup.topic, "--all")
        post(service, "key", "live")
        service.wait_for_events(["live"])
        allow(TOPIC, retries, READ)
        service.wait_for_events(["live", "dead"])


ANY_BROKER = [a_breaking_schema_change_is_refused, a_replay_runs_in_a_live_service, a_redrive_leaves_the_topic_alone,
              a_replay_waits_for_the_service_and_skips_handled_events, scheduled_events_survive_a_kill,
              a_failing_key_does_not_hold_back_its_partition,
              a_topic_that_the_leader_forgot_is_assigned_in_another_rebalance]
ONLY_APACHE = [lag_ends_behind_transaction_markers, a_service_runs_without_the_optional_permissions]

if __name__ == "__main__":
    sys.exit(service_test.main(*sys.argv[1:], instead=ANY_BROKER + (ONLY_APACHE if sys.argv[2] == "apache" else [])))
