#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Our ends of WebSocket with those of the npm package ws and of the Go module github.com/coder/websocket, and our
server with libcurl and with Chromium, which reads server-sent events as well.

    websocket_test.py fetch                     # once, by npm, go and pip, into build/websocket
    websocket_test.py PEER_PROGRAM ws|go|curl|browser

Ends with 77, which ctest reports as skipped, where the other end is not there.
"""

import os
import pathlib
import shutil
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parents[1] / "e2e"), str(HERE.parents[1] / "support")]
import chromium  # noqa: E402
from processes import listening  # noqa: E402

FETCHED = HERE.parents[2] / "build" / "websocket"
GO_PEER = FETCHED / "go_peer"
PYTHON_MODULES = FETCHED / "python"
SKIPPED = 77
LIMIT_SECONDS = 120

# What a page does with each address: text and bytes there and back, then the end.
CHAT = """new Promise((resolve, reject) => {
    const socket = new WebSocket(`ws://${location.host}/%s`%s);
    const sent = ['grüße', 'x'.repeat(100000), new Uint8Array(70000).fill(7)];
    const received = [];
    socket.binaryType = 'arraybuffer';
    socket.onopen = () => sent.forEach(message => socket.send(message));
    socket.onerror = () => reject(new Error('the socket failed'));
    socket.onmessage = ({data}) => {
        received.push(data);
        if (received.length === sent.length) socket.send('end');
    };
    socket.onclose = ({code, reason}) => resolve({
        same: received[0] === sent[0] && received[1] === sent[1] && new Uint8Array(received[2]).every(b => b === 7)
            && received[2].byteLength === 70000,
        protocol: socket.protocol, extensions: socket.extensions, code, reason});
})"""
# Three events for each time that the browser connects, which says by itself what it has seen.
EVENTS = """new Promise(resolve => {
    const source = new EventSource('/events');
    const received = [];
    source.addEventListener('count', ({data, lastEventId}) => {
        received.push(`${lastEventId} ${data}`);
        if (received.length < 7) return;
        source.close();
        resolve(received);
    });
})"""


def fetch():
    """What the lock files name, with its checksums; gives the exit code."""
    FETCHED.mkdir(parents=True, exist_ok=True)
    for name in ("package.json", "package-lock.json", ".npmrc"):
        shutil.copy(HERE / "ws" / name, FETCHED)
    commands = [(["npm", "ci", "--no-audit", "--no-fund"], FETCHED),
                (["go", "build", "-o", GO_PEER, "."], HERE / "go"),
                ([sys.executable, "-m", "pip", "install", "--quiet", "--upgrade", "--target", PYTHON_MODULES,
                  "-r", HERE / "curl" / "requirements.txt"], HERE)]
    return max(subprocess.run(command, cwd=folder, check=False).returncode for command, folder in commands)


def environment():
    return dict(os.environ, NODE_PATH=str(FETCHED / "node_modules"), PYTHONPATH=str(PYTHON_MODULES))


def serving(command):
    return listening([*command, "serve"], limit=LIMIT_SECONDS, env=environment())


def call(command, url):
    done = subprocess.run([*command, "call", url], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=LIMIT_SECONDS, check=False, env=environment())
    assert done.returncode == 0, f"{' '.join(map(str, command))} {url}:\n{done.stdout}"


def check_server(ours, theirs):
    with serving(ours) as port:
        call(theirs, f"ws://127.0.0.1:{port}/echo")


def check_both_ways(ours, theirs):
    check_server(ours, theirs)
    with serving(theirs) as port:
        call(ours, f"ws://127.0.0.1:{port}/")


def check_browser(ours):
    with serving(ours) as port, chromium.Browser(chromium.program()) as browser:
        page = browser.open(f"http://127.0.0.1:{port}/")
        page.wait_for_text("ready")
        for path, protocols, chosen in (("echo", ", ['echo.v1', 'echo.v2']", "echo.v2"), ("echo-by-message", "", "")):
            end = page.evaluate(CHAT % (path, protocols))
            assert "permessage-deflate" in end.pop("extensions"), end
            assert end == {"same": True, "protocol": chosen, "code": 4001, "reason": "as you wish"}, end
        expected = [f"{number} event\n{number}" for number in range(1, 8)]
        received = page.evaluate(EVENTS)
        assert received == expected, received
        assert page.problems == [], page.problems
        # A page of another origin: the same port under another name.
        page.go_to(f"http://localhost:{port}/")
        page.wait_for_text("ready")
        refused = f"""new Promise(resolve => {{
            const socket = new WebSocket('ws://127.0.0.1:{port}/echo');
            socket.onopen = () => resolve('opened');
            socket.onclose = ({{code}}) => resolve(code);
        }})"""
        assert page.evaluate(refused) == 1006


def main():
    if sys.argv[1:] == ["fetch"]:
        return fetch()
    ours, peer = [sys.argv[1]], sys.argv[2]
    there = {"ws": shutil.which("node") and (FETCHED / "node_modules" / "ws").is_dir(), "go": GO_PEER.exists(),
             "curl": (PYTHON_MODULES / "curl_cffi").is_dir(), "browser": chromium.program()}
    if not there[peer]:
        print(f"skipped: {peer} is not there: ./dev conformance http fetches what has no package")
        return SKIPPED
    if peer == "browser":
        check_browser(ours)
    elif peer == "curl":
        check_server(ours, [sys.executable, "-B", HERE / "curl" / "peer.py"])
    else:
        check_both_ways(ours, ["node", HERE / "ws" / "peer.cjs"] if peer == "ws" else [GO_PEER])
    return 0


if __name__ == "__main__":
    sys.exit(main())
