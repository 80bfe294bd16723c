# SPDX-License-Identifier: Apache-2.0
"""Writes the reference pages that come from the source, or checks that they are up to date.

    reference.py write|check [SKERRY HELLO]

Without the paths of the two programs, the pages that come from their output are left out.
"""

import difflib
import json
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/tidy"))
import command_pages  # noqa: E402
import key_page  # noqa: E402
import metric_page  # noqa: E402
from tree import Tree  # noqa: E402

NOTICE = "\n<!-- ./dev docs reference writes this page. -->\n"


def pages(programs: list[Path]) -> dict[str, str]:
    tree = Tree.read(ROOT)
    made = {"metrics.md": metric_page.page(tree)}
    if programs:
        made |= command_pages.pages(*programs)
        schema = json.loads(subprocess.check_output([programs[0], "schema"], timeout=60))
        made["keys.md"] = key_page.page(schema, tree)
    return {f"docs/reference/{name}": text + NOTICE for name, text in made.items()}


def main(action: str, programs: list[Path]) -> int:
    stale = False
    for name, text in pages(programs).items():
        path = ROOT / name
        if action == "write":
            path.write_text(text, encoding="utf-8")
        elif (old := path.read_text(encoding="utf-8")) != text:
            sys.stdout.writelines(difflib.unified_diff(old.splitlines(True), text.splitlines(True), name, "the source"))
            print(f"{name} is out of date: run ./dev docs reference")
            stale = True
    return int(stale)


if __name__ == "__main__":
    if len(sys.argv) not in (2, 4) or sys.argv[1] not in ("write", "check"):
        sys.exit(__doc__)
    sys.exit(main(sys.argv[1], [Path(path).resolve() for path in sys.argv[2:]]))
