# SPDX-License-Identifier: Apache-2.0
"""Starts hungry/main.cc, and keeps its slow handler busy."""

import contextlib
import threading
from collections.abc import Iterator

import running
from standalone import Program, Standalone, binary

# A sanitizer has its own operator new, which heap profiles do not see.
SANITIZED_NOTE = "Only malloc is sampled"


def start_hungry(test: Standalone, name: str = "e2e-hungry", **variables: str) -> Program:
    program = test.start(binary(name), **variables)
    match = program.wait_for(r'"address":"([^"]+)","admin":"([^"]+)"')
    program.url, program.admin = f"http://{match[1]}", f"http://{match[2]}"
    program.wait_until("the service is ready", program.ready)
    return program


@contextlib.contextmanager
def pricing(url: str) -> Iterator[None]:
    """Asks for one price after the other."""
    done = threading.Event()

    def keep_asking() -> None:
        while not done.is_set():
            running.request(url, "GET", "/prices/7")

    thread = threading.Thread(target=keep_asking)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
