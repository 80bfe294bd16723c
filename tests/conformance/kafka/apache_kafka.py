# SPDX-License-Identifier: Apache-2.0
"""Apache Kafka: its files, a broker of it as a process, and its command line tools.

    apache_kafka.py fetch       # once, by Maven, into build/kafka/jars

    with ApacheKafka() as kafka:
        run_tool("org.apache.kafka.tools.TopicCommand", "--bootstrap-server", kafka.address, "--list")

peer/pom.xml names the version, peer/jars.sha512 every file that belongs to it with its checksum: others are not run.
connect/ does the same for Kafka Connect and Debezium.
"""

import hashlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

from broker import Process, free_ports, is_listening

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
JARS = ROOT / "build" / "kafka" / "jars"
LOCK = HERE / "peer" / "jars.sha512"
CONNECT_JARS = ROOT / "build" / "kafka" / "connect"
CONNECT_LOCK = HERE / "connect" / "jars.sha512"
COPY_JARS = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies"
CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qg"
TOOL_LIMIT_SECONDS = 120
START_LIMIT_SECONDS = 120

SETTINGS = """\
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:{controller}
listeners=PLAINTEXT://127.0.0.1:{broker},CONTROLLER://127.0.0.1:{controller}{more}
advertised.listeners=PLAINTEXT://127.0.0.1:{broker}{more}
controller.listener.names=CONTROLLER
log.dirs={directory}/data
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
group.initial.rebalance.delay.ms=0
"""

# Warnings go to standard error, so that what a tool prints is what it answers.
LOGGING = """\
log4j.rootLogger=WARN, err
log4j.appender.err=org.apache.log4j.ConsoleAppender
log4j.appender.err.Target=System.err
log4j.appender.err.layout=org.apache.log4j.PatternLayout
log4j.appender.err.layout.ConversionPattern=%d %p %m (%c)%n
"""


def locked(lock=LOCK):
    """The checksums by file name."""
    lines = lock.read_text(encoding="utf-8").splitlines()
    return {name: checksum for checksum, name in (line.split() for line in lines)}


def problem(directory=JARS, lock=LOCK):
    """What is wrong with the files, as a sentence; none when all are there and as they should be."""
    if not directory.is_dir():
        return f"{directory} is not there: ./dev conformance kafka fetches it"
    expected = locked(lock)
    found = {path.name: path for path in directory.iterdir()}
    if found.keys() != expected.keys():
        return f"{directory}: files missing or not expected: {sorted(found.keys() ^ expected.keys())}"
    for name, path in found.items():
        if hashlib.sha512(path.read_bytes()).hexdigest() != expected[name]:
            return f"{path} has another checksum than {lock.name} says"
    return None


def fetch(directory=JARS, lock=LOCK):
    """Has Maven bring what the pom.xml beside `lock` names, unless it is there; gives the exit code."""
    if problem(directory, lock) is None:
        return 0
    directory.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=directory.parent) as folder:
        # Maven writes beside the file that it reads, and checks every file that it gets against its repository.
        shutil.copy(lock.with_name("pom.xml"), folder)
        subprocess.run(["mvn", "--batch-mode", "--quiet", "--strict-checksums", "-Dstyle.color=never", COPY_JARS,
                        "-DincludeScope=runtime", "-DoutputDirectory=jars"], cwd=folder, check=True)
        wrong = problem(pathlib.Path(folder) / "jars", lock)
        if wrong is not None:
            print(wrong, file=sys.stderr)
            return 1
        shutil.rmtree(directory, ignore_errors=True)
        os.rename(pathlib.Path(folder) / "jars", directory)
    return 0


# For what ends soon: Java does not spend its time on compiling well.
SHORT_LIVED = ("-Xmx256m", "-XX:TieredStopAtLevel=1")


def java(main_class, *arguments, options=SHORT_LIVED):
    """The command that runs a class of Kafka's."""
    logging = JARS.parent / "log4j.properties"
    if not logging.exists() or logging.read_text(encoding="utf-8") != LOGGING:
        # Several tests may do this at once.
        with tempfile.NamedTemporaryFile("w", dir=logging.parent, delete=False, encoding="utf-8") as file:
            file.write(LOGGING)
        os.replace(file.name, logging)
    return ["java", *options, "-XX:+UseSerialGC", "-cp", f"{JARS}/*", f"-Dlog4j.configuration=file:{logging}",
            main_class, *arguments]


def run_tool(main_class, *arguments, text="", fails=False):
    """Runs a tool to its end and gives what it prints on standard output, and where it `fails` on both."""
    done = subprocess.run(java(main_class, *arguments), input=text, capture_output=True, text=True,
                          timeout=TOOL_LIMIT_SECONDS)
    told = f"{main_class} {' '.join(arguments)}: {done.returncode}\n{done.stdout}\n{done.stderr}"
    assert (done.returncode != 0) == fails, told
    return done.stdout + done.stderr if fails else done.stdout


class ApacheKafka:
    """One node of Kafka in KRaft mode, without ZooKeeper. `settings` are lines for its configuration, `command` goes
    before its own, to pin it to a processor for one. `listeners` names further listeners, such as SASL_SSL."""

    def __init__(self, settings=(), command=(), directory=None, listeners=()):
        self.listeners = dict.fromkeys(listeners, "")
        self.directory = tempfile.mkdtemp(prefix="apache-kafka-", dir=directory)
        self.settings = list(settings)
        self.command = list(command)
        self.process = None
        self.address = None

    def __enter__(self):
        broker, controller, *ports = free_ports(2 + len(self.listeners))
        self.listeners = {name: f"127.0.0.1:{port}" for name, port in zip(self.listeners, ports, strict=True)}
        more = "".join(f",{name}://{address}" for name, address in self.listeners.items())
        self.address = f"127.0.0.1:{broker}"
        path = os.path.join(self.directory, "server.properties")
        with open(path, "w", encoding="utf-8") as file:
            file.write(SETTINGS.format(broker=broker, controller=controller, more=more, directory=self.directory))
            file.writelines(line + "\n" for line in self.settings)
        run_tool("kafka.tools.StorageTool", "format", "--cluster-id", CLUSTER_ID, "--config", path)
        self.start()
        return self

    def start(self):
        """Also after the process has ended, with the same ports and data."""
        path, broker = os.path.join(self.directory, "server.properties"), int(self.address.rpartition(":")[2])
        self.process = Process(self.command + java("kafka.Kafka", path, options=["-Xmx512m"]),
                               limit=START_LIMIT_SECONDS)
        self.process.wait_until("Apache Kafka serves", lambda: is_listening(broker) and "127.0.0.1" in run_tool(
            "kafka.admin.BrokerApiVersionsCommand", "--bootstrap-server", self.address))

    def __exit__(self, *_):
        self.process.close()
        shutil.rmtree(self.directory, ignore_errors=True)


if __name__ == "__main__":
    if sys.argv[1:] != ["fetch"]:
        sys.exit(__doc__)
    sys.exit(fetch() or fetch(CONNECT_JARS, CONNECT_LOCK))
