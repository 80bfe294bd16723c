# SPDX-License-Identifier: Apache-2.0
"""What MkDocs needs to make a site of pages that are written to be read in the repository."""

import posixpath
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

import library
from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files, InclusionLevel
from mkdocs.structure.pages import Page

ROOT = library.ROOT
OUTPUT = ROOT / "build/docs"
SCRIPTS = {"scripts/mermaid.js": "@mermaid-js/tiny/dist/mermaid.tiny.js",
           "scripts/iframe-worker.js": "iframe-worker/shim/index.js"}
# A search should lead to a guide before a design record or a list of names.
SEARCH_BOOSTS = {"adr/": 0.1, "source/": 0.3, "reference/": 0.3, "learn/questions.md": 2.0}
CODE = re.compile(r"`[^`]*`")
# Code comes first, so that what looks like a link inside it is left alone.
LINK = re.compile(r"^```.*?^```|`[^`\n]*`|(?P<text>\[(?:`[^`]*`|[^\[\]`])*\])\((?P<target>[^)\s]+)\)",
                  re.DOTALL | re.MULTILINE)


def address(path: str) -> str:
    """Where a file of the repository is in the site."""
    if path.startswith("docs/"):
        return path.removeprefix("docs/")
    return f"source/{path.removesuffix('.md')}.md"


def relinked(text: str, path: str, on_target: Callable[[str], None]) -> str:
    """The page at `path` with links that work in the site. A link to a folder of the manual leads to its first
    page, and one to any other folder becomes plain text."""
    def replace(link: re.Match[str]) -> str:
        if not link["target"] or re.match(r"[a-z]+:|#", link["target"]):
            return link[0]
        name, mark, anchor = link["target"].partition("#")
        target = posixpath.normpath(posixpath.join(posixpath.dirname(path), name))
        if (ROOT / target).is_dir():
            pages = sorted((ROOT / target).glob("*.md")) if target.startswith("docs/") else []
            if not pages:
                return link["text"][1:-1]
            target = f"{target}/{pages[0].name}"
        on_target(target)
        return f"{link['text']}({posixpath.relpath(address(target), posixpath.dirname(address(path)))}{mark}{anchor})"

    return LINK.sub(replace, text)


def entry(path: Path) -> Any:
    """The navigation of a page or a folder. The pages in a folder of the same name go below it."""
    docs = ROOT / "docs"
    below = [page.relative_to(docs).as_posix() for page in sorted(path.with_suffix("").glob("*.md"))]
    if path.is_dir():
        return {"Design decisions": below}
    own = path.relative_to(docs).as_posix()
    title = path.read_text(encoding="utf-8").partition("\n")[0].removeprefix("# ")
    return {title: [{"Overview": own}, *below]} if below else own


def on_config(config: MkDocsConfig) -> None:
    """Each section of docs/README.md is a tab, with the pages in the first column of its table."""
    config.nav = [{"Start": "README.md"}]
    for section in (ROOT / "docs/README.md").read_text(encoding="utf-8").split("\n## ")[1:]:
        cells = "".join(re.findall(r"(?m)^\|[^|]*", section))
        paths = [ROOT / "docs" / name for name in re.findall(r"\]\(([^)#]+)\)", cells)]
        pages = [entry(path) for path in paths if not path.parent.with_suffix(".md").exists()]
        if pages:
            config.nav.append({section.partition("\n")[0]: pages})


def on_files(files: Files, config: MkDocsConfig) -> None:
    def add(uri: str, **source: Any) -> None:
        files.append(File.generated(config, uri, inclusion=InclusionLevel.NOT_IN_NAV, **source))

    known: set[str] = set()

    def add_linked(path: str) -> None:
        """Makes a page of a file outside docs/."""
        if path.startswith("docs/") or path in known:
            return
        known.add(path)
        text = (ROOT / path).read_text(encoding="utf-8")
        if path.endswith(".md"):
            text = relinked(text, path, add_linked)
        else:
            text = f"---\nsearch: {{exclude: true}}\n---\n# {path}\n\n````{Path(path).suffix[1:]}\n{text}\n````\n"
        add(address(path), content=text)

    for page in files.documentation_pages():
        page.content_string = relinked(page.content_string, f"docs/{page.src_uri}", add_linked)
    for uri, script in SCRIPTS.items():
        add(uri, abs_src_path=str(OUTPUT / "npm/node_modules" / script))
    library.run_doxygen(OUTPUT)
    for path in sorted((OUTPUT / "api").rglob("*.*")):
        add(path.relative_to(OUTPUT).as_posix(), abs_src_path=str(path))


def on_page_markdown(markdown: str, page: Page, **_: Any) -> str:
    for prefix, boost in SEARCH_BOOSTS.items():
        if page.file.src_uri.startswith(prefix):
            page.meta.setdefault("search", {})["boost"] = boost
    # In the repository, code in a table needs a backslash before a bar. MkDocs would show it.
    markdown = re.sub(r"(?m)^\|.*", lambda row: CODE.sub(lambda code: code[0].replace("\\|", "|"), row[0]), markdown)
    return f"{markdown}\n\n{library.index(OUTPUT)}" if page.file.src_uri == "reference/library.md" else markdown


def on_page_content(html: str, page: Page, **_: Any) -> str:
    """Loads Mermaid where there is a diagram. Without it, the theme would download it."""
    script = posixpath.relpath("scripts/mermaid.js", posixpath.dirname(page.url) or ".")
    return f'{html}<script src="{script}"></script>' if 'class="mermaid"' in html else html
