# SPDX-License-Identifier: Apache-2.0
"""Child processes, free ports and waiting, for all Python tests and benchmarks.

    with Process([skerry, "etcd", "--listen", free_address()]) as etcd:
        url = etcd.wait_for("ready: registry (.+?),")[1]
        etcd.wait_until("the key has expired", lambda: not read(url, "key"))

A wait that fails raises AssertionError. No process outlives the script, even if the script is killed.
"""

import atexit
import codecs
import collections
import concurrent.futures
import contextlib
import ctypes
import fcntl
import functools
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any, TypeVar

Found = TypeVar("Found")
Command = Sequence[str | Path]

# Ten times what a start may take, and more on a machine that does other things as well.
LIMIT_SECONDS = 60
BETWEEN_LOOKS_SECONDS = 0.05
LONGEST_PAUSE_SECONDS = 0.25
SHOWN_CHARACTERS = 8000
CRASH = re.compile(r": check failed: |\*\*\* fatal signal ")
# The kernel gives the ports above these to outgoing connections and to whoever binds port 0.
PORTS = range(20_000, 32_000)
MAX_RESERVED_PORTS = 200
# The start of a command line that is killed when the thread that has started it ends.
END_WITH_PARENT = (shutil.which("setpriv") or "setpriv", "--pdeathsig=KILL")

# This thread lives as long as the script, so a process survives the thread that asked for it.
_parent = concurrent.futures.ThreadPoolExecutor(1)
_untried_ports = list(PORTS)
# ./dev derives this from the commit. Ports do not follow it, because tests run side by side.
random.seed(os.environ.get("SKERRY_FUZZ_SEED"))
_reservations: collections.deque[socket.socket] = collections.deque()


def wait_until(what: str, condition: Callable[[], Found | None], limit: float = LIMIT_SECONDS,
               interval: float | None = BETWEEN_LOOKS_SECONDS, details: Callable[[], str] = lambda: "") -> Found:
    """Returns the first true result of `condition`. `details` ends the message if there is none in time. If `interval`
    is None, the pause between two looks grows with the wait."""
    begun = time.monotonic()
    while not (found := condition()):
        waited = time.monotonic() - begun
        if waited > limit:
            raise AssertionError(f"waited {limit} s in vain: {what}\n{details()}".rstrip())
        pause = min(max(waited / 10, BETWEEN_LOOKS_SECONDS), LONGEST_PAUSE_SECONDS)
        time.sleep(pause if interval is None else interval)  # tidy: allow(sleep) the pause between two looks
    return found


def _reserve(port: int) -> None:
    """Keeps other scripts from choosing the port while its server is down. Raises OSError if one has chosen it."""
    with socket.socket(socket.AF_UNIX) as claim:
        claim.bind(f"\0skerry-test-port-{port}")
        _reservations.append(claim.dup())
    if len(_reservations) > MAX_RESERVED_PORTS:
        _reservations.popleft().close()


def _claim(port: int) -> bool:
    with socket.socket() as tcp, socket.socket(type=socket.SOCK_DGRAM) as udp, contextlib.suppress(OSError):
        udp.bind(("127.0.0.1", port))
        tcp.bind(("127.0.0.1", port))
        _reserve(port)
        return True
    return False


def free_ports(count: int) -> list[int]:
    """Loopback ports that no earlier call has returned. They are free for UDP too, with which ports.cc reserves one."""
    found: list[int] = []
    while len(found) < count:
        port = _untried_ports.pop(random.SystemRandom().randrange(len(_untried_ports)))
        if _claim(port):
            found.append(port)
    return found


def free_port_pair(offset: int) -> int:
    """A free port such that the one `offset` above it is free too."""
    while True:
        second = free_ports(1)[0] + offset
        if second in _untried_ports and _claim(second):
            _untried_ports.remove(second)
            return second - offset


def free_address() -> str:
    return f"127.0.0.1:{free_ports(1)[0]}"


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        probe.settimeout(1)
        return probe.connect_ex(("127.0.0.1", port)) == 0


def clean_environment() -> dict[str, str]:
    """The script's environment without the variables that configure Skerry's programs."""
    return {name: value for name, value in os.environ.items() if not name.startswith(("SKERRY_", "OTEL_"))}


def process_status(pid: int) -> list[str]:
    """The fields of /proc/PID/stat after the name (state, parent, ...); empty once the process has been reaped."""
    try:
        return Path(f"/proc/{pid}/stat").read_text(errors="replace").rpartition(")")[2].split()
    except (FileNotFoundError, ProcessLookupError):
        return []


def process_table() -> dict[int, list[str]]:
    """The `process_status` of every process."""
    return {pid: fields for pid in map(int, filter(str.isdigit, os.listdir("/proc")))
            if (fields := process_status(pid))}


def is_alive(pid: int) -> bool:
    return process_status(pid)[:1] not in ([], ["Z"], ["X"])


def suspend(pid: int) -> None:
    """Sends SIGSTOP, and returns once every thread stands still. The others run on until one has taken the signal."""

    def stands_still() -> bool:
        return all(process_status(int(thread.name))[:1] in ([], ["T"], ["Z"], ["X"])
                   for thread in Path(f"/proc/{pid}/task").iterdir())

    os.kill(pid, signal.SIGSTOP)
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        wait_until(f"process {pid} stands still", stands_still, interval=0.002)


def resume(pid: int) -> None:
    """Sends SIGCONT, unless the process is gone: a supervisor ends one that has stood still for long."""
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, signal.SIGCONT)


