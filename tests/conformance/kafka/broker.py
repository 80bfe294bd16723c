# SPDX-License-Identifier: Apache-2.0
"""The broker as a process, for the tests with clients that other people wrote.

    with Broker("build/release/bin/skerry") as broker:
        run_client("--bootstrap-server", broker.address)
"""

import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
from processes import END_WITH_PARENT, Process, free_ports, is_listening, wait_until  # noqa: E402, F401

# The exit code that ctest takes for a test that was skipped.
SKIPPED = 77
COMMAND_LIMIT_SECONDS = 60
READY = re.compile(r"ready: broker (\S+), ")


class Broker:
    """One broker process; its data stays when it is killed and started again. `options` are the program's; `command`
    goes before it, to pin it to a processor for one."""

    def __init__(self, program, options=(), command=(), directory=None):
        self.program = program
        self.options = list(options)
        self.command = list(command)
        self.directory = tempfile.mkdtemp(prefix="kafka-conformance-", dir=directory)
        self.process = None
        self.announced = None
        self.address = None

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.kill()
        shutil.rmtree(self.directory, ignore_errors=True)

    def start(self, listen="127.0.0.1:0"):
        """Waits until it serves; by default it has another port after a kill."""
        # Tests of groups do not wait for members that never come.
        self.process = Process([*self.command, self.program, "kafka", "--data", self.directory, "--listen", listen,
                                "--group-initial-delay-ms", "0", *self.options], stderr=None)
        self.announced = self.process.read_line()
        ready = READY.match(self.announced)
        assert ready, f"the broker does not start: {self.announced!r}"
        self.address = ready.group(1)

    def kill(self):
        self.process.close()

    def restart(self, *options, listen="127.0.0.1:0"):
        """Kills it and starts it again with these further options."""
        self.kill()
        self.options += options
        self.start(listen)


def make_certificate(folder):
    """Writes cert.pem and key.pem for 127.0.0.1 into the folder."""
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "key.pem", "-out",
                    "cert.pem", "-subj", "/CN=127.0.0.1", "-addext", "subjectAltName=IP:127.0.0.1"],
                   cwd=folder, check=True, capture_output=True)


def run_scenarios(scenarios, program, wanted, make_broker=Broker):
    """Each scenario, a function of a broker, with a broker of its own. Gives the exit code."""

    def passes(scenario):
        with make_broker(program) as broker:
            try:
                scenario(broker)
            except (AssertionError, subprocess.TimeoutExpired) as error:
                print(f"{scenario.__name__} failed: {error}", file=sys.stderr)
                return False
        print(f"{scenario.__name__}: passed")
        return True

    chosen = [scenario for scenario in scenarios if not wanted or scenario.__name__ in wanted]
    assert chosen, f"there is no scenario {' '.join(wanted)}"
    return 0 if all([passes(scenario) for scenario in chosen]) else 1
