#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The shop's Python service behind its sidecar, together with the C++ services and the `risk` function."""

from typing import Any

import on_events
import running


class Reports(running.EndToEnd):
    PROJECT = "examples/shop/extended.yaml"

    def test_an_order_is_reported_in_the_trace_of_the_order_and_its_review(self) -> None:
        on_events.wait_for_copies(self.shop)
        accepted = self.order()
        self.assertEqual(accepted.status, 201, accepted.body)
        customers = running.wait_until(
            "the completed order", lambda: self.shop.request("GET", "/api/reports/sales").json["customers"])
        order = self.shop.request("GET", f"/api/orders/{accepted.json['order_id']}").json
        name = self.shop.request("GET", "/api/users/u1").json["name"]
        self.assertEqual(customers, [{"user_id": "u1", "name": name, "orders": 1,
                                      "revenue_cents": int(order["total_cents"])}])

        def has_all_services(spans: list[dict[str, Any]]) -> bool:
            services = {span["spanID"]: span["service"] for span in spans}
            calls = {(services.get(parent["spanID"]), span["service"])
                     for span in spans for parent in span["references"]}
            return {("order", "reports"), ("reports", "user"), ("payment", "risk")} <= calls

        spans = self.shop.trace(accepted.headers["x-trace-id"], has_all_services)
        # The sidecar and its program are one service, so the map shows no call between them.
        self.assertNotIn({"key": "server.address", "type": "string", "value": "127.0.0.1"},
                         [tag for span in spans if span["service"] == "reports" for tag in span["tags"]
                          if {"key": "span.kind", "type": "string", "value": "client"} in span["tags"]])


if __name__ == "__main__":
    running.main()
