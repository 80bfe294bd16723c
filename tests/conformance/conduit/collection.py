# SPDX-License-Identifier: Apache-2.0
"""Runs RealWorld's Postman collection with newman, through the gateway, on SQLite and on PostgreSQL."""

import argparse
import pathlib
import secrets
import subprocess
import sys

from conduit import ENGINES, NODE_PROGRAMS, ROOT, started


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("collection", type=pathlib.Path, help="the path of Conduit.postman_collection.json")
    parser.add_argument("--binaries", type=pathlib.Path, default=ROOT / "build/release/bin", help="the built programs")
    options = parser.parse_args()
    if not options.collection.is_file():
        parser.error(f"{options.collection} is not a file")
    for program in (NODE_PROGRAMS / "newman", options.binaries / "conduit-articles"):
        if not program.exists():
            sys.exit(f"{program} is missing; run ./dev conformance conduit first")

    for engine in ENGINES:
        with started(options.binaries, engine) as dev:
            variables = {"APIURL": dev.endpoints["gateway"] + "/api", "USERNAME": "reader",
                         "EMAIL": "reader@example.com", "PASSWORD": secrets.token_hex(12)}
            command = [NODE_PROGRAMS / "newman", "run", options.collection.resolve(), "--timeout=300000",
                       "--reporter-cli-no-success-assertions"]
            if subprocess.call(command + [f"--global-var={name}={value}" for name, value in variables.items()]) != 0:
                sys.exit(f"the collection failed on {engine}")
        print(f"the collection passed on {engine}", flush=True)


if __name__ == "__main__":
    main()
