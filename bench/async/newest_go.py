# SPDX-License-Identifier: Apache-2.0
"""The newest Go to be had: any installed `go` fetches it as a module, golang.org/toolchain, into its module cache.

    go, version = newest_go()
"""

import json
import os
import re
import subprocess

MODULE = "golang.org/toolchain"
# Every version of Go for every system is a version of the module; those with letters behind the numbers are trials.
VERSION = re.compile(r"v0\.0\.1-go(\d+)\.(\d+)(?:\.(\d+))?\.(\w+-\w+)")


def newest_go():
    """The program, and what it says its version is. Without the module: the installed one."""
    program = "go"
    try:
        program = fetch(program)
    except (OSError, subprocess.CalledProcessError, ValueError) as error:
        print(f"cannot download the latest Go; using the installed version: {error}")
    return program, ask(program, "version").split()[2].removeprefix("go")


def ask(program, *arguments):
    environment = dict(os.environ, GOTOOLCHAIN="local")
    return subprocess.run([program, *arguments], env=environment, stdout=subprocess.PIPE, text=True, check=True).stdout


def fetch(program):
    system = "-".join(ask(program, "env", "GOOS", "GOARCH").split())
    found = [match for match in map(VERSION.fullmatch, ask(program, "list", "-m", "-versions", MODULE).split())
             if match and match[4] == system]
    newest = max(found, key=lambda match: [int(part or 0) for part in match.groups()[:3]])
    folder = json.loads(ask(program, "mod", "download", "-json", f"{MODULE}@{newest[0]}"))["Dir"]
    # A module holds no programs, only files.
    for place in ("bin", "pkg/tool"):
        for parent, _, names in os.walk(os.path.join(folder, place)):
            for name in names:
                os.chmod(os.path.join(parent, name), 0o555)
    return os.path.join(folder, "bin", "go")
