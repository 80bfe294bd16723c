# SPDX-License-Identifier: Apache-2.0
"""A service and `skerry ctl` against brokers that are secured, refuse writes or lose topics.

    service_test.py BIN_DIRECTORY skerry|apache [SCENARIO...]

The scenarios mostly wait for timeouts, so they run concurrently on one broker, each with a topic of its own.
"""

import concurrent.futures
import contextlib
import dataclasses
import http.client
import json
import os
import pathlib
import re
import select
import signal
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
import traceback
from collections.abc import Callable, Iterator
from typing import Any

import apache_kafka
from broker import SKIPPED, Broker, Process, make_certificate, wait_until
from wire_client import CREATE, GROUP, READ, SASL_AUTHENTICATE, SASL_HANDSHAKE, TOPIC, WRITE, WireClient

sys.path.append(str(apache_kafka.ROOT / "tests" / "e2e"))

import running  # noqa: E402

TIMEOUT_SECONDS = 120
MAX_CONCURRENT_SCENARIOS = 6
PASSWORD = "s3cret=#"


@dataclasses.dataclass
class Setup:
    programs: pathlib.Path
    folder: pathlib.Path
    kafka: WireClient
    tls_address: str
    tls_properties: dict[str, str]
    sasl_address: str = ""
    topic: str = ""  # also the name of the group

    def ctl(self, *words: str, address: str = "", fails: bool = False) -> Any:
        """Runs `skerry ctl dlq` and returns its JSON, or its error message if it `fails`."""
        command = [self.programs / "skerry", "ctl", "dlq", *words, "--json", "--kafka", address or self.kafka.address]
        done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_SECONDS)
        assert (done.returncode != 0) == fails, done.stderr
        return done.stderr.splitlines()[-1] if fails else json.loads(done.stdout)

    def letters(self) -> list[dict[str, Any]]:
        return self.ctl("list", self.topic, self.topic)["letters"]

    def wait_for_commit(self, offset: int, group: str = "") -> None:
        wait_until(f"offset {offset} is committed",
                   lambda: self.kafka.committed(self.topic, group or self.topic) == offset, TIMEOUT_SECONDS)


class Service(Process):
    def request(self, method: str, path: str, body: str = "", listener: str = "address") -> str:
        address = self.wait_for(f'"serving".*"{listener}":"([^"]+)"').group(1)
        with contextlib.closing(http.client.HTTPConnection(address, timeout=TIMEOUT_SECONDS)) as connection:
            connection.request(method, path, body)
            return connection.getresponse().read().decode()

    def heal(self) -> None:
        """Until this is called, every event becomes a dead letter."""
        self.request("PUT", "/api/health", "well")

    def handled(self) -> list[str]:
        return json.loads(self.request("GET", "/api/events"))

    def wait_for_events(self, texts: list[str]) -> None:
        wait_until(f"{texts} are handled", lambda: sorted(self.handled()) == sorted(texts), TIMEOUT_SECONDS)

    def metric(self, name: str) -> float:
        found = re.search(rf"^{name}\S* (\S+)", self.request("GET", "/metrics", listener="admin"), re.MULTILINE)
        return float(found.group(1)) if found else 0


@contextlib.contextmanager
def service(setup: Setup, *flags: str, address: str = "", program: str = "e2e-clinic", exit_code: int = 0,
            **variables: str) -> Iterator[Service]:
    """Runs a service, stops it unless it has ended, and checks its exit code."""
    command = [setup.programs / program, "--etcd", "none", "--otlp", "none", "--workers", "2", "--data",
               setup.folder / setup.topic, "--kafka", address or setup.kafka.address, *flags]
    environment = {**os.environ, "CLINIC_TOPIC": setup.topic, "CLINIC_GROUP": setup.topic, **variables}
    with contextlib.closing(Service(command, limit=TIMEOUT_SECONDS, env=environment)) as process:
        try:
            yield process
            assert process.stop() == exit_code
            assert PASSWORD not in process.output()
        except Exception as error:
            raise AssertionError(process.report()) from error


def as_text(properties: dict[str, str]) -> str:
    return "".join(f"{name}={value}\r\n" for name, value in properties.items())


def as_flags(properties: dict[str, str]) -> list[str]:
    return [word for name, value in properties.items() for word in ("--kafka-property", f"{name}={value}")]


