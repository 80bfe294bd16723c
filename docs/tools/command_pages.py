# SPDX-License-Identifier: Apache-2.0
"""The reference of commands and flags, from what the programs print for --help."""

import re
import subprocess
import textwrap
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

COMMANDS = """# Commands and flags

Look up a command of `skerry`, or a flag of a service. This is what each prints for `--help`.
`TEXT=VALUE` shows a default. `Env:NAME` or `[NAME]` is an environment variable that sets the flag.
[`skerry ctl`](ctl-commands.md) has a page of its own.
"""
CTL = """# Commands of `skerry ctl`

Look up the arguments of a command here. [On call](../operate/on-call.md) shows the usual ones at work.
"""
HELP_FLAG = re.compile(r"^  -h,--help .*\n", re.MULTILINE)
# With the further lines of its description.
OPTION = re.compile(r"^  (--[\w-]+).*\n(?: {3,}\S.*\n)*", re.MULTILINE)
SHARED = """## Shared options

A command below lists these by name, after `Shared:`.
"""
MIN_SHARING_COMMANDS = 4


def help_of(program: Path, words: tuple[str, ...] = ()) -> str:
    # An empty environment, and a name without the path, keep the text the same on every machine.
    return subprocess.run([program.name, *words, "--help"], executable=program, env={}, stdout=subprocess.PIPE,
                          text=True, timeout=60, check=True).stdout


def subcommands(text: str) -> list[str]:
    return re.findall(r"(?m)^  ([a-z][\w-]*)", text.partition("\nSubcommands:\n")[2].partition("\n\n")[0])


def block(text: str) -> str:
    text = HELP_FLAG.sub("", text).replace("\nOptions:\n\n", "\n")
    return "```text\n" + re.sub(r"(?m) +$", "", text).strip() + "\n```\n"


def sections(skerry: Path, words: tuple[str, ...], level: int) -> Iterator[str]:
    """The command, and below it each of its subcommands."""
    text = help_of(skerry, words)
    yield f"{'#' * level} {' '.join(('skerry', *words))}\n\n{block(text)}"
    for name in subcommands(text):
        if (*words, name) != ("ctl",):
            yield from sections(skerry, (*words, name), level if words in ((), ("ctl",)) else level + 1)


def with_shared_options(commands: list[str]) -> list[str]:
    """The commands, after a section with the options that several of them describe in the same words."""
    uses = Counter((found[1], found[0]) for command in commands for found in OPTION.finditer(command))
    shared: dict[str, str] = {}
    for (name, text), count in uses.most_common():
        if count >= MIN_SHARING_COMMANDS:
            shared.setdefault(name, text)

    def shortened(command: str) -> str:
        names = [found[1] for found in OPTION.finditer(command) if shared.get(found[1]) == found[0]]
        if not names:
            return command
        rest = OPTION.sub(lambda found: "" if shared.get(found[1]) == found[0] else found[0], command)
        rest = rest.removesuffix("```\n").removesuffix("Options:\n").rstrip()
        listed = textwrap.fill(" ".join(["Shared:", *names]), 110, subsequent_indent="  ", break_on_hyphens=False)
        return f"{rest}\n\n{listed}\n```\n"

    options = "Options:\n" + "".join(shared[name] for name in sorted(shared))
    return [f"{SHARED}\n{block(options)}", *map(shortened, commands)]


def pages(skerry: Path, hello: Path) -> dict[str, str]:
    service = f"## Any service\n\nEvery service has the flags of `hello`.\n\n{block(help_of(hello))}"
    return {"commands.md": "\n".join([COMMANDS, service, *with_shared_options(list(sections(skerry, (), 2)))]),
            "ctl-commands.md": "\n".join([CTL, *with_shared_options(list(sections(skerry, ("ctl",), 2)))])}