class Process(subprocess.Popen[bytes]):
    """A program whose output is captured in memory, or appended to `log`. It never blocks on a full pipe.

    `limit` bounds each wait for a condition, and the stop. `options` are Popen's: `stderr=None` leaves errors on the
    script's own stream, and a process group of its own is killed as a whole. Leaving a `with` block stops the process
    with SIGTERM; use `contextlib.closing` to kill it instead.
    """

    def __init__(self, command: Command, log: Path | None = None, limit: float = LIMIT_SECONDS, **options: Any) -> None:
        self.command = [str(word) for word in command]
        self.limit = limit
        self._has_group = bool(options.get("start_new_session")) or options.get("process_group") == 0
        # conda-forge's Python has no os.memfd_create. The flag is MFD_CLOEXEC.
        self._file = open(log or ctypes.CDLL(None).memfd_create(b"output", 1), "a+b", buffering=0)
        fcntl.fcntl(self._file, fcntl.F_SETFL, os.O_APPEND)
        self._offset = self._file.tell()
        self._decoder = codecs.getincrementaldecoder("utf-8")("replace")
        self._reading = threading.Lock()
        self._text = ""
        self._next_line = 0
        options = {"stdin": subprocess.DEVNULL, "stdout": self._file, "stderr": self._file} | options
        start: Callable[..., None] = super().__init__
        _parent.submit(start, [*END_WITH_PARENT, *self.command], **options).result()
        atexit.register(self.kill)

    def __exit__(self, *_: object) -> None:
        with contextlib.closing(self):
            self.stop()

    def output(self) -> str:
        """Everything that it has printed so far, also after `close`."""
        with self._reading:
            if not self._file.closed and (size := os.fstat(self._file.fileno()).st_size) > self._offset:
                added = os.pread(self._file.fileno(), size - self._offset, self._offset)
                self._offset += len(added)
                self._text += self._decoder.decode(added)
            return self._text

    def report(self) -> str:
        """The command, its state and the end of its output, for the message of a failure. After a crash, the part
        around the start of the crash report instead, because its list of tasks can be much longer."""
        state = "is running" if self.poll() is None else f"ended with {self.returncode}"
        text = self.output()
        if crash := CRASH.search(text):
            text = text[:crash.start() + SHOWN_CHARACTERS * 3 // 4]
        return f"`{' '.join(self.command)}` {state}; its output:\n{text[-SHOWN_CHARACTERS:]}"

    def assert_running(self) -> None:
        assert self.poll() is None, self.report()

    def wait_until(self, what: str, condition: Callable[[], Found | None],
                   interval: float = BETWEEN_LOOKS_SECONDS) -> Found:
        """Returns the first true result of `condition`. Fails at once if the process has ended without one."""

        def look() -> Found | None:
            ended = self.poll() is not None  # first, so that the condition sees all that the process has done
            found = condition()
            assert found or not ended, f"waited in vain: {what}\n{self.report()}"
            return found

        return wait_until(what, look, self.limit, interval, self.report)

    def wait_for(self, pattern: str) -> re.Match[str]:
        """The first match of a regular expression in the output."""
        search = functools.lru_cache(1)(re.compile(pattern).search)  # unchanged output is not searched again
        return self.wait_until(f"output that matches {pattern}", lambda: search(self.output()))

    def wait_for_port(self, port: int) -> None:
        self.wait_until(f"port {port} accepts connections", lambda: is_listening(port))

    def read_line(self) -> str:
        """Waits for the next whole line of the output, and returns it without its end."""
        begin = self._next_line
        self._next_line = self.wait_until("another line", lambda: self.output().find("\n", begin) + 1)
        return self._text[begin:self._next_line - 1]

    def children(self) -> list[int]:
        return [pid for pid, fields in process_table().items() if int(fields[1]) == self.pid]

    def processor_seconds(self) -> float:
        fields = process_status(self.pid)
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def stop(self, by: int = signal.SIGTERM) -> int:
        """Sends the signal and returns the exit code. Kills the process and fails if it does not end in time."""
        self.send_signal(by)
        try:
            return self.wait(self.limit)
        except subprocess.TimeoutExpired:
            self.kill()
            raise AssertionError(f"no stop within {self.limit} s, so it was killed: {self.report()}") from None

    def kill(self) -> None:
        """Returns when the process is gone."""
        if self._has_group:
            self._has_group = False  # its number may be used again
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.pid, signal.SIGKILL)
        super().kill()
        super().wait()

    def close(self) -> None:
        """Kills the process if it still runs, and releases its descriptors."""
        self.kill()
        self.output()
        atexit.unregister(self.kill)
        with self._reading:
            self._file.close()
        super().__exit__(None, None, None)


class TimedProcess(Process):
    """For benchmarks: notes when the first line that starts with `mark` arrives, which polling would only estimate."""

    def __init__(self, command: Command, mark: bytes) -> None:
        self._begun, self._seconds = time.monotonic(), 0.0
        super().__init__(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self._copier = threading.Thread(target=self._copy, args=(mark,), daemon=True)
        self._copier.start()

    def _copy(self, mark: bytes) -> None:
        for line in self.stdout or ():
            if not self._seconds and line.startswith(mark):
                self._seconds = time.monotonic() - self._begun
            self._file.write(line)

    def seconds_to_mark(self) -> float:
        return self.wait_until("the line that ends the start", lambda: self._seconds)

    def close(self) -> None:
        self.kill()
        self._copier.join(self.limit)
        super().close()


@contextlib.contextmanager
def listening(command: Command, **options: Any) -> Iterator[int]:
    """Runs a server whose first line is `listening on PORT`, and yields the port."""
    with Process(command, stderr=None, **options) as server:
        line = server.read_line()
        assert line.startswith("listening on "), line
        yield int(line.split()[-1])
