# SPDX-License-Identifier: Apache-2.0
"""Calls, words and forms that the code does without, each with what to use in their place."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from tree import Problem, Tree


@dataclass(frozen=True)
class Rule:
    name: str
    pattern: str
    instead: str
    allowed: tuple = ()  # paths where the rule does not hold
    tests: str = "too"  # "too": tests obey it as well; "alone": only they do; "exempt": they do not
    sees_literals: bool = False  # whether the pattern is matched against the line as written


def shared_helper(name: str, pattern: str, helper: str, header: str, *allowed: str) -> Rule:
    """A rule against private copies of a helper. Examples are services, which do not include internal headers."""
    home = f"skerry/base/internal/{header}."
    return Rule(name, pattern, f"use {helper} of {home}h", allowed=(home, "examples/", *allowed), tests="exempt",
                sees_literals=True)


RULES = [
    # `co_await sleep` is a part of the runtime that tests may play with, as slow handlers and the like.
    Rule("sleep", r"\b((?<!co_await )(sleep_for|sleep_until|u?sleep)\s*\(|nanosleep\s*\(|time\.sleep\()",
         "a test waits for a condition, never for a time", tests="alone"),
    Rule("thread", r"\bstd::j?thread\b(?!::id)|\bstd::async\b|\bpthread_create\b",
         "threads belong to the runtime: use go, blocking or parallel_map", allowed=("skerry/async/",), tests="exempt"),
    Rule("throw", r"\bthrow\b", "errors are values: return an Error", allowed=("skerry/async/",), tests="exempt"),
    # An owner around `new` is how a private constructor is reached.
    Rule("new", r"^(?!.*_ptr<[\w:<>, ]+>( \w+)?\(new ).*(?<!operator )\bnew\b", "use std::make_unique or a container",
         allowed=("skerry/async/",), tests="exempt"),
    Rule("delete", r"(?<!operator )(?<!= )\bdelete\b", "let an owner do it",
         allowed=("skerry/async/",), tests="exempt"),
    Rule("regex", r"\bstd::(basic_)?regex\b", "use RE2: its time is linear"),
    Rule("assert", r"(?<![\w_])assert\s*\(", "use SKERRY_CHECK, which release builds keep"),
    Rule("rand", r"(?<![\w:.])s?rand\s*\(", "use skerry/base/ids.h or the runtime's randomness"),
    Rule("clock", r"(?i)clock::now\(\)|(?<![\w.>])time\((nullptr|NULL|0)\)",
         "use steady_now() or system_now(), which a simulation can move",
         allowed=("skerry/base/clock.cc", "cmd/", "examples/", "bench/", "tests/"), tests="exempt"),
    Rule("stdout", r"\bstd::(cout|cerr|clog)\b", "the library logs, and main prints", tests="exempt",
         allowed=("cmd/", "examples/")),
    Rule("unsafe", r"\b(strcpy|strcat|sprintf|vsprintf|gets|strtok|localtime|gmtime)\s*\(",
         "use the form that is bounded and safe with threads"),
    shared_helper("case", r"\bto(lower|upper)\b|'A' [-+] 'a'|'a' [-+] 'A'", "lower_case, to_lower or the like", "text"),
    shared_helper("trim", r"\bstring(_view)? trim\w*\((const )?std::|remove_prefix\(.*find_first_not_of\([^,()]*\)"
                  r"|while \(.*(' '|isspace).*(remove_(pre|suf)fix\(1\)|pop_back\(\))"
                  r"|erase\(.*find_(first|last)_not_of",
                  "trim, trim_start or trim_end", "text"),
    shared_helper("utf8", r"(?i)while \(.*& 0xc0u?\) == 0x80", "utf8_prefix", "text"),
    shared_helper("rfc3339", r"%(d|F)T%|-(\{:02d?\}|%02d)T", "format_rfc3339", "rfc3339"),
    shared_helper("varint", r">>= 7\b", "put_varint", "varint"),
    # These divide a request's target, a path, an e-mail address, a template, or the name of a route.
    shared_helper("url", r"""find\("://"|find\('@'\)|find_(first|last)_of\("[@/?:#]*@[@/?:#]*"|find\("password=""",
                  "Url", "url", "skerry/http/http1_parser.cc", "skerry/sql/options.cc",
                  "skerry/grpc/validation/formats.cc", "platform/scaffold/templates.cc",
                  "platform/gateway/protection/mechanism.cc", "platform/operations/gateway/gateway_routes.cc"),
    shared_helper("read", r"\bstd::i?fstream\b", "read_file or read_status_file", "read_file",
                  "cmd/skerry-check-awaits/"),  # it is built before the library
    shared_helper("bom", r"(?i)\\xef\\xbb\\xbf|\\ufeff", "without_bom or decode_saved_text", "saved_text",
                  "skerry/http/server_sent_events.cc"),  # there, the mark may arrive in pieces
    # The gateway's cache has several entries for a key.
    shared_helper("lru", r"\.splice\(([\w.>-]+)\.(begin|end)\(\), \1,", "LruMap", "lru_map",
                  "platform/gateway/cache/cache_store.cc"),
]

# Put together from pieces, so that this file may speak of them.
MARKERS = re.compile(r"\b(TO" + r"DO|FIX" + r"ME|X" + r"XX|HA" + r"CK)\b")
SWITCHED_OFF = re.compile(r"\bDIS" + r"ABLED_\w|\bGTEST_" + r"SKIP\b|@unittest\.sk" + r"ip|\b(it|test|describe)\.sk"
                          + r"ip\(|\bx(it|describe)\(")
TEST_NAME = re.compile(r"^(TEST|TEST_F|TEST_P|TYPED_TEST)\((\w+),\s*(\w+)")

HARNESS = "tests/support/processes.py"
PRIVATE_HARNESS = re.compile(r"\b(Popen|posix_spawnp?|create_subprocess_\w+|(os|pty)\.(fork|spawn|popen)\w*)\b"
                             r"|\bdef (?!test_)\w*(free|unused)_(port|address)\w*\(|\bdef _?(wait_until|eventually)\(")
# Users copy examples/cluster, so it must run without the rest of the repository.
MAY_START_PROCESSES = (HARNESS, "tests/tidy/", "examples/cluster/")


def check_one_harness(tree: Tree) -> Iterator[Problem]:
    for file in tree.ending(".py"):
        if file.path.startswith(("tests/", "bench/", "examples/")) and not file.path.startswith(MAY_START_PROCESSES):
            for number, line in enumerate(file.lines, 1):
                if PRIVATE_HARNESS.search(line) and not file.allows(number, "harness"):
                    yield Problem(file.path, number, f"harness: use Process, free_ports or wait_until of {HARNESS}")


def check_banned_calls(tree):
    for file in tree.ending(".h", ".cc", ".py"):
        if file.path.startswith("tests/tidy/"):
            continue
        for rule in RULES:
            if file.path.startswith(rule.allowed) or not obeys(file, rule):
                continue
            lines = file.lines if rule.sees_literals else code_of(file)
            found = set(filter(re.compile(rule.pattern).search, set(lines)))
            for number, line in enumerate(lines if found else (), 1):
                if line in found and not file.allows(number, rule.name):
                    yield Problem(file.path, number, f"{rule.name}: {rule.instead}")


def obeys(file, rule):
    if file.path.endswith(".py"):
        return rule.name == "sleep"
    return {"too": True, "alone": file.is_test, "exempt": not file.is_test}[rule.tests]


def code_of(file):
    return file.code_lines if file.is_cpp else file.lines


def check_markers(tree):
    """Nothing is left for later in the code: what is missing is written down where work is planned."""
    for file in tree.files.values():
        for number, line in enumerate(file.lines, 1):
            match = MARKERS.search(line)
            if match:
                yield Problem(file.path, number, f"left-over marker {match.group(1)}")


def check_tests_run(tree):
    """A test that is switched off is no test."""
    for file in tree.ending(".cc", ".h", ".py", ".ts", ".tsx"):
        for number, line in enumerate(file.lines, 1):
            if SWITCHED_OFF.search(line) and not file.allows(number, "skip"):
                yield Problem(file.path, number, "this test is switched off")


def check_names(tree):
    for file in tree.cpp:
        name = file.path.rsplit("/", 1)[-1]
        if not re.fullmatch(r"[a-z0-9_]+\.(h|cc)", name):
            yield Problem(file.path, 1, "file names are snake_case")
        for number, line in enumerate(file.lines, 1):
            test = TEST_NAME.match(line)
            if test and not re.fullmatch(r"[a-z0-9_]+", test.group(3)):
                yield Problem(file.path, number, f"{test.group(3)}: test names are sentences in snake_case")


def check_heads(tree):
    """Every C++ file begins with its licence, and every header can be included twice."""
    for file in tree.cpp:
        if not file.text.startswith("// SPDX-License-Identifier: Apache-2.0\n"):
            yield Problem(file.path, 1, "the first line is // SPDX-License-Identifier: Apache-2.0")
        if file.path.endswith(".h") and "#pragma once\n" not in file.text:
            yield Problem(file.path, 1, "#pragma once is missing")
