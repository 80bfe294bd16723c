#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Slow clients by the hundred, made by slowhttptest: the server, and the kernel behind it, let go of them while they
still hold on, and others are answered meanwhile.

    slow_test.py SERVER_PROGRAM
    slow_test.py nginx                          # the same against nginx, to look at
"""

import pathlib
import re
import sys
import tempfile

import servers

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "e2e"))
import running  # noqa: E402

CONNECTIONS = 300
# Longer than the server waits for a client.
PAUSE_SECONDS = 5
TEST_SECONDS = 30
# How long somebody else may wait for an answer: the attackers have all processors in the beginning, and a server that
# they hold up answers when they end.
PROBE_SECONDS = 20
COMMON = ["-c", CONNECTIONS, "-r", CONNECTIONS, "-l", TEST_SECONDS, "-p", PROBE_SECONDS]
READING = ["-X", "-n", PAUSE_SECONDS, "-z", 32, "-w", 10, "-y", 20, "-u", "/files/large.bin"]
ATTACKS = {
    "heads that do not end": ["-H", "-i", 1, "-u", "/hello"],
    "bodies that do not come": ["-B", "-i", PAUSE_SECONDS, "-t", "POST", "-u", "/hello"],
    "many ranges": ["-R", "-a", 1, "-b", 300, "-t", "HEAD", "-u", "/files/large.bin"],
    "answers that nobody reads": READING,
}
# As the kernel lists them: established, and closed with something left to send.
HELD_STATES = ("01", "04")


def start(url, options):
    command = [f"{url}{word}" if str(word).startswith("/") else str(word) for word in [*COMMON, *options]]
    return servers.Process(["slowhttptest", *command])


def held_connections(port):
    lines = pathlib.Path("/proc/net/tcp").read_text(encoding="ascii").splitlines()[1:]
    return sum(local.endswith(f":{port:04X}") and state in HELD_STATES
               for _, local, _, state, *_ in map(str.split, lines))


def main():
    reason = servers.missing("slowhttptest", "openssl")
    if reason:
        print(reason)
        return servers.SKIPPED
    failed = False
    with tempfile.TemporaryDirectory(prefix="slow-") as name:
        folder = servers.make_files(name)
        with servers.Nginx(folder) if sys.argv[1] == "nginx" else servers.Ours(sys.argv[1], folder) as server:
            attacks = {what: start(server.url, options) for what, options in ATTACKS.items()}
            running.wait_until("the attack has begun", lambda: held_connections(server.port) >= CONNECTIONS)
            try:
                running.wait_until("no connection is held", lambda: held_connections(server.port) == 0,
                                   limit=TEST_SECONDS - PAUSE_SECONDS)
            except AssertionError as error:
                print(f"{error}; {held_connections(server.port)} are")
                failed = True
            for what, attack in attacks.items():
                # Those that look at their connections have found them closed and ended; the slow reader does not look.
                attack.wait()
                report = re.sub(r"\x1b\[[0-9;]*[A-Za-z]", "", attack.output())
                good = "service available:   YES" in report and "service available:   NO" not in report
                failed = failed or not good
                print(f"{what}: {'others were answered' if good else report[-800:]}")
            assert servers.run("curl", "-sS", f"{server.url}/hello") == "hello world\n"
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
