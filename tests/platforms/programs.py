# SPDX-License-Identifier: Apache-2.0
"""What the platform checks ask of a program."""

import contextlib
import json
import os
import re
import shutil
import signal
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from roots import ROOT, Root, run

sys.path.append(str(ROOT / "tests/e2e"))
sys.path.append(str(ROOT / "tests/install"))
import search_service  # noqa: E402
from running import LIMIT_SECONDS, Process, request  # noqa: E402, F401

CONSUMER = ROOT / "tests/install/consumer"
DEV_OPTIONS = ("--ports=auto", "--data=/tmp/data")
GLIBC_LIBRARIES = re.compile(r"lib(c|m|dl|pthread|rt)\.so\.\d|ld-linux-[\w-]+\.so\.\d")
OLDEST_GLIBC = (2, 28)
WITH_CMAKE = "cmake -G Ninja -B build; ninja -C build -j$(nproc)"
WITH_MAKE = "make; mkdir build; mv search build"
WITH_MESON = "meson setup build; ninja -C build"


def beyond_glibc(program: Path, oldest: tuple[int, int] = OLDEST_GLIBC) -> list[str]:
    """The shared libraries and symbol versions that the program needs and that the oldest supported glibc lacks."""
    listing = run("readelf", "--dynamic", "--version-info", "--wide", program)
    needed = re.findall(r"\(NEEDED\).*\[(.+)\]", listing)
    assert "libc.so.6" in needed, listing
    versions = {(int(major), int(minor)) for major, minor in re.findall(r"GLIBC_(\d+)\.(\d+)", listing)}
    return ([name for name in needed if not GLIBC_LIBRARIES.fullmatch(name)]
            + [f"GLIBC_{major}.{minor}" for major, minor in versions if (major, minor) > oldest])


@contextlib.contextmanager
def serving(root: Root, *words: str, user: str = "0:0", limit: float = LIMIT_SECONDS) -> Iterator[Process]:
    """Runs a command that starts `skerry dev`, yields its process once it is ready, and kills what is left."""
    with Process(root.command(*words, user=user), limit=limit, process_group=0) as process:
        try:
            process.wait_for("ready in ")
            process.assert_running()
            yield process
        finally:
            for child in process.children():
                os.kill(child, signal.SIGKILL)
            process.wait()


@contextlib.contextmanager
def platform(root: Root, skerry: str, project: str, user: str = "0:0") -> Iterator[dict[str, str]]:
    """Runs `skerry dev` with its data in /tmp/data, yields its endpoints, and kills it."""
    with serving(root, skerry, "dev", project, *DEV_OPTIONS, user=user):
        yield endpoints_of(root)


def endpoints_of(root: Root) -> dict[str, str]:
    return json.loads((root.path / "tmp/data/endpoints.json").read_text())


def empty_project(root: Root) -> str:
    (root.path / "tmp/skerry.yaml").write_text("gateway: {routes: []}\nservices: []\n")
    return "/tmp/skerry.yaml"


def assert_new_project_works(root: Root, shell: str, options: str = "", preset: str = "test",
                             user: str = "0:0") -> None:
    """`skerry new demo`, its tests, its simulation and a call through the gateway. Each command follows `shell`."""
    root.run("bash", "-ec", f"{shell} skerry new demo {options}", user=user)
    shell += f" cd demo; export CMAKE_BUILD_PARALLEL_LEVEL={len(os.sched_getaffinity(0))};"
    tested = root.run("bash", "-ec", f"{shell} cmake --preset {preset}; cmake --build --preset {preset};"
                      f"ctest --preset {preset}", user=user)
    assert re.search(r"simulation \.+ +Passed", tested), tested
    root.run("bash", "-ec", f"{shell} skerry simulate --seeds 20", user=user)
    with serving(root, "bash", "-ec", f"{shell} exec skerry dev --watch skerry.yaml {' '.join(DEV_OPTIONS)}",
                 user=user, limit=600):
        answer = request(endpoints_of(root)["gateway"], "GET", "/hello/world")
        assert answer.json == {"text": "Hello, world!"}, answer.body


def assert_catches_xapians_exception(root: Root, shell: str, build: str, user: str = "0:0") -> None:
    """`build` follows `shell`, runs in a new copy of tests/install/search, and makes build/search."""
    shutil.copytree(search_service.PROJECT, root.path / "opt/search", dirs_exist_ok=True)
    root.run("bash", "-ec", f"{shell} rm -rf /tmp/search; cp -r /opt/search /tmp; cd /tmp/search; {build}", user=user)
    search_service.assert_answers(root.command("/tmp/search/build/search", user=user), "/tmp/search/data")


def assert_greets(skerry: Path, greeter: Path) -> None:
    """Calls the service of tests/install/consumer through the gateway."""
    with tempfile.TemporaryDirectory() as folder:
        project = Path(folder, "skerry.yaml")
        project.write_text("gateway: {routes: [{path_prefix: /consumer.GreeterService, service: greeter}]}\n"
                           f"services: [{{name: greeter, program: '{greeter}'}}]\n")
        with Process([skerry, "dev", project, "--ports=auto", f"--data={folder}/data"]) as process:
            process.wait_for("ready in ")
            gateway = json.loads(Path(folder, "data/endpoints.json").read_text())["gateway"]
            answer = request(gateway, "POST", "/consumer.GreeterService/Greet", {"name": "world"})
            assert (answer.status, answer.json) == (200, {"text": "hello world"}), answer.body
