# SPDX-License-Identifier: Apache-2.0
"""Lists the text that users read, for proofreading: messages.py ROOT [FOLDER ...]. Prints `path:line: kind: text`.

Every string of two or more words outside tests is listed, except SQL. The kind is a guess from the surrounding code.
"""

import re
import sys
from collections.abc import Iterator

from tree import LITERAL_OR_COMMENT, File, Problem, Tree

PRODUCT = ("skerry/", "platform/", "cmd/", "examples/", "web/src/")
PROSE = re.compile(r"[A-Za-z]{2}\S* +\S|\S +\S*[A-Za-z]{2}")
SQL = re.compile(r"\s*(select .*\bfrom\b|insert (or \w+ )?into |update \S+ set |delete from |pragma |"
                 r"(create|alter|drop) (unique )?(table|index) )", re.IGNORECASE | re.DOTALL)
KINDS = {
    "metric": re.compile(r"(counter|gauge|histogram|observe)\w*\("),
    "help": re.compile(r"add_(option|flag|subcommand)|CLI::App|[Uu]sage|footer\("),
    "log": re.compile(r"\blog(::|_)\w+\("),
    "error": re.compile(r"Error|error|CHECK|panic|static_assert"),
}
# Comments come first so that they are skipped; the groups are the three kinds of string, and JSX text.
TYPESCRIPT_TEXT = re.compile(r"""//.*|/\*[\s\S]*?\*/|class="[^"]*"|"((?:\\.|[^"\\\n])*)"|'((?:\\.|[^'\\\n])*)'"""
                             r"|`([^`]*)`|(?<=[^= ]>|.})([^<>{}=\"`/]+)(?=</?[a-z]|(?<!\) )\{[\w\"])")


def cpp_strings(file: File) -> list[tuple[int, str]]:
    """The offset and text of each string; adjacent literals are joined, as the compiler joins them."""
    strings: list[tuple[int, str]] = []
    end = 0
    for match in LITERAL_OR_COMMENT.finditer(file.text):
        if match[0][0] in "/'":
            continue
        text = match[0][1:-1] if match[0][0] == '"' else match[0].partition("(")[2].rpartition(")")[0]
        if strings and not file.text[end:match.start()].strip():
            strings[-1] = strings[-1][0], strings[-1][1] + text
        else:
            strings.append((match.start(), text))
        end = match.end()
    return strings


def kind_at(file: File, offset: int) -> str:
    if not file.is_cpp:
        return "dashboard"
    statement = file.code[file.code.rfind(";", 0, offset) + 1:offset]
    return next((kind for kind, pattern in KINDS.items() if pattern.search(statement)), "text")


def messages(tree: Tree) -> Iterator[Problem]:
    for file in tree.ending(".h", ".cc", ".ts", ".tsx"):
        if not file.path.startswith(PRODUCT) or ".test." in file.path:
            continue
        if file.is_test and not (file.visibility == "public" and file.path.endswith(".h")):
            continue
        strings = cpp_strings(file) if file.is_cpp else [
            (match.start(), match[match.lastindex]) for match in TYPESCRIPT_TEXT.finditer(file.text) if match.lastindex]
        for offset, text in strings:
            if PROSE.search(text) and not SQL.match(text):
                line = file.text.count("\n", 0, offset) + 1
                yield Problem(file.path, line, f"{kind_at(file, offset)}: {' '.join(text.split())}")


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    for message in messages(Tree.read(sys.argv[1])):
        if message.path.startswith(tuple(sys.argv[2:]) or ""):
            print(message)
