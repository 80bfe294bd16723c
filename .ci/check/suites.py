# SPDX-License-Identifier: Apache-2.0
"""The suites and their folders, and how CMake builds and tests one folder."""

import functools
import os
import re
import subprocess
import tempfile
from pathlib import Path
from xml.etree import ElementTree

from record import Part

JOBS = len(os.sched_getaffinity(0))
TEST_JOBS = int(os.environ.get("SKERRY_TEST_JOBS", JOBS))
# Each is named after its CMake preset, except for clang-tidy. The plain suite has no tests: it compiles every file of
# the libraries and programs on its own, which finds the missing includes that the unity builds hide.
SUITES = ("release", "clang-tidy", "tsan", "asan", "plain")
# Test folders that start no program of another folder.
SELF_CONTAINED = ("tests/conformance/postgres", "tests/conformance/redis")
# ThreadSanitizer covers the folders in which several threads share an object: these, and all of platform/.
TSAN_MODULES = ("amqp", "async", "auth", "cache", "config", "discovery", "disk", "etcd", "events", "grpc", "http",
                "kafka", "net", "otlp", "process", "queue", "redis", "resilience", "saga", "service", "sql",
                "telemetry", "idempotency", "schedule", "nacos", "profile", "compute", "durable")
TSAN_FOLDERS = (*(f"skerry/{module}" for module in TSAN_MODULES), "cmd/skerry", *SELF_CONTAINED)
# Folders that only group other folders.
GROUPS = (".", "skerry", "platform", "cmd", "examples", "tests", "tests/conformance")
# The test presets do not build these.
NOT_BUILT = ("bench",)
LAST_LINES = 10


def folders(group: str = ".") -> list[str]:
    """The folders in the order in which CMake adds them, which puts dependencies first."""
    listing = Path(group, "CMakeLists.txt")
    text = listing.read_text(encoding="utf-8")
    if re.search(r"^\s*(add_test|skerry_(test|library|fuzzer|misuse_test))\(", text, re.MULTILINE):
        raise SystemExit(f"{listing}: ./dev check would miss the tests that are defined here; move them to a subfolder")
    found = []
    for name in re.findall(r"^\s*add_subdirectory\(([^\s)]+)", text, re.MULTILINE):
        folder = str(Path(group, name))
        found += folders(folder) if folder in GROUPS else [folder]
    return [folder for folder in found if folder not in NOT_BUILT]


def parts(suite: str) -> list[Part]:
    return [Part(suite, folder) for folder in folders()
            if (suite != "tsan" or folder in TSAN_FOLDERS or folder.startswith("platform/"))
            and (suite != "plain" or not folder.startswith("tests/"))]


@functools.cache
def configured(preset: str) -> Path:
    """The build directory of the preset, configured on first use."""
    tests = "OFF" if preset == "plain" else "ON"
    command = ["cmake", "--preset", preset, f"-DSKERRY_BUILD_TESTS={tests}"]
    # ./dev chooses the compiler, unless the preset is made for one.
    if preset != "clang" and (compiler := os.environ.get("SKERRY_COMPILER_OPTION")):
        command.append(compiler)
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if done.returncode != 0:
        raise SystemExit(f"{done.stdout}\ncannot configure build/{preset}")
    return Path("build", preset).absolute()


def ninja(preset: str, *arguments: str) -> list[str]:
    return ["ninja", "-C", str(configured(preset)), f"-j{JOBS}", *arguments]


def targets(part: Part) -> list[str]:
    # The tests below tests/ start programs of other folders.
    if not part.folder.startswith("tests/") or part.folder in SELF_CONTAINED:
        return [f"{part.folder}/all"]
    return ["all", "tests/conformance/all"] if part.folder.startswith("tests/conformance/") else ["all"]


def dependencies(part: Part) -> list[str]:
    """The folders whose libraries and programs the part builds on."""
    preset = "release" if part.suite == "clang-tidy" else part.suite
    inputs = "\n" + subprocess.check_output(ninja(preset, "-t", "inputs", *targets(part)), text=True)
    return [folder for folder in folders() if f"\n{folder}/" in inputs]


def build(part: Part) -> bool:
    (configured(part.suite) / part.folder / "tests.xml").unlink(missing_ok=True)
    return subprocess.run(ninja(part.suite, "-k0", *targets(part)), check=False).returncode == 0


def passes_without_reports(command: list[str], starts_programs: bool) -> bool:
    """A test may well pass after a sanitizer has ended one of its programs, because a supervisor restarts that. So the
    reports of such programs go to files."""
    with tempfile.TemporaryDirectory(prefix="skerry-reports-") as reports:
        environment = dict(os.environ)
        if starts_programs:
            for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS"):
                environment[name] = f"{environment.get(name, '')}:log_path={reports}/report"
        passed = subprocess.run(command, env=environment, check=False).returncode == 0
        texts = [file.read_text(errors="replace") for file in Path(reports).iterdir()]
    findings = [text for text in texts if re.search(r"^SUMMARY: \w+Sanitizer", text, re.MULTILINE)]
    print(*findings, sep="\n", end="")
    return passed and not findings


def failed_tests(report: Path) -> list[str]:
    """Each with the last lines that it printed, for a summary at the end of a long log."""
    cases = ElementTree.parse(report).iter("testcase") if report.exists() else ()
    return ["\n    ".join([f"{case.get('name')} (after {case.get('time')} s)",
                          *re.findall(r"^.*\w.*$", case.findtext("system-out", ""), re.MULTILINE)[-LAST_LINES:]])
            for case in cases if case.get("status") == "fail"]


def run_tests(preset: str, folder: str, *options: str) -> bool:
    """Runs each case in a process of its own. A skipped test is a failure."""
    report = configured(preset) / folder / "tests.xml"
    report.unlink(missing_ok=True)
    command = ["ctest", "--test-dir", str(configured(preset) / folder), f"-j{TEST_JOBS}", "--output-on-failure",
               "--output-junit", str(report), "--test-output-truncation", "head", "--no-tests=ignore",
               "-LE", "^program$", *options]
    if not passes_without_reports(command, starts_programs=folder.startswith("tests/")):
        return False
    skipped = [case for case in ElementTree.parse(report).iter("testcase") if case.get("status") != "run"]
    for case in skipped:
        print(f"{case.get('name')} was skipped, which counts as a failure here:\n{case.findtext('system-out')}")
    return not skipped
