#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Our server with the npm packages that call gRPC services by gRPC-Web and Connect, in Node and in Chromium.

    web_test.py fetch                               # once, by npm, into build/grpc-web
    web_test.py SERVER_PROGRAM PROTOC node|browser
    web_test.py SERVER_PROGRAM PROTOC gateway SKERRY   # Node's gRPC-Web, which the gateway converts to gRPC

Ends with 77, which ctest reports as skipped, where the packages, Node or Chromium are not there.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
sys.path[:0] = [str(ROOT / "tests/e2e"), str(ROOT / "tests/support")]
import chromium  # noqa: E402
from processes import Process, listening  # noqa: E402

FETCHED = ROOT / "build" / "grpc-web"
SKIPPED = 77
LIMIT_SECONDS = 120
PAGE = "<!doctype html><meta charset=utf-8><link rel=icon href='data:,'><body><script type=module src=page.js></script>"


def fetch():
    """What the lock file names, with its checksums; gives the exit code."""
    FETCHED.mkdir(parents=True, exist_ok=True)
    for name in ("package.json", "package-lock.json", ".npmrc"):
        shutil.copy(HERE / "web" / name, FETCHED)
    return subprocess.run(["npm", "ci", "--no-audit", "--no-fund"], cwd=FETCHED, check=False).returncode


def bundle(protoc, folder):
    """The programs for Node and the page, each one file with the packages and the service's descriptors in it."""
    for source in (HERE / "web").glob("*.mjs"):
        shutil.copy(source, folder)
    protos = ROOT / "skerry" / "grpc" / "testing"
    subprocess.run([protoc, f"--proto_path={protos}", f"--descriptor_set_out={folder / 'descriptors.binpb'}",
                    "--include_imports", "echo.proto"], check=True)
    for name, platform in (("node", "node"), ("page", "browser")):
        subprocess.run([FETCHED / "node_modules" / ".bin" / "esbuild", f"{name}.mjs", "--bundle", "--format=esm",
                        f"--platform={platform}", "--target=es2022", "--loader:.binpb=binary", "--log-level=warning",
                        f"--outfile={name}.js"],
                       cwd=folder, check=True, env=dict(os.environ, NODE_PATH=str(FETCHED / "node_modules")))
    (folder / "package.json").write_text('{"type": "module"}', encoding="utf-8")
    (folder / "index.html").write_text(PAGE, encoding="utf-8")


def check_browser(port):
    with chromium.Browser(chromium.program()) as browser:
        page = browser.open(f"http://127.0.0.1:{port}/files/index.html")
        page.wait_for_text("ready")
        # Its own origin, and another one: the same port under another name.
        for host in ("127.0.0.1", "localhost"):
            assert page.evaluate(f"callAll('http://{host}:{port}')") == "ok"


def check_gateway(skerry, port, folder):
    route = f"{{path_prefix: /, url: 'http://127.0.0.1:{port}', protocol: http2, grpc_web: true}}"
    (folder / "skerry.yaml").write_text(f"gateway: {{routes: [{route}]}}", encoding="utf-8")
    with Process([skerry, "gateway", str(folder / "skerry.yaml"), "--etcd", "none", "--otlp", "none", "--listen",
                  "127.0.0.1:0"], folder / "gateway.log") as gateway:
        url = gateway.wait_for(r"gateway (http://[\d.:]+),")[1]
        subprocess.run(["node", "node.js", url, "converted"], cwd=folder, check=True, timeout=LIMIT_SECONDS)


def main():
    if sys.argv[1:] == ["fetch"]:
        return fetch()
    program, protoc, client = sys.argv[1:4]
    there = chromium.program() if client == "browser" else shutil.which("node")
    if not there or not (FETCHED / "node_modules").is_dir():
        print(f"skipped: {client} or its packages are not there: ./dev conformance grpc fetches these")
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix="grpc-web-") as name:
        folder = pathlib.Path(name)
        bundle(protoc, folder)
        with listening([program, folder], limit=LIMIT_SECONDS) as port:
            if client == "browser":
                check_browser(port)
            elif client == "gateway":
                check_gateway(sys.argv[4], port, folder)
            else:
                subprocess.run(["node", "node.js", f"http://127.0.0.1:{port}"], cwd=folder, check=True,
                               timeout=LIMIT_SECONDS)
    return 0


if __name__ == "__main__":
    sys.exit(main())
