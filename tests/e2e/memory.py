# SPDX-License-Identifier: Apache-2.0
"""Keeps a running program within a budget of memory."""

import contextlib
import mmap
import pathlib
import re
import resource
from collections.abc import Iterator


def is_sanitized(program: str | pathlib.Path) -> bool:
    with open(program, "rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as content:
        # Not __asan_init, to which every build of the library has a weak reference.
        return content.find(b"__asan_report_load") >= 0 or content.find(b"__tsan_init") >= 0


def bytes_of(pid: int, measure: str) -> int:
    return int(re.findall(rf"{measure}:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[0]) * 1024


@contextlib.contextmanager
def capped(pid: int, max_bytes: int, max_mapped_bytes: int) -> Iterator[None]:
    """Fails if the resident memory has ever exceeded `max_bytes`. The kernel refuses to map more than a further
    `max_mapped_bytes`, which includes pages that were never touched or have been given back. A sanitizer multiplies
    both, so that only the answers can be checked."""
    if is_sanitized(f"/proc/{pid}/exe"):
        yield
        return
    cap = bytes_of(pid, "VmData") + max_mapped_bytes
    resource.prlimit(pid, resource.RLIMIT_DATA, (cap, cap))
    yield
    peak = bytes_of(pid, "VmHWM")
    print(f"peak: {peak // 10**6} MB")
    assert peak < max_bytes, f"the process took {peak} bytes, and {max_bytes} are allowed"
