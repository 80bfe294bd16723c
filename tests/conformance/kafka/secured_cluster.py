# SPDX-License-Identifier: Apache-2.0
"""Apache Kafka as a managed service offers it: replicated, with TLS, SCRAM and ACLs, and without automatic topics.

    with SecuredCluster(folder, free_ports(9), "service", password) as cluster:
        cluster.admin.allow("service", TOPIC, "*", READ)
        cluster.restart(0)

Each node is a broker and a controller. The nodes and the test's own administration use a plaintext listener.
"""

import dataclasses
import json
import pathlib
import subprocess
import typing

import apache_kafka
from broker import COMMAND_LIMIT_SECONDS, Process, wait_until
from wire_client import WireClient

TIMEOUT_SECONDS = 240
POLL_SECONDS = 0.5
JAVA_OPTIONS = ("-Xmx384m", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData")

SETTINGS = """\
process.roles=broker,controller
node.id={node.number}
controller.quorum.voters={voters}
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL
listeners=PLAINTEXT://{node.plain},SASL_SSL://{node.secured},CONTROLLER://{node.controller}
advertised.listeners=PLAINTEXT://{node.plain},SASL_SSL://{node.secured}
log.dirs={node.folder}/data
ssl.keystore.type=PEM
ssl.keystore.location={keystore}
sasl.enabled.mechanisms=SCRAM-SHA-512
listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
auto.create.topics.enable=false
default.replication.factor={replicas}
min.insync.replicas={in_sync}
offsets.topic.replication.factor={replicas}
offsets.topic.num.partitions={replicas}
group.initial.rebalance.delay.ms=0
# Few threads and patient elections, for a small and busy machine.
num.network.threads=1
num.io.threads=2
log.cleaner.enable=false
controller.quorum.fetch.timeout.ms=6000
broker.session.timeout.ms=18000
# A restarted broker takes its partitions back soon, which moves their leaders once more.
leader.imbalance.check.interval.seconds=5
"""


@dataclasses.dataclass
class Node:
    number: int
    folder: pathlib.Path
    plain: str
    secured: str
    controller: str
    process: Process | None = None

    def start(self) -> None:
        command = apache_kafka.java("kafka.Kafka", str(self.folder / "server.properties"), options=JAVA_OPTIONS)
        self.process = Process(command, limit=TIMEOUT_SECONDS)

    def metadata(self) -> dict[str, typing.Any]:
        """Empty while the node does not answer."""
        assert self.process
        self.process.assert_running()
        done = subprocess.run(["kcat", "-b", self.plain, "-L", "-J", "-m", "5"], capture_output=True,
                              timeout=COMMAND_LIMIT_SECONDS)
        return json.loads(done.stdout) if done.returncode == 0 else {}


class SecuredCluster:
    """`folder` has cert.pem and key.pem. `ports` are three free ones for each node."""

    def __init__(self, folder: pathlib.Path, ports: list[int], user: str, password: str) -> None:
        self.folder = folder
        self.credential = f"SCRAM-SHA-512=[name={user},password={password}]"
        addresses = [f"127.0.0.1:{port}" for port in ports]
        self.nodes = [Node(index + 1, folder / f"node-{index + 1}", *addresses[3 * index:3 * index + 3])
                      for index in range(len(ports) // 3)]
        self.address = ",".join(node.secured for node in self.nodes)
        self.admin = WireClient(self.nodes[0].plain)

    def __enter__(self) -> typing.Self:
        keystore = self.folder / "keystore.pem"
        keystore.write_text((self.folder / "key.pem").read_text() + (self.folder / "cert.pem").read_text())
        voters = ",".join(f"{node.number}@{node.controller}" for node in self.nodes)
        for node in self.nodes:
            node.folder.mkdir()
            config = node.folder / "server.properties"
            config.write_text(SETTINGS.format(node=node, voters=voters, keystore=keystore, replicas=len(self.nodes),
                                              in_sync=len(self.nodes) // 2 + 1))
            apache_kafka.run_tool("kafka.tools.StorageTool", "format", "--cluster-id", apache_kafka.CLUSTER_ID,
                                  "--config", str(config), "--add-scram", self.credential)
            node.start()
        self.wait_until_in_sync()
        return self

    def __exit__(self, *_: object) -> None:
        for node in self.nodes:
            if node.process:
                node.process.close()

    def wait_until_in_sync(self) -> None:
        def is_in_sync(node: Node) -> bool:
            metadata = node.metadata()
            partitions = [partition for topic in metadata.get("topics", []) for partition in topic["partitions"]]
            return (len(metadata.get("brokers", [])) == len(self.nodes)
                    and all(len(partition["isrs"]) == len(self.nodes) for partition in partitions))

        wait_until("all replicas are in sync", lambda: all(map(is_in_sync, self.nodes)), TIMEOUT_SECONDS, POLL_SECONDS)

    def restart(self, index: int) -> None:
        """One step of a rolling restart."""
        node = self.nodes[index]
        assert node.process
        node.process.stop()
        node.process.close()
        node.start()
        self.wait_until_in_sync()

    def delete_topics(self, prefix: str) -> None:
        """Also deletes the offsets that groups have committed in them."""

        def topics(node: Node) -> list[str]:
            return [topic["topic"] for topic in node.metadata()["topics"] if topic["topic"].startswith(prefix)]

        for topic in topics(self.nodes[0]):
            self.admin.delete_topic(topic)
        wait_until("the topics are gone", lambda: not any(map(topics, self.nodes)), TIMEOUT_SECONDS, POLL_SECONDS)
