# SPDX-License-Identifier: Apache-2.0
"""Rules that keep a coroutine from using an object that is gone (docs/adr/0002-own-coroutine-runtime.md).

1. A capturing lambda coroutine is the direct argument of a call, which then owns it: its captures live in the lambda
   and not in the frame, so a lambda in a variable, or called where it stands, may be gone when the frame resumes. The
   functions of a generated fake (`fake.on_Get = [...]`) keep theirs as well.
2. A coroutine takes no `const T&` and no `T&&`: either may be bound to a temporary that ends at the first suspension.
   (`T&` cannot; it is for an object that the caller keeps, such as a Scope.)
3. In a statement with co_await, GCC makes the arguments of calls behind `?`, `&&` and `||` whatever the condition says.
   So these arguments move nothing, and read nothing from an optional or a Result that the condition tests.
"""

import re
from collections.abc import Iterator

from tree import Problem, Tree

LAMBDA = re.compile(r"\[(?P<captures>[^\[\]]*)\](?:\s*<[^()]*>)?\s*\((?P<parameters>[^{};]*?)\)"
                    r"\s*(?:mutable\s*)?->\s*(?:\w+::)*Task<")
FUNCTION = re.compile(r"\bTask<[^;{}()]*>\s+(?P<name>[\w:~<>]+)\((?P<parameters>[^{};]*?)\)\s*(?:const\s*)?"
                      r"(?:override\s*)?(?:final\s*)?\{")
FAKE_FUNCTION = re.compile(r"(\.|->)on_\w+\s*=$")
REFERENCE = re.compile(r"\bconst\s+[^,]*[^&]&(?!&)|&&")
STATEMENT_END = re.compile(r";|(?<=\s)\{\s|\}\n")
CONDITION = re.compile(r"\s(\?|&&|\|\|)\s")
UNWRAPPED = re.compile(r"(?<![\w>)])\*+(\w+)|(\w+)(?:->|\.error\(|\.value\()")


def body_after(code, position):
    """The text from the next brace to its partner."""
    start = code.find("{", position)
    depth = 0
    for end in range(start, len(code)):
        depth += {"{": 1, "}": -1}.get(code[end], 0)
        if depth == 0:
            return code[start:end + 1]
    return code[start:]


def line_of(code, position):
    return code.count("\n", 0, position) + 1


def is_coroutine(body):
    return re.search(r"\bco_(await|return|yield)\b", body) is not None


def check_lambda_captures(tree):
    for file in tree.cpp:
        for match in LAMBDA.finditer(file.code):
            body = body_after(file.code, match.end())
            if not match.group("captures").strip() or not is_coroutine(body):
                continue
            before = file.code[:match.start()].rstrip()
            end = file.code.find(body, match.end()) + len(body)
            called_in_place = file.code[end:end + 1] == "("
            line = line_of(file.code, match.start())
            is_kept = before.endswith(("(", ",")) or FAKE_FUNCTION.search(before)
            if (is_kept and not called_in_place) or file.allows(line, "capture"):
                continue
            yield Problem(file.path, line, "a capturing lambda coroutine is the direct argument of what keeps it")


def check_parameters(tree):
    for file in tree.cpp:
        for pattern in (LAMBDA, FUNCTION):
            for match in pattern.finditer(file.code):
                start = match.end() - 1 if pattern is FUNCTION else match.end()
                if not REFERENCE.search(match.group("parameters")) or not is_coroutine(body_after(file.code, start)):
                    continue
                line = line_of(file.code, match.start())
                if not file.allows(line, "reference"):
                    yield Problem(file.path, line, "a coroutine takes its parameters by value")


def guarded_arguments(operands: str) -> str:
    """What is in parentheses within the operands at the start of the text, unless an operand awaits by itself."""
    depth = 0
    found = ""
    for position, character in enumerate(operands):
        depth += (character in "({") - (character in ")}")
        if depth < 0 or (depth == 0 and character == ","):
            break
        if operands.startswith("co_await", position):
            return ""
        found += character if depth > 0 else " "
    return found


def check_conditions(tree: Tree) -> Iterator[Problem]:
    for file in tree.cpp:
        start = 0
        for end in STATEMENT_END.finditer(file.code):
            statement = file.code[start:end.start()]
            for condition in CONDITION.finditer(statement) if "co_await" in statement else ():
                before = statement[:condition.start()]
                if "co_await" not in before and re.search(r"\b(if|while) \(", before):
                    continue
                arguments = guarded_arguments(statement[condition.end():])
                tested = re.findall(r"(\w+)(?:\.has_value\(\))?(?:$|\s&&|\s\|\|)", before.rstrip())
                if "std::move(" in arguments or any("".join(name) in tested for name in UNWRAPPED.findall(arguments)):
                    yield Problem(file.path, line_of(file.code, start + condition.end()),
                                  "GCC ignores this condition for the arguments; choose in a statement of its own")
            start = end.end()
