# SPDX-License-Identifier: Apache-2.0
"""Documents: one title, links that lead somewhere, and code that is taken from a file that is compiled."""

import itertools
import re
from collections.abc import Iterator

from listing import normal
from tree import Problem, Tree

MAX_ARCHITECTURE_LINES = 300
MAX_GUIDE_WORDS = 60_000
MAX_REFERENCE_WORDS = 20_000
GENERATED_PAGES = tuple(f"docs/reference/{name}.md"
                        for name in ("commands", "ctl-commands", "gateway-keys", "keys", "metrics"))
SOURCE = re.compile(r"<!-- source: (\S+) -->")
SERVER_LIMITS = re.compile(
    r"struct (?:ServerOptions|Http1Limits|Http2Options|WebSocketLimits|MultipartLimits) \{(.*?)\n\};", re.DOTALL)
SAMPLE_FOLDERS = ("examples/hello/", "examples/todo/", "examples/greeter/", "examples/mailer/",
                  "platform/scaffold/templates/")
KEPT_LAMBDA = re.compile(r"\b(?:app|api|routes|bus)(?:\.|->)(?:get|post|put|patch|del|use|subscribe|work|background|"
                         r"on_start|on_stop)(?:<[\w:]+>)?\([^;()\[]*\[&[\],]")
MEMBER = re.compile(r"^  (?:std::(?:size_t|uint\d+_t|chrono::\w+)|double|RateLimit) (\w+)", re.MULTILINE)


def outside_fences(file):
    """(line number, line) of the lines that are not in a code block."""
    fenced = False
    for number, line in enumerate(file.lines, 1):
        if line.lstrip().startswith("```"):
            fenced = not fenced
        elif not fenced:
            yield number, line


def check_titles(tree):
    for file in tree.ending(".md"):
        titles = [number for number, line in outside_fences(file) if line.startswith("# ")]
        if len(titles) != 1:
            line = titles[1] if titles else 1
            yield Problem(file.path, line, f"{len(titles)} titles (# ...): a document has one")
    architecture = tree.files.get("ARCHITECTURE.md")
    if architecture and len(architecture.lines) > MAX_ARCHITECTURE_LINES:
        yield Problem(architecture.path, MAX_ARCHITECTURE_LINES, f"at most {MAX_ARCHITECTURE_LINES} lines")


def check_links(tree):
    folders = {normal(path.rsplit("/", depth)[0]) for path in tree.paths for depth in range(1, path.count("/") + 1)}
    for file in tree.ending(".md"):
        folder = file.path.rsplit("/", 1)[0] if "/" in file.path else ""
        for number, line in outside_fences(file):
            for link in re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`]*`", "", line)):
                if re.match(r"[a-z]+:", link):
                    continue
                path, _, anchor = link.partition("#")
                target = normal(f"{folder}/{path}") if path else file.path
                if target not in tree.paths and target not in folders:
                    yield Problem(file.path, number, f"dead link: {link}")
                elif anchor and target in tree.files and anchor not in anchors(tree.files[target]):
                    yield Problem(file.path, number, f"dead link: {target} has no heading #{anchor}")


def check_mentioned_pages(tree: Tree) -> Iterator[Problem]:
    """A page that a comment or a script names by its path exists. The checks' own tests make up theirs."""
    for file in tree.files.values():
        if file.path.startswith(("tests/tidy/", "docs/tools/")):
            continue
        for match in re.finditer(r"(?<![\w/])docs/[\w/-]+\.md", file.text):
            if match[0] not in tree.paths:
                yield Problem(file.path, file.text.count("\n", 0, match.start()) + 1, f"{match[0]} does not exist")


def anchors(file):
    found = set()
    for _, line in outside_fences(file):
        if re.match(r"#+ ", line):
            heading = re.sub(r"^#+ ", "", line).strip().lower()
            found.add(re.sub(r"[^\w\- ]", "", heading).replace(" ", "-"))
    return found


def code_blocks(file):
    """(line number, source or None, language, lines) of each code block; the source is named on the line before it."""
    source: str | None = None
    block: tuple[int, str | None, str, list[str]] | None = None
    for number, line in enumerate(file.lines, 1):
        if block is not None:
            if line.startswith("```"):
                yield block
                source, block = None, None
            else:
                block[3].append(line)
        elif line.startswith("```"):
            block = (number, source, line[3:].strip(), [])
        elif named := SOURCE.search(line):
            source = named[1]
        elif line.strip():
            source = None


