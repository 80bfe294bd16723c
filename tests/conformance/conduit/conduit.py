# SPDX-License-Identifier: Apache-2.0
"""Runs examples/conduit behind the gateway, with an empty database of either engine."""

import contextlib
import pathlib
import secrets
import sys
from collections.abc import Iterator

from fetch import FETCHED

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "e2e"))
from postgres_server import PostgresServer  # noqa: E402
from running import ROOT, Running  # noqa: E402

ENGINES = ("sqlite", "postgres")
NODE_PROGRAMS = FETCHED / "node_modules" / ".bin"


@contextlib.contextmanager
def started(binaries: pathlib.Path, engine: str) -> Iterator[Running]:
    with PostgresServer() if engine == "postgres" else contextlib.nullcontext() as server:
        environment = {"CONDUIT_SECRET": secrets.token_hex(32), "DATABASE_URL": server.url if server else ""}
        with Running(ROOT / "examples/conduit/skerry.yaml", binaries, environment=environment) as dev:
            if server:
                assert server.rows("users", "select 1 from users, articles.articles") == []  # The tables are there.
            yield dev
