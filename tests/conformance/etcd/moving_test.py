#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Data moves from our server to a real etcd and back, by snapshots with revisions, history and leases, and by
`etcdctl make-mirror` while it is written.

    moving_test.py SERVER_PROGRAM

Ends with 77, which ctest reports as skipped, where etcd or etcdctl is not installed.
"""

import json
import shutil
import subprocess
import sys
import time

import servers
from servers import COMMAND_LIMIT_SECONDS, Server, missing_programs
from session import end

SKIPPED = 77


def fill(server):
    lease = f"{server.etcdctl_json('lease', 'grant', '500')['ID']:x}"
    for number in range(40):
        server.etcdctl("put", f"k{number % 7}", f"v{number}", f"--lease={lease if number % 2 else 0}")
    server.etcdctl("put", "large", "x" * 100_000)
    server.etcdctl("del", "k3")
    server.etcdctl("compaction", "20")


def contents(server):
    """What a move must keep: the newest state, an old one, the watched history and the leases."""
    newest = server.etcdctl_json("get", "", "--prefix")
    old = server.etcdctl_json("get", "", "--prefix", "--rev=20")["kvs"]
    compacted = server.etcdctl("get", "k1", "--rev=19").stderr.splitlines()[-1]
    watch = server.start_etcdctl("watch", "", "--prefix", "--rev=21", "-w", "json")
    events = []
    while len(events) < newest["header"]["revision"] - 20:
        events += [(event.get("type", 0), event["kv"]) for event in json.loads(watch.read_line())["Events"]]
    end(watch)
    leases = [(lease["id"], sorted(server.etcdctl_json("lease", "timetolive", f"{lease['id']:x}", "--keys")["keys"]))
              for lease in server.etcdctl_json("lease", "list")["leases"]]
    return newest["header"]["revision"], newest["kvs"], old, compacted, events, leases


def restore(server, snapshot):
    """Makes the data of a server that was never started, with the tool of its kind."""
    if server.program:
        command = [server.program, "etcd", "restore", snapshot, "--data", f"{server.directory}/data"]
    else:
        server.port, server.peer_port = servers.free_ports(2)
        peer = f"http://127.0.0.1:{server.peer_port}"
        command = [servers.ETCDUTL or servers.ETCDCTL, "snapshot", "restore", snapshot, "--data-dir",
                   f"{server.directory}/data", "--initial-advertise-peer-urls", peer, "--initial-cluster",
                   f"default={peer}"]
    subprocess.run(command, check=True, capture_output=True, timeout=COMMAND_LIMIT_SECONDS,
                   env={"ETCDCTL_API": "3"})


def snapshots_move(program):
    """From ours to etcd, from there to ours, and once more to ours."""
    with Server(program) as first:
        fill(first)
        expected = contents(first)
        previous = first
        for kind in (None, program, program):
            snapshot = f"{first.directory}/{time.monotonic_ns()}.db"
            saved = previous.etcdctl("snapshot", "save", snapshot)
            assert saved.returncode == 0, saved.stderr
            if previous is not first:
                previous.close()
            previous = Server(kind)
            restore(previous, snapshot)
            previous.start()
            found = contents(previous)
            for one, other in zip(expected, found, strict=False):
                assert one == other, f"{previous.name} has\n{other}\nand not\n{one}"
        previous.close()


def mirrors_follow(source, target):
    """Everything that is there and what is written and deleted then arrives at the other server."""
    with Server(source) as from_server, Server(target) as to_server:
        from_server.etcdctl("put", "before", "1")
        mirror = from_server.start_etcdctl("make-mirror", to_server.endpoint)
        for number in range(20):
            from_server.etcdctl("put", f"k{number % 5}", str(number))
        from_server.etcdctl("del", "k1")
        from_server.etcdctl("put", "last", "1")
        mirror.wait_until("the last key has arrived", lambda: to_server.etcdctl("get", "last").stdout)
        end(mirror)
        ours, theirs = (server.etcdctl("get", "", "--prefix").stdout for server in (from_server, to_server))
        assert ours == theirs, f"{to_server.name} has\n{theirs}\nand {from_server.name}\n{ours}"
        assert theirs.count("\n") == 12, theirs


def main():
    missing = missing_programs()
    if missing:
        print(f"SKIPPED: not installed: {', '.join(missing)}")
        return SKIPPED
    program = shutil.which(sys.argv[1])
    snapshots_move(program)
    mirrors_follow(program, None)
    mirrors_follow(None, program)
    print("snapshots and mirrors: everything arrived")
    return 0


if __name__ == "__main__":
    sys.exit(main())
