# SPDX-License-Identifier: Apache-2.0
"""Runs the checks folder by folder. ./dev calls this from the repository root once it has installed what they need."""

import argparse
import math
import sys
import time
from pathlib import Path

import clang_tidy
import needs
import suites
from record import CODE, PATH, Part, Pass, Record, changed_files, clean_commit

INTERRUPTED = 130


def summarize(passed: list[Part], failed: list[Part]) -> bool:
    for part in failed:
        print(f"FAILED: {part}", *suites.failed_tests(Path("build", *part, "tests.xml")), sep="\n  ")
    print(f"check: {len(passed)} parts passed, {len(failed)} failed")
    return not failed


def run_part(part: Part, record: Record) -> int | None:
    """The seconds that the part's tests took, or None if the part failed."""
    if part.suite == "clang-tidy":
        return 0 if clang_tidy.run(clang_tidy.changed_sources(part, clang_tidy.base_commit(part, record))) else None
    if not suites.build(part):
        return None
    if part.suite == "plain":
        return 0
    start = time.monotonic()
    return math.ceil(time.monotonic() - start) if suites.run_tests(*part) else None


def select(names: list[str]) -> list[Part]:
    """The parts of the named suites in and below the named folders. No suite, or no folder, means all of them."""
    chosen = [name for name in names if name in suites.SUITES] or list(suites.SUITES)
    prefixes = tuple(name.rstrip("/") + "/" for name in names if name not in suites.SUITES)
    parts = [part for suite in chosen for part in suites.parts(suite)]
    for prefix in prefixes:
        if not any(f"{part.folder}/".startswith(prefix) for part in parts):
            raise SystemExit(f"check: no suite or folder matches {prefix[:-1]}; the suites are "
                             f"{', '.join(suites.SUITES)}, and {PATH} lists their folders")
    return [part for part in parts if f"{part.folder}/".startswith(prefixes or "")]


def run_and_record(names: list[str], everything: bool, with_dependencies: bool) -> bool:
    record = Record()

    def is_due(part: Part) -> bool:
        if everything:
            return record.code_changed(part)
        return record.folder_changed(part) or (
            with_dependencies and record.dependency_changed(part, suites.dependencies(part)))

    parts = sorted(filter(is_due, select(names)), key=lambda part: not record.folder_changed(part))
    passed: list[Part] = []
    failed: list[Part] = []
    for number, part in enumerate(parts, 1):
        print(f"\n--- {part} ({number} of {len(parts)})")
        commit = clean_commit()
        seconds = run_part(part, record)
        (failed if seconds is None else passed).append(part)
        if commit is None or changed_files(commit, CODE):
            print("not recorded: the code has uncommitted changes, or changed while this part ran")
        elif seconds is not None:
            record.update(part, Pass(commit, seconds))
        elif part.suite != "clang-tidy":  # its last pass remains the base to compare with
            record.update(part, None)
    return summarize(passed, failed)


def run_clang_tidy(everything: bool) -> bool:
    record = Record()
    sources: set[str] = set()
    for part in suites.parts("clang-tidy"):
        sources |= clang_tidy.changed_sources(part, None if everything else clang_tidy.base_commit(part, record))
    return clang_tidy.run(sources)


def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    check = commands.add_parser("record", help="run the parts that are due and record each pass")
    check.add_argument("--all", action="store_true")
    check.add_argument("--deps", action="store_true")
    check.add_argument("names", nargs="*", metavar="SUITE|FOLDER")
    commands.add_parser("clang-tidy", help="analyse changed files").add_argument("--all", action="store_true")
    commands.add_parser("conformance", help="run conformance tests; a skip fails").add_argument("regex")
    commands.add_parser("folders", help="list the folders of a suite").add_argument("suite", choices=suites.SUITES)
    commands.add_parser("failures", help="summarise the failures in a JUnit file").add_argument("report", type=Path)
    lookup = commands.add_parser("needs", help="list the build targets that the matching tests need")
    lookup.add_argument("build", type=Path)
    lookup.add_argument("regex")
    arguments = parser.parse_args()
    match arguments.command:
        case "record":
            return run_and_record(arguments.names, arguments.all, arguments.deps)
        case "clang-tidy":
            return run_clang_tidy(arguments.all)
        case "conformance":
            return suites.run_tests("release", "tests", "--no-tests=error", "-L", "^conformance$", "-R",
                                    arguments.regex)
        case "failures":
            print(*suites.failed_tests(arguments.report), sep="\n")
            return True
        case "needs":
            print(*sorted(needs.targets(arguments.build.absolute(), arguments.regex)), sep="\n")
            return True
        case _:
            print(*(part.folder for part in suites.parts(arguments.suite)), sep="\n")
            return True


if __name__ == "__main__":
    try:
        sys.exit(0 if main() else 1)
    except KeyboardInterrupt:
        print("\ncheck: interrupted; run the same command again to resume", file=sys.stderr)
        sys.exit(INTERRUPTED)
