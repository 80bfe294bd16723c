# SPDX-License-Identifier: Apache-2.0
"""The official MCP client starts `skerry mcp` and reads a running platform through every tool."""

import asyncio
import json
import pathlib
import tempfile
import unittest
from typing import Any

from mcp import Client, StdioServerParameters

from console import export_calls
from running import LIMIT_SECONDS, EndToEnd, Running, main, wait_until
from standalone import binary


def client_of(data: pathlib.Path, mode: str) -> Client:
    server = StdioServerParameters(command=binary("skerry"), args=["mcp", "--data", str(data)])
    return Client(server, mode=mode, read_timeout_seconds=LIMIT_SECONDS)


class McpSdk(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skerry-mcp-")))

    def test_every_tool_reads_the_platform(self) -> None:
        project = self.folder / "skerry.yaml"
        project.write_text(json.dumps({"services": [{"name": "hello", "program": "hello"}]}))
        dev = self.enterContext(Running(project, EndToEnd.binaries))
        trace = export_calls(dev, ["till", "bank"], "POST /pay", error="the vault is locked")
        wait_until("log lines", lambda: dev.request("GET", "/api/logs?service=hello", to="dashboard").json["lines"])
        expected: dict[str, tuple[dict[str, Any], str]] = {
            "get_problems": ({}, '"summary"'),
            "list_services": ({}, '"restarts"'),
            "get_service": ({"name": "hello"}, '"last_lines"'),
            "search_logs": ({"service": "hello", "level": "info", "since": "1h", "limit": 5}, '"service":"hello"'),
            "search_traces": ({"status": "failed", "text": "vault", "internal": True, "since": "1h"}, trace),
            "get_trace": ({"trace_id": trace}, "the vault is locked"),
            "search": ({"q": trace}, f"#/trace/{trace}"),
            "get_service_map": ({"minutes": 1}, '"edges"'),
            "profile_service": ({"service": "hello", "seconds": 1}, '"unit":"nanoseconds"'),
            "get_stored_profile": ({"service": "hello", "kind": "heap"}, "telemetry.profiles.enabled"),
            "read_api": ({"path": "/api/changes"}, '"changes"'),
            "get_timeline": ({"since": "1h"}, '"entries"'),
            "list_alerts": ({}, '"alerts"'),
            "get_objectives": ({}, '"objectives"'),
            "get_operations": ({"service": "hello"}, '"operations"'),
            "get_slow_statements": ({}, '"statements"'),
            "get_resources": ({}, '"instances"'),
            "list_metrics": ({}, '"metrics"'),
            "chart_metric": ({"query": "vector(7)", "points": 2}, '"series"'),
        }

        async def ask() -> None:
            async with client_of(dev.data, "auto") as client:
                tools = (await client.list_tools()).tools
                self.assertEqual({tool.name for tool in tools}, set(expected))
                self.assertTrue(all(tool.annotations.read_only_hint for tool in tools))
                for name, (arguments, part) in expected.items():
                    result = await client.call_tool(name, arguments)
                    self.assertFalse(result.is_error, result)
                    self.assertIn(part, result.content[0].text)
                    self.assertIsInstance(json.loads(result.content[0].text), dict)
                self.assertTrue((await client.call_tool("get_service", {"name": "nobody"})).is_error)
                result = await client.call_tool("get_trace", {"trace_id": trace, "offset": 0})
                outline = json.loads(result.content[0].text)
                self.assertEqual(outline["warnings"], [])
                self.assertTrue(any("critical_ms" in row for row in outline["outline"]), outline)

        asyncio.run(ask())

    def test_a_tool_says_when_no_platform_runs(self) -> None:
        async def ask(mode: str) -> None:
            async with client_of(self.folder, mode) as client:
                self.assertIn("get_problems", [tool.name for tool in (await client.list_tools()).tools])
                result = await client.call_tool("get_problems", {})
                self.assertTrue(result.is_error)
                self.assertIn("start `skerry dev`", result.content[0].text)

        for mode in ("legacy", "2026-07-28"):
            with self.subTest(mode):
                asyncio.run(ask(mode))


if __name__ == "__main__":
    main()
