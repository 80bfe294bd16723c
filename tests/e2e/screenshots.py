# SPDX-License-Identifier: Apache-2.0
"""Makes the pictures in docs/images again, from the running shop (./dev screenshots).

    screenshots.py BIN_DIR
"""

import random
import sys
import threading

import books
import chromium
from running import ROOT, Running

ORDERS, ORDER_INTERVAL_SECONDS = 450, 0.2


def main(binaries: str) -> None:
    users = [user for user, cents in books.seed("accounts.jsonl", "user_id", "balance_cents").items() if cents > 10**7]
    products = [sku for sku, stock in books.seed("products.jsonl", "sku", "stock").items() if stock > 100]
    with Running(ROOT / "examples/shop/skerry.yaml", binaries) as shop, chromium.Browser(chromium.program()) as browser:
        for _ in range(ORDERS):
            order = {"user_id": random.choice(users), "items": [{"sku": random.choice(products), "quantity": 1}]}
            answer = shop.request("POST", "/api/orders", order)
            if answer.status == 201:
                trace = answer.headers["x-trace-id"]
            threading.Event().wait(ORDER_INTERVAL_SECONDS)
        page = browser.open(shop.endpoints["dashboard"])
        page.wait_for("the map and the charts", lambda: page.count(".map-node") > 6 and "p99" in page.text())
        page.save_screenshot(ROOT / "docs/images/overview.png")
        for name, place, text in ("service", "services/order", "p99"), ("trace", f"trace/{trace}", "logistics"):
            page = browser.open(f"{shop.endpoints['dashboard']}/#/{place}")
            page.wait_for_text(text, "main")
            page.wait_for("it has loaded", lambda page=page: not page.count(".loading, .chart-box:empty"))
            page.save_screenshot(ROOT / f"docs/images/{name}.png")


if __name__ == "__main__":
    main(sys.argv[1])