def numbered(prefix: str, count: int) -> list[str]:
    return [f"{prefix}{number}" for number in range(count)]


def recreate_topic(setup: Setup, new_events: int) -> None:
    """The service is frozen meanwhile, so that it never sees the topic missing."""
    old, new = numbered("old", 20), numbered("new", new_events)
    with service(setup) as clinic:
        clinic.heal()
        setup.kafka.publish(setup.topic, old)
        setup.wait_for_commit(len(old))
        clinic.send_signal(signal.SIGSTOP)
        setup.kafka.delete_topic(setup.topic)
        setup.wait_for_commit(-1)
        setup.kafka.create_topic(setup.topic)
        setup.kafka.publish(setup.topic, new)
        clinic.send_signal(signal.SIGCONT)
        clinic.wait_for_events(old + new)
        setup.wait_for_commit(len(new))
        # On a very slow machine the group's session expires instead, and the partition is assigned again.
        clinic.wait_for("offsets went backwards|session timed out")
        assert clinic.metric("skerry_events_rewinds_total") == clinic.output().count("offsets went backwards")


def recreated_topic_is_shorter(setup: Setup) -> None:
    recreate_topic(setup, 10)


def recreated_topic_is_longer(setup: Setup) -> None:
    recreate_topic(setup, 30)


def recreated_topic_of_a_running_publisher(setup: Setup) -> None:
    old, new = numbered("old", 20), numbered("new", 30)
    with service(setup, SKERRY_KAFKA_PROPERTIES="allow.auto.create.topics=false") as clinic:

        def publish(texts: list[str]) -> None:
            for text in texts:
                wait_until("published", lambda text=text: clinic.request("POST", f"/api/events/{text}") == "published")

        clinic.heal()
        publish(old)
        setup.wait_for_commit(len(old))
        setup.kafka.delete_topic(setup.topic)
        setup.wait_for_commit(-1)
        setup.kafka.create_topic(setup.topic)
        publish(new)
        wait_until("all events are handled", lambda: set(clinic.handled()) == set(old + new), TIMEOUT_SECONDS)


def stops_after_topic_deletion(setup: Setup) -> None:
    with service(setup) as clinic:
        clinic.heal()
        setup.kafka.publish(setup.topic, ["one"])
        setup.wait_for_commit(1)
        setup.kafka.delete_topic(setup.topic)
        clinic.wait_for("partition count changed")


def large_dead_letter(setup: Setup) -> None:
    group = "payments:eu"
    with service(setup, CLINIC_GROUP=group) as clinic:
        setup.kafka.publish(setup.topic, ["large"], padding=1_010_000)
        setup.wait_for_commit(1, group)
        assert setup.kafka.setting(f"{setup.topic}.payments-3Aeu.dlq", "retention.ms") == "-1"
        assert not setup.ctl("list", setup.topic, group)["letters"][0]["truncated"]
        clinic.heal()
        setup.ctl("redrive", setup.topic, group, "--all")
        clinic.wait_for_events(["large"])


def truncated_dead_letter(setup: Setup) -> None:
    with service(setup, SKERRY_KAFKA_PROPERTIES="skerry.dlq.max.message.bytes=20000") as clinic:
        setup.kafka.publish(setup.topic, ["expired", "large"], padding=50_000)
        setup.kafka.publish(setup.topic, ["small"])
        setup.wait_for_commit(3)
        assert [letter["truncated"] for letter in setup.letters()] == [True, True, False]
        clinic.heal()
        setup.ctl("redrive", setup.topic, setup.topic, "0:1", "0:2")
        clinic.wait_for_events(["large", "small"])
        setup.kafka.delete_records(setup.topic, 2)
        assert "original record is gone" in setup.ctl("redrive", setup.topic, setup.topic, "0:0", fails=True)


