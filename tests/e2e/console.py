# SPDX-License-Identifier: Apache-2.0
"""What the tests of the dashboard's overview share: spans from programs that do not run, and `skerry ctl`."""

import secrets
import subprocess
import time
from typing import Any

from log_collector import attributes
from running import LIMIT_SECONDS, Running, request
from standalone import binary, environment

Json = dict[str, Any]
SERVER, CLIENT, ERROR = 2, 3, 2
# The collector measures and scrapes every second, so that tests need not wait.
QUICK_TELEMETRY = {"analysis": {"span_metrics": {"interval": "1s"}},
                   "metrics": {"scrape": {"interval": "1s", "timeout": "1s"}}}


def export_calls(dev: Running, services: list[str], operation: str, error: str = "") -> str:
    """Exports a trace in which each service calls the next, and returns its ID. `error` fails the last one."""
    trace, parent, now, resources = secrets.token_hex(16), "", time.time_ns(), []
    for depth, service in enumerate(services):
        is_last, spans = depth == len(services) - 1, []
        for kind in [SERVER] if is_last else [SERVER, CLIENT]:
            span: Json = {"traceId": trace, "spanId": secrets.token_hex(8), "parentSpanId": parent, "kind": kind,
                          "name": operation, "startTimeUnixNano": now - 50_000_000 + 1000 * depth,
                          "endTimeUnixNano": now - 1000 * depth}
            if error:
                span["status"] = {"code": ERROR, "message": error if is_last else "a call failed"}
            spans.append(span)
            parent = span["spanId"]
        resources.append({"resource": {"attributes": attributes({"service.name": service})},
                          "scopeSpans": [{"spans": spans}]})
    answer = request(dev.endpoints["otlp_http"], "POST", "/v1/traces", {"resourceSpans": resources})
    assert answer.status == 200, answer.body
    return trace


def ctl(*words: str, code: int = 0, **variables: str) -> str:
    done = subprocess.run([binary("skerry"), "ctl", *words], text=True, capture_output=True, timeout=LIMIT_SECONDS,
                          env=environment(**variables), check=False)
    assert done.returncode == code, done
    return done.stdout + done.stderr
