# SPDX-License-Identifier: Apache-2.0
"""Spring Cloud's programs as processes on loopback: Eureka, the config server, and a service with Spring's clients.

    spring_peers.py fetch       # once: Maven fills build/spring/jars, and javac compiles peer/*.java
    spring_peers.py serve DIR   # for examples/spring: Eureka on port 8761, and a config server for DIR on 8888

    with eureka_server() as eureka, client("billing", ["eureka"], eureka_settings(eureka)) as billing:
        billing.get("/instances/order")

A test ends as skipped if they have not been fetched. All share one set of jars; since Spring Boot starts whatever it
finds on the class path, each gets only the PARTS that it names.
"""

import hashlib
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.request
from collections.abc import Mapping, Sequence
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "kafka"), str(HERE.parents[1] / "support")]
import apache_kafka  # noqa: E402
from processes import Process, free_ports  # noqa: E402

ROOT = HERE.parents[2]
JARS = ROOT / "build" / "spring" / "jars"
CLASSES = JARS.with_name("classes")
SOURCES = sorted([*HERE.glob("peer/*.java"), *ROOT.glob("examples/spring/*/src/**/*.java")])
SKIPPED = 77
START_LIMIT_SECONDS = 180
# A jar that matches some of these is on the class path only if one of those parts is asked for.
PARTS = {
    "eureka": "eureka-client-[0-9]",
    "eureka-server": "eureka|jersey|freemarker|dataformat-xml",
    "config": "config-client",
    "config-server": "cloud-config|jgit",
    "nacos": "nacos|alibaba|logback-adapter",
    "kafka": "^spring-kafka|kafka-clients",
    "bus-kafka": "kafka|cloud-bus|cloud-stream-[0-9]|cloud-function|integration-core",
    "bus-amqp": "amqp|rabbit|cloud-bus|cloud-stream-[0-9]|cloud-function|integration-core",
    "tracing": "micrometer-tracing|opentelemetry",
    "unused": "druid|webflux|netty|integration-jmx",
}

Settings = Mapping[str, object]


def _stamp() -> Path:
    inputs = b"".join(path.read_bytes() for path in [HERE / "peer" / "jars.sha512", *SOURCES])
    return CLASSES / hashlib.sha256(inputs).hexdigest()


def fetch() -> int:
    if apache_kafka.fetch(JARS, HERE / "peer" / "jars.sha512") != 0:
        return 1
    if not _stamp().exists():
        shutil.rmtree(CLASSES, ignore_errors=True)
        subprocess.run(["javac", "-J-XX:TieredStopAtLevel=1", "-parameters", "-proc:none", "-encoding", "UTF-8",
                        "-cp", f"{JARS}/*", "-d", CLASSES, *SOURCES], check=True)
        _stamp().touch()
    return 0


def require() -> None:
    """Ends the test as skipped unless the peers are there. Call it before unittest.main()."""
    if not _stamp().exists():
        print("skipped: Spring's programs are missing or out of date; ./dev conformance spring fetches them")
        sys.exit(SKIPPED)


def java(main_class: str, parts: Sequence[str], home: str | Path) -> list[str]:
    """The command that runs a class. It resolves no name by DNS, and keeps its logs and caches in `home`."""
    require()

    def is_wanted(jar: Path) -> bool:
        owners = {part for part, pattern in PARTS.items() if re.search(pattern, jar.name)}
        return not owners or not owners.isdisjoint(parts)

    path = ":".join(map(str, [CLASSES, *filter(is_wanted, sorted(JARS.iterdir()))]))
    arguments = Path(home) / "class-path"
    arguments.write_text(f'-cp "{path}"', encoding="utf-8")
    return ["java", *apache_kafka.SHORT_LIVED, "-XX:+UseSerialGC", "-Djdk.net.hosts.file=/etc/hosts",
            "-Dfile.encoding=UTF-8", f"-Duser.home={home}", f"-Djava.io.tmpdir={home}", f"@{arguments}", main_class]


class Spring(Process):
    """A Spring Boot application, started when the constructor returns. Leaving a `with` block kills it."""

    def __init__(self, main_class: str, parts: Sequence[str], settings: Settings, port: int = 0) -> None:
        self.port = port or free_ports(1)[0]
        self.address = f"127.0.0.1:{self.port}"
        self.url = f"http://{self.address}"
        self._home = tempfile.TemporaryDirectory(prefix="spring-")
        usual = {"server.address": "127.0.0.1", "server.port": self.port, "spring.main.banner-mode": "off",
                 "spring.cloud.inetutils.ignored-interfaces": ".*", "eureka.instance.hostname": "127.0.0.1",
                 "eureka.instance.ip-address": "127.0.0.1", "spring.cloud.nacos.discovery.ip": "127.0.0.1"}
        flags = [f"--{name}={value}" for name, value in {**usual, **settings}.items()]
        super().__init__([*java(main_class, parts, self._home.name), *flags], limit=START_LIMIT_SECONDS,
                         cwd=self._home.name)
        self.wait_for(r"Started \w+ in ")

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        super().close()
        self._home.cleanup()

    def get(self, path: str) -> str:
        request = urllib.request.Request(self.url + path, headers={"Accept": "application/json"})
        with urllib.request.urlopen(request, timeout=START_LIMIT_SECONDS) as response:
            return str(response.read().decode())


def eureka_server(settings: Settings | None = None, port: int = 0) -> Spring:
    """One node with its API at /eureka. It shows a change at once, where a default one takes up to 30 seconds."""
    port = port or free_ports(1)[0]
    server = Spring("peer.EurekaServer", ["eureka-server"], {
        "eureka.client.register-with-eureka": False, "eureka.client.fetch-registry": False,
        "eureka.client.service-url.defaultZone": f"http://127.0.0.1:{port}/eureka/",
        "eureka.server.use-read-only-response-cache": False, **(settings or {})}, port)
    server.wait_for("Started Eureka Server")
    return server


def eureka_settings(server: Spring) -> dict[str, object]:
    """For a client with the part "eureka"."""
    return {"eureka.client.service-url.defaultZone": f"{server.url}/eureka/",
            "eureka.client.registry-fetch-interval-seconds": 1}


def nacos_settings(address: str) -> dict[str, object]:
    """For a client with the part "nacos". `address` has the HTTP port."""
    return {"spring.cloud.nacos.server-addr": address, "spring.cloud.nacos.config.import-check.enabled": False}


def config_server(folder: Path, parts: Sequence[str] = (), settings: Settings | None = None, port: int = 0) -> Spring:
    """Serves the files in `folder`; a label is a subfolder."""
    return Spring("peer.ConfigServer", ["config-server", *parts], {
        "spring.profiles.active": "native", "spring.cloud.config.server.native.search-locations": f"file:{folder}/",
        "management.endpoints.web.exposure.include": "busrefresh", **(settings or {})}, port)


def client(name: str, parts: Sequence[str], settings: Settings) -> Spring:
    """peer/Client.java: GET /instances/SERVICE and /property/NAME."""
    return Spring("peer.Client", parts, {"spring.application.name": name, **settings})


if __name__ == "__main__":
    if len(sys.argv) == 3 and sys.argv[1] == "serve":
        with eureka_server(port=8761), config_server(Path(sys.argv[2]).resolve(), port=8888) as served:
            print("ready", flush=True)
            sys.exit(served.wait())
    if sys.argv[1:] != ["fetch"]:
        sys.exit(__doc__)
    sys.exit(fetch())
