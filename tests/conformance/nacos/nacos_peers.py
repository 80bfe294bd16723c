# SPDX-License-Identifier: Apache-2.0
"""The two stand-ins for Nacos on loopback: the strict fake, and r-nacos, an independent server from crates.io.

    nacos_peers.py fetch      # once: cargo builds r-nacos into build/peers/rnacos, in some minutes
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
FOLDER = ROOT / "build" / "peers" / "rnacos"
VERSION = "0.8.8"
SKIPPED = 77
# Nacos's clients find the gRPC port by adding this to the HTTP port.
GRPC_OFFSET = 1000


def is_fetched() -> bool:
    installed = FOLDER / ".crates.toml"
    return installed.is_file() and f"rnacos {VERSION} " in installed.read_text(encoding="utf-8")


def require() -> None:
    if not is_fetched():
        print("skipped: r-nacos is missing; ./dev conformance nacos builds it")
        sys.exit(SKIPPED)


def rnacos_command(port: int, data: Path, password: str = "") -> list[str]:
    """`port` is from `free_port_pair(GRPC_OFFSET)`. With a password, the user "nacos" has to log in."""
    require()
    settings = {"SDK_HOST": "127.0.0.1", "HTTP_PORT": port, "HTTP_CONSOLE_PORT": 0, "HTTP_WORKERS": 1, "DATA_DIR": data,
                "RAFT_NODE_ADDR": f"127.0.0.1:{port + GRPC_OFFSET}"}
    if password:
        # Its limit of five logins a minute also counts those of processes that start together.
        settings |= {"ENABLE_OPEN_API_AUTH": "true", "INIT_ADMIN_USERNAME": "nacos", "INIT_ADMIN_PASSWORD": password,
                     "API_LOGIN_ONE_MINUTE_LIMIT": 10_000}
    return ["env", *(f"RNACOS_{name}={value}" for name, value in settings.items()), str(FOLDER / "bin" / "rnacos")]


def has_started_badly(output: str) -> bool:
    """r-nacos sometimes loses a race at its first start. It then drops all documents and refuses all logins."""
    return "panicked at" in output


def fake_command(binaries: Path, port: int, password: str = "") -> list[str]:
    return [str(binaries.resolve() / "fake-nacos"), str(port), str(port + GRPC_OFFSET), password]


def fetch() -> int:
    if is_fetched():
        return 0
    if shutil.which("cargo") is None:
        sys.exit("cannot build r-nacos: install a current Rust with cargo")
    command = ["cargo", "install", "--locked", "--debug", "--root", str(FOLDER), f"rnacos@{VERSION}"]
    return subprocess.run(command, env=os.environ | {"CARGO_PROFILE_DEV_DEBUG": "false"}, check=False).returncode


if __name__ == "__main__":
    if sys.argv[1:] != ["fetch"]:
        sys.exit(__doc__)
    sys.exit(fetch())
