# SPDX-License-Identifier: Apache-2.0
"""Starts servers of the etcd API for tests, ours and the real one, and talks to them with etcdctl."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
from processes import END_WITH_PARENT, Process, free_ports, is_listening  # noqa: E402, F401

# The installed ones, or those in this folder (clients/fetch.py).
PROGRAMS = os.environ.get("ETCD_PROGRAMS")
ETCD = shutil.which("etcd", path=PROGRAMS)
ETCDCTL = shutil.which("etcdctl", path=PROGRAMS)
# Opens etcd's files; until 3.5 a part of etcdctl.
ETCDUTL = shutil.which("etcdutl", path=PROGRAMS)
START_LIMIT_SECONDS = 30
COMMAND_LIMIT_SECONDS = 30
# Somebody else may take a port between our look and etcd's.
START_ATTEMPTS = 5
# What ours and etcd say of a port that somebody else has.
PORT_TAKEN = ("the port is in use", "address already in use")
# Short, because a benchmark measures the time to the first answer.
START_POLL_SECONDS = 0.02
# Every command line that etcdctl was given: commands.py looks for what is missing.
COMMAND_LINES = []


def missing_programs():
    """What has to be installed before any of this can run."""
    packages = {"etcd (package etcd-server)": ETCD, "etcdctl (package etcd-client)": ETCDCTL}
    return [name for name, path in packages.items() if path is None]


class Server:
    """One server process with its own data directory, which stays when the process is killed and started again."""

    def __init__(self, program):
        """`program` is the path of our server; None means the real etcd."""
        self.program = program
        self.name = "skerry" if program else "etcd"
        self.directory = tempfile.mkdtemp(prefix=f"{self.name}-conformance-")
        self.process = None
        self.port = None
        self.peer_port = None
        self.user = None  # "name:password" for etcdctl, once authentication is on
        self.tls = None  # paths: the authority's certificate; a certificate and its key, for both ends

    @property
    def endpoint(self):
        return f"127.0.0.1:{self.port}"

    def command(self):
        if self.program:
            return [self.program, "etcd", "--data", f"{self.directory}/data", "--listen", self.endpoint,
                    *self.tls_options("--tls-client-ca", "--tls-cert", "--tls-key")]
        peer = f"http://127.0.0.1:{self.peer_port}"
        client = f"{'https' if self.tls else 'http'}://{self.endpoint}"
        return [ETCD, "--data-dir", f"{self.directory}/data", "--listen-client-urls", client, "--advertise-client-urls",
                client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster",
                f"default={peer}", "--logger", "zap", f"--client-cert-auth={str(bool(self.tls)).lower()}",
                *self.tls_options("--trusted-ca-file", "--cert-file", "--key-file")]

    def tls_options(self, *names):
        return [part for option in zip(names, self.tls, strict=False) for part in option] if self.tls else []

    def start(self):
        """Starts the process, again on its port if it had one, and waits until it answers."""
        if self.port is not None:
            return self.start_once()
        for _ in range(START_ATTEMPTS):
            self.port, self.peer_port = free_ports(2)
            try:
                return self.start_once()
            except AssertionError:
                if self.process.poll() is None or not any(text in self.process.output() for text in PORT_TAKEN):
                    raise
                shutil.rmtree(f"{self.directory}/data", ignore_errors=True)
        raise RuntimeError(f"{self.name} found no free port:\n{self.process.report()}")

    def start_once(self):
        self.kill()
        self.process = Process(self.command(), limit=START_LIMIT_SECONDS)
        self.process.wait_until(f"{self.name} is healthy", self.is_healthy, START_POLL_SECONDS)
        return self

    def is_healthy(self):
        return is_listening(self.port) and self.etcdctl("endpoint", "health").returncode == 0

    def kill(self):
        """As a crash does: without a word."""
        if self.process:
            self.process.close()

    def stop(self):
        """Asks the process to end and returns its exit status."""
        return self.process.stop()

    def close(self):
        self.kill()
        shutil.rmtree(self.directory, ignore_errors=True)

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.close()

    def etcdctl_command(self, *arguments):
        user = ["--user", self.user] if self.user else []
        endpoint = f"https://{self.endpoint}" if self.tls else self.endpoint
        command = ["--endpoints", endpoint, *self.tls_options("--cacert", "--cert", "--key"), *user, *arguments]
        COMMAND_LINES.append(command)
        return [ETCDCTL, *command]

    def etcdctl(self, *arguments, stdin=""):
        # Messages of protobuf are no text.
        return subprocess.run(self.etcdctl_command(*arguments), input=stdin, capture_output=True, text=True,
                              errors="replace", timeout=COMMAND_LIMIT_SECONDS,
                              env={**os.environ, "ETCDCTL_API": "3"}, check=False)

    def etcdctl_json(self, *arguments, stdin=""):
        done = self.etcdctl(*arguments, "-w", "json", stdin=stdin)
        if done.returncode != 0:
            raise RuntimeError(f"etcdctl {arguments}: {done.stderr}")
        return json.loads(done.stdout)

    def start_etcdctl(self, *arguments):
        """An etcdctl that goes on running, such as a watch; the caller reads its output and ends it."""
        return Process(self.etcdctl_command(*arguments), limit=COMMAND_LIMIT_SECONDS, stdin=subprocess.PIPE,
                       stderr=None, env={**os.environ, "ETCDCTL_API": "3"})