def held_keys(setup: Setup) -> None:
    queue = f"{setup.topic}.{setup.topic}.dlq"
    with service(setup, CLINIC_HOLD_KEYS="1"):
        for count, key in enumerate(("expired", "released", "held"), 1):
            setup.kafka.publish(setup.topic, ["dead"], key)
            setup.wait_for_commit(count)
    setup.kafka.delete_records(queue, 1)
    with service(setup, CLINIC_HOLD_KEYS="1") as clinic:
        clinic.heal()
        clinic.wait_for("released held keys")
        setup.ctl("release", setup.topic, setup.topic, "released")
        retries = f"{setup.topic}.{setup.topic}.retry"
        wait_until("the key is released", lambda: setup.kafka.committed(retries, setup.topic) == 1, TIMEOUT_SECONDS)
        for key in ("expired", "released", "held"):
            setup.kafka.publish(setup.topic, [key], key)
        setup.wait_for_commit(6)
        assert sorted(clinic.handled()) == ["expired", "released"]
    setup.kafka.delete_topic(queue)
    wait_until("the topic is gone", lambda: setup.kafka.setting(queue, "retention.ms") is None)
    with service(setup, CLINIC_HOLD_KEYS="1") as clinic:
        clinic.heal()
        clinic.wait_for("released held keys")
        setup.kafka.publish(setup.topic, ["free"], "held")
        clinic.wait_for_events(["expired", "released", "free"])


def tls_service_and_ctl(setup: Setup) -> None:
    config = setup.folder / "client.properties"
    config.write_text(as_text(setup.tls_properties), encoding="utf-8-sig")
    with service(setup, address=setup.tls_address, SKERRY_KAFKA_CONFIG=str(config)) as clinic:
        assert clinic.request("POST", "/api/events/secret") == "published"
        wait_until("a dead letter", lambda: clinic.metric("skerry_events_dead_letters_total"), TIMEOUT_SECONDS)
        listed = setup.ctl("list", setup.topic, setup.topic, "--kafka-config", str(config), address=setup.tls_address)
        assert [letter["key"] for letter in listed["letters"]] == ["secret"]
        clinic.heal()
        setup.ctl("redrive", *as_flags(setup.tls_properties), setup.topic, setup.topic, "--all",
                  address=setup.tls_address)
        clinic.wait_for_events(["secret"])


def errors_name_the_cause(setup: Setup) -> None:
    untrusted = as_text({"security.protocol": "SSL", "delivery.timeout.ms": "3000"})
    with service(setup, address=setup.tls_address, SKERRY_KAFKA_PROPERTIES=untrusted) as clinic:
        answer = clinic.request("POST", "/api/events/lost")
        assert "certificate verify failed" in answer, answer
    message = setup.ctl("list", address=setup.tls_address, fails=True)
    assert "security.protocol" in message, message


def shop_creates_configured_topics(setup: Setup) -> None:
    flags = as_flags({**setup.tls_properties, "skerry.topic.retention.ms": "123456789"})
    with service(setup, *flags, address=setup.tls_address, program="shop-payment") as payment:
        wait_until("the topic exists", lambda: setup.kafka.setting("shop.payment.commands", "retention.ms"))
        assert setup.kafka.setting("shop.payment.commands", "retention.ms") == "123456789"
        setup.kafka.publish("shop.payment.commands", ["not a command"])
        wait_until("the bus works", lambda: payment.metric("skerry_events_dead_letters_total"), TIMEOUT_SECONDS)


def own_logins_restrict_topics(setup: Setup) -> None:
    """What docs/operate/security.md advises, because policies do not cover events."""
    app = [sys.executable, "-B", str(apache_kafka.ROOT / "tests/e2e/sidecar/app.py")]
    setup.kafka.create_topic("own.notes")
    setup.kafka.allow("other", TOPIC, "own.", WRITE)
    setup.kafka.allow("service", GROUP, "vault", READ)
    project = setup.folder / "own-logins.yaml"
    project.write_text(json.dumps({
        "platform": {"mtls": True, "kafka": {"brokers": setup.tls_address, "properties": setup.tls_properties}},
        "gateway": {"routes": [{"path": "/other", "service": "other"}, {"path_prefix": "/", "service": "vault"}]},
        "services": [
            {"name": "vault", "command": app, "sidecar": {"subscribe": [{"topic": setup.topic, "path": "/event"}]}},
            {"name": "other", "command": app, "sidecar": True,
             "env": {"SKERRY_KAFKA_PROPERTIES": "sasl.username=other\nsasl.password=${OWN_PASSWORD}"}}]}))
    with running.Running(project, setup.programs, environment={"OWN_PASSWORD": PASSWORD}) as dev:
        def is_published(sender: str, topic: str) -> bool:
            api = dev.request("GET", f"/{sender}").json["api"]
            return running.request(api, "POST", f"/publish/{topic}?type=note", {}).status == 202

        wait_until("other publishes to its own topic", lambda: is_published("other", "own.notes"), TIMEOUT_SECONDS)
        assert not is_published("other", setup.topic)
        wait_until("vault publishes", lambda: is_published("vault", setup.topic), TIMEOUT_SECONDS)
        events = wait_until("an event arrives", lambda: dev.request("GET", "/events").json, TIMEOUT_SECONDS)
        assert {event["headers"]["ce-source"] for event in events} == {"vault"}, events


