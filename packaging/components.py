#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Finds what other people's code is inside the programs of a static build, for the licence file and the SBOM.

    components.py BUILD_DIRECTORY      writes THIRD_PARTY_LICENSES.txt beside the programs
"""

import dataclasses
import json
import re
import sys
import urllib.parse
from pathlib import Path

from commands import ROOT, compiler, run, source_package

LICENCE_FILE = "THIRD_PARTY_LICENSES.txt"
HEADER_ONLY_PACKAGES = ("libcli11-dev", "libtomlplusplus-dev")
# The main licence of each source package, without its version suffix. The licence file has the details.
SPDX_LICENCES = {
    "boost": "BSL-1.0", "brotli": "MIT", "cli11": "BSD-3-Clause", "fmtlib": "MIT", "jemalloc": "BSD-2-Clause",
    "gcc": "GPL-3.0-or-later WITH GCC-exception-3.1", "librdkafka": "BSD-2-Clause", "libxcrypt": "LGPL-2.1-or-later",
    "libzstd": "BSD-3-Clause", "lz4": "BSD-2-Clause", "openssl": "Apache-2.0", "postgresql": "PostgreSQL",
    "preact": "MIT", "prometheus-cpp": "MIT", "protobuf": "BSD-3-Clause", "re2": "BSD-3-Clause",
    "simdjson": "Apache-2.0", "snappy": "BSD-3-Clause", "sqlite3": "blessing", "tomlplusplus": "MIT",
    "uplot": "MIT", "yaml-cpp": "MIT", "zlib": "Zlib"}


@dataclasses.dataclass(frozen=True, order=True)
class Component:
    name: str
    version: str
    licence_file: Path = dataclasses.field(compare=False)
    purl_type: str = "deb/debian"

    def spdx(self) -> dict[str, object]:
        licence = SPDX_LICENCES.get(self.name) or SPDX_LICENCES.get(self.name.rstrip("-.0123456789"), "NOASSERTION")
        purl = f"pkg:{self.purl_type}/{self.name}@{urllib.parse.quote(self.version)}"
        return {"SPDXID": f"SPDXRef-{re.sub('[^A-Za-z0-9.]', '-', self.name)}", "name": self.name,
                "versionInfo": self.version, "downloadLocation": "NOASSERTION", "filesAnalyzed": False,
                "licenseDeclared": licence,
                "externalRefs": [{"referenceCategory": "PACKAGE-MANAGER", "referenceType": "purl",
                                  "referenceLocator": purl}]}


def of_package(package: str) -> Component:
    return Component(*source_package(package), Path("/usr/share/doc", package.split(":")[0], "copyright"))


def of_archive(archive: Path) -> Component:
    for record in archive.parent.glob("*.json"):
        built = json.loads(record.read_text(encoding="utf-8"))
        if archive.name in built["archives"]:
            return Component(built["source"], built["version"], record.with_suffix(".copyright"))
    return of_package(run("dpkg-query", "--search", archive.resolve()).split(": ")[0])


def components(build: Path) -> list[Component]:
    """Reads the link commands, so a library that is added later cannot be forgotten."""
    archives = set(re.findall(r" (/\S+\.a)\b", run("ninja", "-C", build, "-t", "commands", "programs")))
    found = {of_archive(Path(archive)) for archive in archives} | set(map(of_package, HEADER_ONLY_PACKAGES))
    # libstdc++ and libgcc. The compiler is not Debian's, but has the same licence.
    found.add(Component("gcc", run(compiler(), "-dumpfullversion").strip(), of_package("libstdc++6").licence_file,
                        "generic"))
    for name, version in json.loads((ROOT / "web/package.json").read_text(encoding="utf-8"))["dependencies"].items():
        if (licence := ROOT / "web/node_modules" / name / "LICENSE").exists():
            found.add(Component(name, version, licence, "npm"))
    return sorted(found)


def licence_text(parts: list[Component]) -> str:
    texts = {f"{part.name} {part.version}": part.licence_file.read_text(encoding="utf-8") for part in parts}
    # Debian's copyright files refer to the common licences instead of repeating them.
    for name in sorted(set(re.findall(r"/usr/share/common-licenses/([\w.-]*\w)", "".join(texts.values())))):
        if (path := Path("/usr/share/common-licenses", name)).exists():
            texts[str(path)] = path.read_text(encoding="utf-8")
    sections = (f"{'=' * 79}\n{title}\n{'=' * 79}\n\n{text}\n" for title, text in texts.items())
    return "Skerry's programs contain the following software.\n\n" + "".join(sections)


def sbom(parts: list[Component], version: str, commit: str, created: str) -> str:
    """An SPDX 2.3 document."""
    skerry = {"SPDXID": "SPDXRef-skerry", "name": "skerry", "versionInfo": version, "downloadLocation": "NOASSERTION",
              "filesAnalyzed": False, "licenseDeclared": "Apache-2.0"}
    packages = [part.spdx() for part in parts]
    links = [("SPDXRef-DOCUMENT", "DESCRIBES", "SPDXRef-skerry"),
             *(("SPDXRef-skerry", "STATIC_LINK", package["SPDXID"]) for package in packages)]
    return json.dumps({
        "spdxVersion": "SPDX-2.3", "dataLicense": "CC0-1.0", "SPDXID": "SPDXRef-DOCUMENT", "name": f"skerry-{version}",
        "documentNamespace": f"https://spdx.org/spdxdocs/skerry-{version}-{commit}",
        "creationInfo": {"created": created, "creators": [f"Tool: skerry-packaging-{version}"]},
        "packages": [skerry, *packages],
        "relationships": [{"spdxElementId": source, "relationshipType": kind, "relatedSpdxElement": target}
                          for source, kind, target in links]}, indent=1) + "\n"


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    Path(sys.argv[1], "bin", LICENCE_FILE).write_text(licence_text(components(Path(sys.argv[1]))), encoding="utf-8")
