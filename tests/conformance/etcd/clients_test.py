#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Client libraries that other people wrote, each doing the same at our server and at a real etcd: what they say must be
the same.

    clients_test.py SERVER_PROGRAM FOLDER CLIENT

FOLDER is what clients/fetch.py has filled. With "etcd" as SERVER_PROGRAM etcd is compared with itself. Ends with 77,
which ctest reports as skipped, where the client, etcd or etcdctl is missing.
"""

import os
import subprocess
import sys

from servers import END_WITH_PARENT, Server, missing_programs

SKIPPED = 77
LIMIT_SECONDS = 60
HERE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "clients")


def command_of(client, folder):
    """The command, what it adds to the environment, and what must be there."""
    if client == "go":
        program = os.path.join(folder, "bin", "go_client")
        return [program], {}, program
    if client == "node":
        modules = os.path.join(folder, "node", "node_modules")
        return ["node", os.path.join(HERE, "node", "client.js")], {"NODE_PATH": modules}, modules
    if client == "java":
        jars = os.path.join(folder, "java", "jars")
        return ["java", "-cp", f"{jars}/*", os.path.join(HERE, "java", "JavaClient.java")], {}, jars
    packages = os.path.join(folder, "python")
    return [sys.executable, os.path.join(HERE, f"{client}_client.py")], {"PYTHONPATH": packages}, packages


def run(command, environment, program):
    with Server(program) as server:
        done = subprocess.run([*END_WITH_PARENT, *command, server.endpoint], env={**os.environ, **environment},
                              capture_output=True, text=True, timeout=LIMIT_SECONDS, check=False)
        if done.returncode != 0:
            print(f"the client failed at {server.name}:\n{done.stdout}{done.stderr}", file=sys.stderr)
        return done.returncode, done.stdout.splitlines()


def main():
    program, folder, client = sys.argv[1:]
    command, environment, needed = command_of(client, folder)
    missing = missing_programs() + ([] if os.path.exists(needed) else [f"{needed} (./dev conformance fetches it)"])
    if missing:
        print(f"SKIPPED: not installed: {', '.join(missing)}")
        return SKIPPED
    ours, theirs = (run(command, environment, which) for which in (program if program != "etcd" else None, None))
    for one, other in zip(ours[1], theirs[1], strict=False):
        if one != other:
            print(f"ours:   {one}\ntheirs: {other}", file=sys.stderr)
    print(f"{client}: {len(theirs[1])} lines")
    return 0 if ours == theirs and theirs[0] == 0 else 1


if __name__ == "__main__":
    sys.exit(main())