def read_only_user(setup: Setup) -> None:
    setup.kafka.allow("reader", TOPIC, setup.topic, READ)
    setup.kafka.allow("reader", GROUP, setup.topic, READ)
    reader = as_text({**setup.tls_properties, "sasl.username": "reader"})
    with service(setup, address=setup.tls_address, SKERRY_KAFKA_PROPERTIES=reader) as clinic:
        clinic.heal()
        setup.kafka.publish(setup.topic, ["read"])
        setup.wait_for_commit(1)
        assert "producer failed" not in clinic.output()
        for _ in range(30):
            answer = clinic.request("POST", "/api/events/refused")
            assert '"INTERNAL"' in answer and "permission" not in answer.lower(), answer
        clinic.wait_for("a request failed.*PERMISSION_DENIED: a Kafka producer needs the Write permission")
        assert clinic.output().count("producer failed") < 20
        clinic.request("PUT", "/api/health", "ill")
        setup.kafka.publish(setup.topic, ["first", "second"])
        setup.wait_for_commit(3)
    with service(setup, address=setup.tls_address, SKERRY_KAFKA_PROPERTIES=reader) as clinic:
        unsent = "skerry_events_unsent_dead_letters"
        wait_until("the letters are kept", lambda: clinic.metric(unsent) == 2, TIMEOUT_SECONDS)
        setup.kafka.allow("reader", TOPIC, setup.topic, CREATE, WRITE)
        wait_until("the letters are sent", lambda: clinic.metric(unsent) == 0, TIMEOUT_SECONDS)
        assert [letter["offset"] for letter in setup.letters()] == [1, 2]


def wrong_password(setup: Setup) -> None:
    wrong = as_text({**setup.tls_properties, "sasl.password": PASSWORD + "x"})
    with service(setup, address=setup.tls_address, exit_code=1, SKERRY_KAFKA_PROPERTIES=wrong) as clinic:
        assert clinic.wait(TIMEOUT_SECONDS) == 1
        clinic.wait_for("service failed.*Invalid username or password")


def dropped_logins(setup: Setup) -> None:
    # librdkafka reports a dropped handshake as an authentication error, and the later step as a transport error.
    # Eight drops of each are enough to hit every client of the service.
    drops = {bytes([0, api]): threading.Semaphore(8) for api in (SASL_HANDSHAKE, SASL_AUTHENTICATE)}
    host, port = setup.sasl_address.split(":")

    class Proxy(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with contextlib.suppress(ConnectionError), socket.create_connection((host, int(port))) as broker:
                while True:
                    source = select.select([self.request, broker], [], [])[0][0]
                    data = source.recv(65536)
                    is_login = source is self.request and data[4:6] in drops
                    if not data or (is_login and drops[data[4:6]].acquire(blocking=False)):
                        return
                    (broker if source is self.request else self.request).sendall(data)

    properties = as_text({**setup.tls_properties, "security.protocol": "SASL_PLAINTEXT"})
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Proxy) as proxy, contextlib.ExitStack() as stack:
        threading.Thread(target=proxy.serve_forever).start()
        stack.callback(proxy.shutdown)
        with service(setup, address=f"127.0.0.1:{proxy.server_address[1]}",
                     SKERRY_KAFKA_PROPERTIES=properties) as clinic:
            clinic.wait_for("consumer.*SASL.*handshake failed.*transport failure")
            clinic.heal()
            setup.kafka.publish(setup.topic, ["after"])
            clinic.wait_for_events(["after"])


