# SPDX-License-Identifier: Apache-2.0
"""examples/spring, as its README runs it."""

import secrets
import shutil
import subprocess
from collections.abc import Callable

import centres
import running
import spring_peers
from standalone import Standalone, binary

EXAMPLE = spring_peers.ROOT / "examples" / "spring"


class Example(Standalone):
    def start_pricing(self, profile: str, **addresses: str) -> None:
        self.profile, self.addresses = profile, addresses
        self.dev = self.enterContext(running.Running(EXAMPLE / f"{profile}.yaml", running.EndToEnd.binaries,
                                                     environment=addresses))

    def ctl(self, *words: str, stdin: str = "") -> None:
        subprocess.run([binary("skerry"), "ctl", "config", *words, "--data", self.dev.data], input=stdin, text=True,
                       check=True, env=running.clean_environment())

    def check(self, parts: list[str], share: Callable[[str], object]) -> None:
        dev = self.dev
        self.orders = orders = self.enterContext(spring_peers.Spring("example.Orders", [*parts, "kafka", "tracing"], {
            "spring.config.location": f"file:{EXAMPLE}/orders/src/main/resources/", **self.addresses,
            "spring.profiles.active": self.profile, "KAFKA_ADDRESS": dev.endpoints["kafka"],
            "OTLP_URL": dev.endpoints["otlp_http"]}))

        def order(count: int = 1, **headers: str) -> running.Answer:
            return dev.request("POST", "/orders", {"customer": "c1", "count": count}, headers)

        running.wait_until("the services find each other", lambda: order().status == 200, interval=0.5,
                           details=lambda: orders.report() + dev.output())
        trace = secrets.token_hex(16)
        quote = {"customer": "c1", "cents": 900, "currency": "EUR"}
        self.assertEqual(order(4, traceparent=f"00-{trace}-{secrets.token_hex(8)}-01").json, quote)
        summary = {"currency": "EUR", "lastQuote": quote}
        orders.wait_until("the event arrives", lambda: dev.request("GET", "/orders").json == summary, interval=0.5)
        steps = {("orders", "http post /orders"), ("pricing", "POST /quotes"), ("orders", "http get /tiers/{customer}"),
                 ("orders", "quotes receive")}
        dev.trace(trace, lambda spans: steps <= {(span["service"], span["operationName"]) for span in spans})
        share("shop.currency: CNY\n")
        orders.wait_until("both have the new currency", lambda: (
            order().json["currency"] == dev.request("GET", "/orders").json["currency"] == "CNY"), interval=0.5)

    def test_on_eureka_and_the_config_server(self) -> None:
        files = shutil.copytree(EXAMPLE / "config", self.folder / "config")
        self.start_pricing("eureka", EUREKA_ADDRESS=self.enterContext(spring_peers.eureka_server()).address,
                           CONFIG_ADDRESS=self.enterContext(spring_peers.config_server(files)).address)

        def share(text: str) -> None:
            (files / "application.yml").write_text(text)
            running.request(self.orders.url, "POST", "/actuator/refresh", {})

        self.check(["eureka", "config"], share)

    def test_on_nacos(self) -> None:
        nacos = self.enterContext(centres.RNacos(""))
        self.start_pricing("nacos", NACOS_ADDRESS=f"127.0.0.1:{nacos.ports[0]}")
        for name in ("application.yml", "pricing.yml"):
            self.ctl("put", name, str(EXAMPLE / "config" / name))
        self.check(["nacos"], lambda text: self.ctl("put", "application.yml", "-", stdin=text))


if __name__ == "__main__":
    spring_peers.require()
    running.main()
