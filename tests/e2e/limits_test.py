# SPDX-License-Identifier: Apache-2.0
"""Limits in the project file and the environment take effect, or are reported."""
import json

import running
from standalone import Standalone


class Limits(Standalone):
    def test_a_server_reports_a_limit_that_it_ignores(self):
        broker = self.server("kafka", SKERRY_MAX_SERIES_PER_METRIC="many")
        broker.wait_for("SKERRY_MAX_SERIES_PER_METRIC: expected a number")

    def test_raised_and_lowered_limits_take_effect(self):
        project = self.folder / "skerry.yaml"
        project.write_text(json.dumps({
            "platform": {"broker": {"max_topics": 1, "max_message_bytes": "3MiB"},
                         "kafka": {"properties": {"skerry.http.max.event.bytes": "2000000"}}},
            "gateway": {"routes": [{"path": f"/{topic}", "publish": {"topic": topic, "type": "t"}}
                                   for topic in "ab"]}}))
        dev = self.enterContext(running.Running(project, running.EndToEnd.binaries))
        self.assertEqual(dev.request("POST", "/a", {"text": "x" * 1_900_000}).status, 202)
        refused = dev.request("POST", "/a", {"text": "x" * 2_000_000})
        self.assertEqual(refused.status, 413)
        self.assertIn("skerry.http.max.event.bytes", refused.error["message"])
        self.assertNotEqual(dev.request("POST", "/b", {}).status, 202)
        running.wait_until("the broker names the setting", lambda: "platform.broker.max_topics" in dev.output())


if __name__ == "__main__":
    running.main()
