# SPDX-License-Identifier: Apache-2.0
"""The dashboard's first page of the unchanged shop has a clean map, and does not contradict itself."""

import running
from running import wait_until

SERVICES = {"gateway", "user", "inventory", "order", "payment", "points", "logistics"}


class FirstPage(running.EndToEnd):
    def api(self, path):
        answer = self.shop.request("GET", path, to="dashboard")
        self.assertEqual(answer.status, 200, answer.body)
        return answer.json

    def test_refused_requests_and_the_platforms_own_calls_leave_no_mark(self):
        self.assertEqual(self.shop.request("GET", "/openapi.json").status, 200)
        self.assertEqual(self.order(items=[("SKU-0001", 1000)]).status, 409)
        self.assertEqual(self.shop.request("GET", "/api/users/nobody").status, 404)
        self.assertEqual(self.order().status, 201)

        def complete_map():
            edges = self.api("/api/map")["edges"]
            return edges if {f"service/{name}" for name in SERVICES} <= {edge["to"] for edge in edges} else None

        edges = wait_until("every service is on the map", complete_map)
        self.assertEqual([edge for edge in edges if edge["error_rate"] > 0], [])
        self.assertEqual({edge["to"].removeprefix("service/") for edge in edges}, SERVICES)
        self.assertEqual([one for one in self.api("/api/traffic?minutes=1")["samples"] if one.get("error_rate")], [])
        wait_until("the summary", lambda: self.api("/api/overview")["summary"] == "All 7 services are healthy")


if __name__ == "__main__":
    running.main()
