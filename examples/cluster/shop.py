# SPDX-License-Identifier: Apache-2.0
"""The example shop under `skerry dev`, with a customer who keeps ordering."""

import itertools
import json
import os
import pathlib
import signal
import subprocess
import threading
import urllib.error
import urllib.request

from clusters import call

SHOP = pathlib.Path(__file__).resolve().parents[1] / "shop"
ORDER_INTERVAL_SECONDS = 0.2
ORDER_TIMEOUT_SECONDS = 30


class Shop:
    def __init__(self, skerry: str, folder: pathlib.Path, platform_setting: str) -> None:
        self.data = folder / "shop"
        self.log = folder / "shop.log"
        project = folder / "skerry.yaml"
        usual = (SHOP / "skerry.yaml").read_text(encoding="utf-8")
        project.write_text(f"{platform_setting}\n{usual}", encoding="utf-8")
        command = ["setpriv", "--pdeathsig=TERM", skerry, "dev", str(project), "--ports=auto", f"--data={self.data}"]
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)
        self.orders = 0
        self.failures: list[str] = []
        self._closing = threading.Event()
        self._customer = threading.Thread(target=self._keep_ordering, daemon=True)

    def is_ready(self) -> bool:
        if self.process.poll() is not None:
            raise RuntimeError(f"skerry dev exited:\n{self.log.read_text(errors='replace')[-2000:]}")
        return b"\nready in " in b"\n" + self.log.read_bytes()

    def endpoint(self, name: str) -> str:
        return str(json.loads((self.data / "endpoints.json").read_text(encoding="utf-8"))[name])

    def instances(self) -> list[str]:
        """The IDs of the registered instances. Each start of a process has a new one."""
        listing = call("GET", f"{self.endpoint('dashboard')}/api/registry/services", timeout=10) or {}
        return [instance["id"] for service in listing.get("services", []) for instance in service["instances"]]

    def inventory_instance(self, other_than: str = "") -> str | None:
        return next((name for name in self.instances() if name.startswith("inventory-1-") and name != other_than), None)

    def restart(self, instance: str) -> None:
        """Stops an instance gracefully. `skerry dev` starts it again, on another port."""
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                words = (process / "environ").read_bytes().decode(errors="replace").split("\0")
                parent = int((process / "stat").read_text(errors="replace").rsplit(")", 1)[1].split()[1])
            except OSError:
                continue
            if parent == self.process.pid and f"SKERRY_INSTANCE={instance}" in words:
                os.kill(int(process.name), signal.SIGTERM)

    def open(self) -> None:
        self._customer.start()

    def close(self) -> None:
        self._closing.set()
        if self._customer.is_alive():
            self._customer.join()
        self.process.terminate()
        self.process.wait()

    def _keep_ordering(self) -> None:
        products = map(json.loads, (SHOP / "data" / "products.jsonl").read_text(encoding="utf-8").splitlines())
        skus = itertools.cycle(product["sku"] for product in products if product["stock"] >= 100)
        url = f"{self.endpoint('gateway')}/api/orders"
        while not self._closing.wait(ORDER_INTERVAL_SECONDS):
            order = json.dumps({"user_id": "u1", "items": [{"sku": next(skus), "quantity": 1}]}).encode()
            try:
                urllib.request.urlopen(url, order, timeout=ORDER_TIMEOUT_SECONDS).close()
                self.orders += 1
            except urllib.error.HTTPError as error:
                self.failures.append(f"{error.code} {error.read().decode(errors='replace')}")
            except OSError as error:
                self.failures.append(str(error))
