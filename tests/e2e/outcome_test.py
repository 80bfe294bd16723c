# SPDX-License-Identifier: Apache-2.0
"""What an order's stored traces say about its outcome, and how work in another trace is tied to the order."""

import concurrent.futures
import json
import os
import signal
import typing
import urllib.parse

import books
import on_events
import running
from running import wait_until

Span = dict[str, typing.Any]
# A user whose country is not served.
FAR = "u576"


def tags(span: Span) -> dict[str, typing.Any]:
    return {tag["key"]: tag["value"] for tag in span["tags"]}


def links(span: Span) -> list[str]:
    """The ids of the traces that the span links to."""
    return [reference["traceID"] for reference in span["references"] if reference["refType"] == "FOLLOWS_FROM"]


def last_outcome(spans: list[Span]) -> tuple[str | None, str | None]:
    with_outcome = [span for span in spans if "skerry.outcome" in tags(span)]
    last = tags(max(with_outcome, key=lambda span: span["startTime"] + span["duration"])) if with_outcome else {}
    return last.get("skerry.outcome"), last.get("skerry.outcome.reason")


class Outcomes(on_events.OnEvents):
    def use_mode(self, mode: str) -> None:
        self.shop.configure("order", {"mode": mode})
        status = {"sync": "completed", "events": "accepted"}[mode]
        wait_until(f"orders are {status}", lambda: self.order().json.get("status") == status)

    def expect_outcome(self, answer: running.Answer, outcome: str, reason: str | None = None) -> list[Span]:
        return self.shop.trace(answer.headers["x-trace-id"], lambda spans: last_outcome(spans) == (outcome, reason))

    def order_ids(self, spans: list[Span]) -> set[str]:
        return {tags(span)["order.id"] for span in spans if "order.id" in tags(span)}

    def rollback_of(self, order_id: str) -> Span:
        """The span of the rollback that succeeded, found by the order's id."""
        wanted = {"order.id": order_id, "skerry.outcome": "rolled back"}
        query = urllib.parse.urlencode({"service": "order", "operation": "roll back order", "tags": json.dumps(wanted)})
        traces = wait_until("the rollback's trace",
                            lambda: self.shop.request("GET", f"/api/traces?{query}", to="dashboard").json["data"])
        return next(span for span in traces[0]["spans"] if span["operationName"] == "roll back order")

    def test_a_trace_has_the_outcome_and_the_id_of_its_order_in_both_modes(self) -> None:
        for mode in ("sync", "events"):
            with self.subTest(mode):
                self.use_mode(mode)
                made = self.order("u2")
                self.assertEqual(self.order_ids(self.expect_outcome(made, "completed")), {made.json["order_id"]})
                refused = self.expect_outcome(self.order(FAR), "cancelled", "ADDRESS_NOT_SERVED")
                self.assertEqual(len(self.order_ids(refused)), 1)

    def test_a_cancellation_by_calls_has_its_outcome(self) -> None:
        self.use_mode("sync")
        made = self.order("u2")
        cancelled = self.shop.request("POST", made.headers["location"] + "/cancel")
        spans = self.expect_outcome(cancelled, "cancelled", "cancelled on request")
        self.assertEqual(self.order_ids(spans), {made.json["order_id"]})

    def test_compensations_join_the_trace_of_the_order_and_link_to_the_cancellation(self) -> None:
        self.use_mode("events")
        made = self.order("u2")
        self.end_of(made.headers["location"], "completed")
        cancelled = self.shop.request("POST", made.headers["location"] + "/cancel")
        self.assertEqual(self.order_ids(self.expect_outcome(cancelled, "cancelling")), {made.json["order_id"]})
        spans = self.expect_outcome(made, "cancelled", "cancelled on request")
        compensation = next(span for span in spans if span["operationName"] == "saga order/shipment compensate")
        self.assertEqual(links(compensation), [cancelled.headers["x-trace-id"]])

    def test_a_rollback_after_a_timeout_links_to_the_request(self) -> None:
        self.use_mode("sync")
        with on_events.stopped(self.shop.pids("payment").values()):
            failed = self.order("u2")
        self.assertIn(failed.status, (503, 504), failed.body)
        trace = failed.headers["x-trace-id"]
        [order_id] = self.order_ids(self.shop.trace(trace, self.order_ids))
        self.assertEqual(links(self.rollback_of(order_id)), [trace])

    def test_a_rollback_after_a_crash_links_to_the_request(self) -> None:
        self.use_mode("sync")
        [pid] = self.shop.pids("order").values()
        pending = "select order_id from orders where state = 'pending' and user_id = 'u4'"
        with concurrent.futures.ThreadPoolExecutor(1) as pool, on_events.stopped(self.shop.pids("payment").values()):
            request = pool.submit(self.order, "u4")
            [(order_id,)] = wait_until("the order is pending", lambda: books.rows(self.shop.data, "order", pending))
            os.kill(pid, signal.SIGKILL)
        self.assertEqual(links(self.rollback_of(order_id)), [request.result().headers["x-trace-id"]])


if __name__ == "__main__":
    running.main()
