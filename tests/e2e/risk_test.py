# SPDX-License-Identifier: Apache-2.0
"""The shop's `risk` service: a payment wakes it, it stops a suspicious order, and it goes back to sleep."""

import books
import on_events
import running
from outcome_test import last_outcome, tags
from running import wait_until

SKU = "SKU-0007"
# At 95.00 each, this many exceed the limit for one payment in extended.yaml.
TOO_MANY = 22


class Risk(on_events.WithShop):
    PROJECT = "examples/shop/extended.yaml"

    def is_asleep(self) -> bool:
        shown = self.shop.request("GET", "/api/project/services/risk", to="dashboard").json
        return shown["state"] == "sleeping" and not self.shop.pids("risk")

    def test_a_payment_wakes_it_and_it_stops_the_order_and_sleeps_again(self) -> None:
        on_events.wait_for_copies(self.shop)
        self.shop.process.wait_for("risk +scaling from 1 to 0")
        wait_until("risk sleeps", self.is_asleep)
        stock = self.stock(SKU)
        small = self.accept("u1", [(SKU, 1)])
        large = self.order("u2", [(SKU, TOO_MANY)])

        stopped = self.end_of(large.headers["location"], "cancelled")
        self.assertEqual(stopped["reason"], "RISK_AMOUNT_TOO_HIGH")
        kept = self.end_of(small, "completed")
        books.wait_until_they_add_up(self.shop.data)
        self.assertEqual(self.stock(SKU), stock - 1)
        self.assertEqual(self.shop.request("GET", f"/api/payments/{stopped['order_id']}").json["status"], "refunded")

        def is_whole(spans: list[dict]) -> bool:
            return (last_outcome(spans) == ("cancelled", "RISK_AMOUNT_TOO_HIGH")
                    and any(span["operationName"] == "review payment" for span in spans))

        spans = self.shop.trace(large.headers["x-trace-id"], is_whole)
        [review] = [span for span in spans if span["operationName"] == "review payment"]
        self.assertEqual((review["service"], tags(review)["risk.verdict"]), ("risk", "flagged"))

        wait_until("risk sleeps again", self.is_asleep)
        # A request wakes it too.
        verdict = self.shop.request("GET", f"/api/reviews/{kept['order_id']}")
        self.assertEqual((verdict.status, verdict.json["verdict"]), (200, "approved"), verdict.body)


if __name__ == "__main__":
    running.main()
