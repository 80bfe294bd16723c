# SPDX-License-Identifier: Apache-2.0
"""The config server's /actuator/busrefresh reaches a service and the gateway over Kafka and RabbitMQ."""

import os
import subprocess
from collections.abc import Callable

import running
import spring_peers
from centres import ProbeTest
from standalone import Broker, binary


class Bus(ProbeTest):
    def check(self, bus: str, settings: dict[str, object], interrupt: Callable[[], object], **variables: str) -> None:
        document = self.folder / "probe.yml"
        document.write_text("app.text: first")
        tracing = {"logging.level.org.springframework.cloud.bus": "debug", "spring.cloud.bus.trace.enabled": True}
        server = self.enterContext(spring_peers.config_server(self.folder, [f"bus-{bus}"], settings | tracing))
        probe = self.probe("spring-probe", SKERRY_CONFIG=f"spring://{server.address}?bus={bus}&poll_interval=1h",
                           **variables)

        def arrives(text: str) -> None:
            probe.wait_until(text, lambda: probe.get("/config").json["text"] == text)

        def refresh(text: str, destination: str) -> None:
            document.write_text(f"app.text: {text}")
            self.assertEqual(running.request(server.url, "POST", f"/actuator/busrefresh{destination}", {}).status, 204)
            arrives(text)

        probe.wait_for("listening to Spring Cloud Bus")
        arrives("first")
        refresh("to-all", "")
        refresh("to-one", "/probe")
        # Spring has read the acknowledgement, and compares its origin with its own id.
        server.wait_for("In match: probe:default:")
        self.check_gateway(server.url, f"spring://{server.address}?bus={bus}&profiles=prod", **variables)
        self.current = probe
        document.write_text("app.text: missed")
        interrupt()
        arrives("missed")
        refresh("afterwards", "/probe:**")
        self.assertEqual(probe.stop(), 0)

    def check_gateway(self, server: str, centre: str, **variables: str) -> None:
        routes = self.folder / "routes.yml"
        routes.write_text("routes: [{path_prefix: /, respond: {body: first}}]")
        (self.folder / "skerry.yaml").write_text("gateway: {registry_config: {data_id: routes.yml}}")
        self.server("gateway", "skerry.yaml", SKERRY_CONFIG=centre).wait_for("so the gateway polls")
        gateway = self.server("gateway", "skerry.yaml", SKERRY_CONFIG=centre, **variables)
        gateway.wait_for("listening to Spring Cloud Bus")
        for name in ("gateway", "gateway:prod"):
            routes.write_text(f"routes: [{{path_prefix: /, respond: {{body: '{name}'}}}}]")
            running.request(server, "POST", f"/actuator/busrefresh/{name}", {})
            gateway.wait_until(name, lambda name=name: gateway.get("/").body == name.encode())
        self.assertEqual(gateway.stop(), 0)

    def test_kafka(self) -> None:
        broker = Broker(self.folder)
        self.addCleanup(broker.kill)
        broker.start()

        def restart() -> None:
            broker.kill()
            self.wait_for_gauge(self.current, "skerry_config_bus_down", 1)
            broker.start()
            self.wait_for_gauge(self.current, "skerry_config_bus_down", 0)

        self.check("kafka", {"spring.kafka.bootstrap-servers": broker.address}, restart, SKERRY_KAFKA=broker.address)

    def test_rabbitmq(self) -> None:
        reading, writing = os.pipe()
        broker = self.enterContext(running.Process([binary("test-rabbitmq")], stdin=reading, stderr=subprocess.STDOUT))
        os.close(reading)
        self.addCleanup(broker.wait, running.LIMIT_SECONDS)
        self.addCleanup(os.close, writing)
        url = broker.read_line()
        self.check("amqp", {"spring.rabbitmq.addresses": url}, lambda: os.write(writing, b"\n"), SKERRY_AMQP=url)


if __name__ == "__main__":
    spring_peers.require()
    running.main()
