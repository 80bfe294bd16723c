# SPDX-License-Identifier: Apache-2.0
"""The reference of the library: Doxygen's pages for the public headers, and an index for the site's search."""

import re
import shutil
import subprocess
from pathlib import Path
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parents[2]
OPENING = re.compile(r"// SPDX.*\n//\n((?://.*\n)+)")


def escaped(comment: str) -> str:
    """The comments are plain text, in which Doxygen would find commands and HTML tags."""
    parts = re.split(r"(`[^`]*`)", comment)
    return "".join(part if part.startswith("`") else re.sub(r"[\\@<>#%&]", r"\\\g<0>", part) for part in parts)


def for_doxygen(header: str) -> str:
    """The header with its opening comment as the file's description, and indented samples as code."""
    header = OPENING.sub(lambda found: "///\n" + re.sub(r"(?m)^//", "///", found[1]) + "\n", header, count=1)
    lines = ["/// @file"]
    in_sample = False
    for line in header.splitlines():
        comment = re.fullmatch(r"\s*///(?!<)(.*)", line)
        is_sample = comment is not None and (comment[1].startswith("   ") or in_sample and not comment[1])
        if is_sample != in_sample:
            lines.append("/// @code" if is_sample else "/// @endcode")
            in_sample = is_sample
        lines.append("///" + escaped(comment[1]) if comment and not is_sample else line)
    return "\n".join(lines) + "\n"


def public_headers() -> dict[str, str]:
    return {path.relative_to(ROOT).as_posix(): path.read_text(encoding="utf-8")
            for path in sorted(ROOT.glob("skerry/*/*.h"))}


def run_doxygen(folder: Path) -> None:
    """Writes the pages into folder/api, and the list of their symbols into folder/api.xml."""
    for old in ("headers", "api"):
        shutil.rmtree(folder / old, ignore_errors=True)
    for path, text in public_headers().items():
        copy = folder / "headers" / path
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_text(for_doxygen(text), encoding="utf-8")
    subprocess.run(["doxygen", ROOT / "docs/tools/Doxyfile"], cwd=folder, check=True)


def index(folder: Path) -> str:
    """Markdown with each header's first sentence and classes, for a page in docs/reference."""
    compounds = ElementTree.parse(folder / "api.xml").getroot()
    pages = {item.findtext("name", ""): item.findtext("filename", "") for item in compounds}
    files = {"skerry/" + (item.findtext("path", "") + item.findtext("name", "")).rpartition("skerry/")[2]: item
             for item in compounds if item.get("kind") == "file"}
    lines: list[str] = []
    for path, text in public_headers().items():
        if (heading := f"## {path.rpartition('/')[0]}") not in lines:
            lines.append(heading)
        opening = OPENING.match(text)
        summary = re.split(r"(?<=[.:]) (?=[A-Z]|\s)", re.sub(r"\n?// ?", " ", opening[1]).strip())[0] if opening else ""
        summary = re.sub(r"`[^`]*`|<", lambda found: "&lt;" if found[0] == "<" else found[0], summary)
        page = files[path].findtext("filename", "").removesuffix(".html")
        names = [item.text for item in files[path].findall("class") if item.text in pages]
        classes = ", ".join(f"[`{name.removeprefix('skerry::')}`](../api/{pages[name]})" for name in names if name)
        lines += [f"### {path.removeprefix('skerry/')}", f"{summary} [More](../api/{page}.html)", classes]
    return "\n\n".join(lines)
