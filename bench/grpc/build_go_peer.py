# SPDX-License-Identifier: Apache-2.0
"""Builds a peer that needs a newer Go than Debian has, by default grpc-go: build_go_peer.py PROGRAM [MODULE_DIR]"""

import os
import pathlib
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "async"))
import newest_go  # noqa: E402

go, _ = newest_go.newest_go()
module = sys.argv[2] if len(sys.argv) > 2 else HERE / "peer_go"
subprocess.run([go, "build", "-o", sys.argv[1], "."], cwd=module, check=True,
               env=dict(os.environ, CGO_ENABLED="0", GOTOOLCHAIN="local"))