def check_code_is_compiled(tree):
    """Each C++ block of README.md and the guides stands in the file that `<!-- source: PATH -->` before it names."""
    for file in tree.ending(".md"):
        guide = file.path == "README.md" or file.path.startswith("docs/") and not file.path.startswith("docs/adr/")
        for number, source, language, lines in code_blocks(file):
            if source is None:
                if guide and language == "cpp":
                    yield Problem(file.path, number, "say where this code is compiled: <!-- source: PATH -->")
            elif source not in tree.files:
                yield Problem(file.path, number, f"the code's source {source} does not exist")
            elif not contains(tree.files[source].lines, lines):
                yield Problem(file.path, number, f"this code is not in {source}")


def check_translation(tree: Tree) -> Iterator[Problem]:
    """The Chinese README has the commands and the code of the English one; only comments after # may differ."""
    if "README.zh-CN.md" not in tree.files:
        return
    english, chinese = (
        [(number + offset, re.sub(r"\s+# .*", "", line))
         for number, _, _, lines in code_blocks(tree.files[path]) for offset, line in enumerate(lines, 1)]
        for path in ("README.md", "README.zh-CN.md"))
    for (_, wanted), (number, found) in itertools.zip_longest(english, chinese, fillvalue=(1, "(nothing)")):
        if found != wanted:
            yield Problem("README.zh-CN.md", number, f"README.md has `{wanted}` in place of `{found}`")
            return


def check_samples_outlive_set_up(tree: Tree) -> Iterator[Problem]:
    """A sample's handler names its captures: with [&] it dangles once a reader moves it into a set-up function."""
    for file in tree.files.values():
        is_public_header = file.path.endswith(".h") and file.visibility == "public"
        if is_public_header or file.path.endswith(".md") or file.path.startswith(SAMPLE_FOLDERS):
            for match in KEPT_LAMBDA.finditer(file.text):
                yield Problem(file.path, file.text.count("\n", 0, match.end()) + 1,
                              "this lambda outlives the function that sets it up: name its captures instead of [&]")


def check_limits_are_documented(tree: Tree) -> Iterator[Problem]:
    """Each number in the options of an HTTP server has a comment of its own, or stands in the reference."""
    page = tree.files.get("docs/reference/http.md")
    for file in tree.ending(".h"):
        if not file.path.startswith("skerry/http/"):
            continue
        for options in SERVER_LIMITS.finditer(file.code):
            for member in MEMBER.finditer(options.group(1)):
                line = file.code.count("\n", 0, options.start(1) + member.start(1)) + 1
                has_comment = "//" in file.lines[line - 1] or file.lines[line - 2].lstrip().startswith("///")
                if not has_comment and not (page and f"`{member.group(1)}`" in page.text):
                    yield Problem(file.path, line, f"{member.group(1)} needs a comment that explains it")


def check_manual_size(tree: Tree) -> Iterator[Problem]:
    """The manual stays short enough to be read. Generated pages and decision records do not count."""
    words = {"docs": 0, "docs/reference": 0}
    for file in tree.ending(".md"):
        if file.path.startswith("docs/") and not file.path.startswith(("docs/adr/", *GENERATED_PAGES)):
            words["docs/reference" if file.path.startswith("docs/reference/") else "docs"] += len(file.text.split())
    for folder, limit in (("docs", MAX_GUIDE_WORDS), ("docs/reference", MAX_REFERENCE_WORDS)):
        if words[folder] > limit:
            yield Problem("docs/README.md", 1, f"the pages in {folder} have {words[folder]} words, at most {limit}")


def contains(lines, part):
    """Whether `part` stands in `lines`, deeper in it than in the document perhaps."""
    return any(is_indented(lines[at:at + len(part)], part) for at in range(len(lines) - len(part) + 1))


def is_indented(lines, part):
    indent = lines[0].removesuffix(part[0]) if part else ""
    return not indent.strip() and all(line == (indent + wanted if wanted else "")
                                      for line, wanted in zip(lines, part, strict=True))
