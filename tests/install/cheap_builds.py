# SPDX-License-Identifier: Apache-2.0
"""Makes the builds of outside projects in a temporary folder cheap, without a change to their CMake files."""

import shutil
from pathlib import Path


def environment(folder: Path) -> dict[str, str]:
    """For projects that lie below `folder`, as the installed package does."""
    # Copying the libraries' line tables would be much of each link.
    variables = {"LDFLAGS": "-Wl,--strip-debug"}
    if ccache := shutil.which("ccache"):
        # Paths count as relative ones, so that a run finds what earlier runs compiled from the same sources and
        # headers. Without the sloppiness, ccache distrusts headers that were just installed or generated.
        variables |= {"CMAKE_CXX_COMPILER_LAUNCHER": ccache, "CCACHE_BASEDIR": str(folder), "CCACHE_NOHASHDIR": "1",
                      "CCACHE_SLOPPINESS": "include_file_mtime,include_file_ctime"}
    return variables