ANY_BROKER = [wrong_password, errors_name_the_cause, held_keys, tls_service_and_ctl, stops_after_topic_deletion,
              recreated_topic_is_shorter, recreated_topic_is_longer, large_dead_letter, truncated_dead_letter,
              recreated_topic_of_a_running_publisher]
WITH_SASL_AND_ACLS = [read_only_user, own_logins_restrict_topics, dropped_logins, shop_creates_configured_topics]


@contextlib.contextmanager
def skerry_brokers(programs: pathlib.Path, folder: pathlib.Path) -> Iterator[Setup]:
    tls = ["--tls-cert", folder / "cert.pem", "--tls-key", folder / "key.pem", "--users", folder / "users"]
    (folder / "users").write_text(f"service={PASSWORD}\n")
    with Broker(programs / "skerry") as plain, Broker(programs / "skerry", tls) as secured:
        yield Setup(programs, folder, WireClient(plain.address), secured.address,
                    {"security.protocol": "SASL_SSL", "ssl.ca.location": str(folder / "cert.pem"),
                     "sasl.mechanism": "SCRAM-SHA-256", "sasl.username": "service", "sasl.password": PASSWORD})


@contextlib.contextmanager
def apache_broker(programs: pathlib.Path, folder: pathlib.Path) -> Iterator[Setup]:
    keystore = folder / "keystore.pem"
    keystore.write_text((folder / "key.pem").read_text() + (folder / "cert.pem").read_text())
    users = ("org.apache.kafka.common.security.plain.PlainLoginModule required "
             f'user_service="{PASSWORD}" user_reader="{PASSWORD}" user_other="{PASSWORD}";')
    settings = ["ssl.keystore.type=PEM", f"ssl.keystore.location={keystore}", "sasl.enabled.mechanisms=PLAIN",
                f"listener.name.sasl_ssl.plain.sasl.jaas.config={users}",
                f"listener.name.sasl_plaintext.plain.sasl.jaas.config={users}",
                "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,"
                "SASL_PLAINTEXT:SASL_PLAINTEXT",
                "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users=User:ANONYMOUS"]
    with apache_kafka.ApacheKafka(settings, listeners=["SASL_SSL", "SASL_PLAINTEXT"]) as kafka:
        client = WireClient(kafka.address)
        # Exactly the permissions that docs/operate/kafka.md lists.
        for prefix in ("test.", "shop.", "payment"):
            client.allow("service", TOPIC, prefix, READ, WRITE, CREATE)
            client.allow("service", GROUP, prefix, READ)
        properties = {"security.protocol": "SASL_SSL", "ssl.ca.location": str(folder / "cert.pem"),
                      "sasl.mechanism": "PLAIN", "sasl.username": "service", "sasl.password": PASSWORD}
        yield Setup(programs, folder, client, kafka.listeners["SASL_SSL"], properties,
                    kafka.listeners["SASL_PLAINTEXT"])


def passes(scenario: Callable[[Setup], None], shared: Setup) -> bool:
    setup = dataclasses.replace(shared, topic=f"test.{scenario.__name__}")
    try:
        setup.kafka.create_topic(setup.topic)
        scenario(setup)
    except Exception:
        print(f"{scenario.__name__} failed:\n{traceback.format_exc()}", flush=True)
        return False
    print(f"{scenario.__name__}: passed", flush=True)
    return True


def main(programs: str, kind: str, *wanted: str, instead: list[Callable[[Setup], None]] | None = None) -> int:
    if kind == "apache" and (problem := apache_kafka.problem()):
        print(f"SKIPPED: {problem}")
        return SKIPPED
    start, scenarios = {"skerry": (skerry_brokers, ANY_BROKER),
                        "apache": (apache_broker, WITH_SASL_AND_ACLS + ANY_BROKER)}[kind]
    chosen = [scenario for scenario in instead or scenarios if not wanted or scenario.__name__ in wanted]
    assert chosen, f"there is no scenario {' '.join(wanted)}"
    with tempfile.TemporaryDirectory(prefix="kafka-service-") as folder:
        make_certificate(folder)
        with (start(pathlib.Path(programs).resolve(), pathlib.Path(folder)) as setup,
              concurrent.futures.ThreadPoolExecutor(MAX_CONCURRENT_SCENARIOS) as pool):
            results = list(pool.map(lambda scenario: passes(scenario, setup), chosen))
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
