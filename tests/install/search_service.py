# SPDX-License-Identifier: Apache-2.0
"""Calls the service of the project in search/."""

import contextlib
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "e2e"))
sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from processes import Process, free_ports  # noqa: E402
from running import request  # noqa: E402

PROJECT = Path(__file__).resolve().parent / "search"


def assert_answers(command: list[str], data: str) -> None:
    """The bad query comes first, so that its exception is the first one of the program."""
    (port,) = free_ports(1)
    options = (f"--listen=127.0.0.1:{port}", f"--data={data}", "--etcd=none", "--kafka=none", "--otlp=none")
    with contextlib.closing(Process([*command, *options])) as service:
        service.wait_for_port(port)
        for query, status, body in (("a%20AND", 400, b"<expression> AND <expression>"), ("b", 200, b"Query(b@1)")):
            answer = request(f"http://127.0.0.1:{port}", "GET", f"/search/{query}")
            assert answer.status == status and body in answer.body, (answer.status, answer.body)
