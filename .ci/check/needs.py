# SPDX-License-Identifier: Apache-2.0
"""Finds the build targets that some tests need, in a build directory that is configured but not yet built.

CTest cannot answer this: it learns the names of GoogleTest cases by running their programs. So those names are read
from the sources. Any other test needs the programs on its command line, plus the targets in its SKERRY_NEEDS property.
"""

import re
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

TEST_CASE = re.compile(r"^\s*(?:TEST|TEST_F|TEST_P|TYPED_TEST)\(\s*(\w+),\s*(\w+)", re.MULTILINE)
CTEST_CALL = re.compile(r'^(add_test|set_tests_properties)\("([^"]+)"(.*)', re.MULTILINE)
# What a test needs if it is given the whole directory of programs. ./dev builds `page`, the dashboard's page.
END_TO_END = {"e2e_programs", "page"}


def program_tests(build: Path) -> Iterator[tuple[str, set[str]]]:
    """The name and the program of each GoogleTest case, without the prefix and suffix of a parameterized one."""
    for line in (build / "test_programs.txt").read_text(encoding="utf-8").splitlines():
        program, folder, *sources = line.split(";")
        for path in (Path(folder, source) for source in sources):
            if path.is_file():  # generated sources hold no tests
                for suite, case in TEST_CASE.findall(path.read_text(encoding="utf-8")):
                    yield f"{program}.{suite}.{case}", {program}


def command_tests(build: Path, folder: Path) -> Iterator[tuple[str, set[str]]]:
    """The name and the needs of each add_test() in and below the folder."""
    text = (folder / "CTestTestfile.cmake").read_text(encoding="utf-8")
    # CMake writes the path by which it was started, which may lead through a symbolic link.
    programs = re.escape(f"/{build.name}/bin")
    tests: dict[str, set[str]] = defaultdict(set)
    for _, name, arguments in CTEST_CALL.findall(text):
        tests[name].update(re.findall(rf'{programs}/([\w-]+)"', arguments))
        if re.search(rf'{programs}"', arguments):
            tests[name] |= END_TO_END
        for declared in re.findall(r'SKERRY_NEEDS "(.+?)"', arguments):
            tests[name].update(declared.split(";"))
    yield from tests.items()
    for child in re.findall(r'^subdirs\("(.+)"\)', text, re.MULTILINE):
        yield from command_tests(build, folder / child)


def targets(build: Path, regex: str) -> set[str]:
    try:
        # CTest prints parameterized cases as program.Prefix/Suite.case/parameter.
        pattern = re.compile(re.sub(r"/\w*\$?", "", re.sub(r"\b[A-Z]\w*/(?=[A-Z])", "", regex)))
    except re.error as error:
        raise SystemExit(f"dev: invalid regular expression {regex}: {error}") from None
    matching = [needs for name, needs in (*program_tests(build), *command_tests(build, build)) if pattern.search(name)]
    if not matching:
        raise SystemExit(f"dev: no test matches {regex}; names look like http_test.Router.CASE or e2e.dev_test")
    return set().union(*matching)
