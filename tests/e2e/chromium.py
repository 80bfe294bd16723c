# SPDX-License-Identifier: Apache-2.0
"""A headless Chromium, driven over its debugging pipe: the messages of the DevTools protocol
(chromedevtools.github.io/devtools-protocol) as JSON, one after the other, each ended by a zero byte.

    with chromium.Browser(program) as browser:
        page = browser.open("http://127.0.0.1:8000/")
        page.wait_for_text("user")
        assert page.problems == []

One thread uses a browser: what it reports is read while an answer is waited for.
"""

import base64
import contextlib
import json
import os
import pathlib
import select
import shutil
import subprocess
import tempfile
import time

import running

FLAGS = ("--headless=new", "--no-sandbox", "--disable-gpu", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync", "--disable-dev-shm-usage", "--hide-scrollbars",
         "--force-color-profile=srgb", "--remote-debugging-pipe")
# Chromium reads commands from descriptor 3 and writes answers to 4, so a shell moves the two pipes there.
WITH_PIPES = ("sh", "-c", 'exec "$@" 3<&0 4>&1 </dev/null >&2', "sh")
READ_BYTES = 1 << 20
WIDTH, HEIGHT = 1360, 860
PHONE = 390, 844
KEY_CODES = {"Tab": 9, "Enter": 13, "Escape": 27, "End": 35, "Home": 36, "ArrowLeft": 37, "ArrowUp": 38,
             "ArrowRight": 39, "ArrowDown": 40}
MAX_TAB_STOPS = 100


def program():
    """The browser to use, or nothing where there is none."""
    if chosen := os.environ.get("SKERRY_CHROMIUM"):
        return shutil.which(chosen)
    # The shell is the same engine without the browser's windows, which take two thirds of the processor time.
    return shutil.which("chromium-headless-shell") or shutil.which("chromium")


class Browser:
    """Runs from entering to leaving, with a profile of its own. Its output is kept for failures."""

    def __init__(self, path):
        self._path = path
        self._received = b""
        self._last = 0
        self._answers = {}
        self._pages = {}

    def __enter__(self):
        self._folder = tempfile.TemporaryDirectory(prefix="skerry-browser-", ignore_cleanup_errors=True)
        folder = pathlib.Path(self._folder.name)
        self._process = running.Process([*WITH_PIPES, self._path, *FLAGS, f"--user-data-dir={folder / 'profile'}"],
                                        env=dict(os.environ, HOME=str(folder)), stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE)
        self._write, self._read = self._process.stdin.fileno(), self._process.stdout.fileno()
        return self

    def __exit__(self, *_):
        try:
            self.send("Browser.close")
        except (AssertionError, OSError):
            self._process.kill()
        self._process.stdin.close()
        self._process.wait()
        self._process.close()
        self._folder.cleanup()

    def send(self, method, session=None, **parameters):
        """The result of a command, as soon as it is there. What is reported until then goes to its page."""
        self._last += 1
        message = {"id": self._last, "method": method, "params": parameters}
        if session:
            message["sessionId"] = session
        data = json.dumps(message).encode() + b"\0"
        while data:
            data = data[os.write(self._write, data):]
        deadline = time.monotonic() + running.LIMIT_SECONDS
        while self._last not in self._answers:
            self._receive(method, deadline)
        answer = self._answers.pop(self._last)
        if "error" in answer:
            raise AssertionError(f"{method}: {answer['error']['message']}")
        return answer["result"]

    def _receive(self, method, deadline):
        if not select.select([self._read], [], [], max(0.0, deadline - time.monotonic()))[0]:
            raise AssertionError(f"the browser does not answer {method}:\n{self._process.output()}")
        data = os.read(self._read, READ_BYTES)
        if not data:
            raise AssertionError(f"the browser ended instead of answering {method}:\n{self._process.output()}")
        *messages, self._received = (self._received + data).split(b"\0")
        for message in map(json.loads, messages):
            if "id" in message:
                self._answers[message["id"]] = message
            elif message.get("sessionId") in self._pages:
                self._pages[message["sessionId"]].record(message["method"], message["params"])

    def open(self, url):
        target = self.send("Target.createTarget", url="about:blank")["targetId"]
        page = Page(self, self.send("Target.attachToTarget", targetId=target, flatten=True)["sessionId"])
        self._pages[page.session] = page
        page.prepare()
        page.go_to(url)
        return page


class Page:
    """One tab. `problems` has what a developer would find on its console: exceptions, errors, requests that failed."""

    def __init__(self, browser, session):
        self.session = session
        self.problems = []
        self.requested = []
        self.frames = []
        self._loads = 0
        self._browser = browser

    def _send(self, method, **parameters):
        return self._browser.send(method, self.session, **parameters)

    def prepare(self):
        for domain in ("Page", "Runtime", "Log"):
            self._send(f"{domain}.enable")
        self._send("Emulation.setDeviceMetricsOverride", width=WIDTH, height=HEIGHT, deviceScaleFactor=1, mobile=False)
        self._send("Emulation.setFocusEmulationEnabled", enabled=True)

    def record(self, method, parameters):
        if method == "Runtime.exceptionThrown":
            details = parameters["exceptionDetails"]
            self.problems.append(details.get("exception", {}).get("description", details["text"]))
        elif method == "Runtime.consoleAPICalled" and parameters["type"] in ("error", "assert"):
            self.problems.append(json.dumps(parameters["args"]))
        elif method == "Log.entryAdded" and parameters["entry"]["level"] == "error":
            entry = parameters["entry"]
            self.problems.append(f"{entry['text']} {entry.get('url', '')}")
        elif method == "Page.loadEventFired":
            self._loads += 1
        elif method == "Network.requestWillBeSent":
            self.requested.append(parameters["request"]["url"])
        elif method == "Network.webSocketCreated":
            self.requested.append(parameters["url"])
        elif method == "Network.webSocketFrameReceived":
            self.frames.append(parameters["response"]["payloadData"])

    def watch_network(self) -> None:
        """From now on, `requested` gets the URL of every request, redirect and WebSocket, and `frames` what arrives
        on the WebSockets."""
        self._send("Network.enable")

    @contextlib.contextmanager
    def loading(self):
        """Waits at the end of the block until another document has loaded, with its assets."""
        before = self._loads
        yield
        # Any command reads the events, and this one does not fail while the document is being replaced.
        self.wait_for("the next page", lambda: self._browser.send("Browser.getVersion") and self._loads > before)

    def go_to(self, url):
        answer = self._send("Page.navigate", url=url)
        if "errorText" in answer:
            raise AssertionError(f"{url}: {answer['errorText']}")

    def evaluate(self, expression):
        """The value of a JavaScript expression, as JSON can hold it."""
        answer = self._send("Runtime.evaluate", expression=expression, awaitPromise=True, returnByValue=True)
        if "exceptionDetails" in answer:
            raise AssertionError(f"{expression}: {json.dumps(answer['exceptionDetails'])}")
        return answer["result"].get("value")

    def text(self, selector="body"):
        """What is to be read in the first element that matches, empty where there is none."""
        return self.evaluate(f"document.querySelector({json.dumps(selector)})?.innerText ?? ''")

    def texts(self, selector):
        return self.evaluate(f"[...document.querySelectorAll({json.dumps(selector)})].map(e => e.innerText)")

    def wait_for(self, what, condition):
        """Gives what `condition` gives as soon as that is true; `what` says it in words, for when it never is."""
        try:
            return running.wait_until(what, condition)
        except AssertionError as vain:
            raise AssertionError(f"{vain}\nThe page says:\n{self.text()}") from None

    def wait_for_text(self, text, selector="body"):
        self.wait_for(f"'{text}' on the page", lambda: text in self.text(selector))

    def click(self, selector):
        """A press and a release of the mouse's button in the middle of the first element that matches. If the page
        moves meanwhile, the click does not reach what is there instead, and is aimed again."""
        query = f"document.querySelector({json.dumps(selector)})"
        aim = f"""(e => {{
            if (!e) return null;
            e.scrollIntoView({{block: "nearest"}});
            const r = e.getBoundingClientRect();
            const point = [r.x + r.width / 2, r.y + r.height / 2];
            const aimed = document.elementFromPoint(...point);
            const guard = window.clickGuard = new AbortController();
            addEventListener("click", event => {{
                guard.abort();
                guard.missed = event.target !== aimed && !e.contains(event.target);
                if (guard.missed) {{ event.preventDefault(); event.stopImmediatePropagation(); }}
            }}, {{capture: true, signal: guard.signal}});
            return point;
        }})({query})"""

        def hits() -> bool:
            if not (point := self.evaluate(aim)):
                return False
            for kind in ("mousePressed", "mouseReleased"):
                self._send("Input.dispatchMouseEvent", type=kind, x=point[0], y=point[1], button="left", clickCount=1)
            return not self.evaluate("window.clickGuard?.abort(), window.clickGuard?.missed")

        self.wait_for(f"a click on {selector}", hits)

    def drag(self, selector: str, start: float, end: float) -> None:
        """Drags across the first element that matches, between two shares of its width."""
        left, width, y = self.evaluate(f"""(e => {{
            e.scrollIntoView({{block: "center"}});
            const r = e.getBoundingClientRect();
            return [r.x, r.width, r.y + r.height / 2];
        }})(document.querySelector({json.dumps(selector)}))""")
        for kind, share in [("mouseMoved", start), ("mousePressed", start), ("mouseMoved", (start + end) / 2),
                            ("mouseMoved", end), ("mouseReleased", end)]:
            self._send("Input.dispatchMouseEvent", type=kind, x=left + share * width, y=y, button="left", clickCount=1)

    def choose(self, selector: str, value: str) -> None:
        """Picks an option of a select element, once it has that option."""
        self.wait_for(f"the option {value} of {selector}", lambda: self.evaluate(f"""(e => {{
            if (![...e?.options ?? []].some(option => option.value === {json.dumps(value)})) return false;
            e.value = {json.dumps(value)};
            return e.dispatchEvent(new Event("change", {{bubbles: true}}));
        }})(document.querySelector({json.dumps(selector)}))"""))

    def insert(self, text):
        """Writes into what has the focus, as a paste does."""
        self._send("Input.insertText", text=text)

    def press(self, key: str) -> None:
        event = {"key": key, "code": key, "windowsVirtualKeyCode": KEY_CODES[key]}
        self._send("Input.dispatchKeyEvent", type="keyDown", text="\r" if key == "Enter" else "", **event)
        self._send("Input.dispatchKeyEvent", type="keyUp", **event)

    def tab_to(self, selector: str) -> None:
        """Presses Tab until an element that matches has the focus."""
        self.wait_for(f"an element {selector}", lambda: self.count(selector))
        for _ in range(MAX_TAB_STOPS):
            if self.evaluate(f"document.activeElement.matches({json.dumps(selector)})"):
                return
            self.press("Tab")
        raise AssertionError(f"the Tab key does not reach {selector}")

    def count(self, selector: str) -> int:
        return int(self.evaluate(f"document.querySelectorAll({json.dumps(selector)}).length"))

    def emulate(self, *, phone: bool, dark: bool) -> None:
        width, height = PHONE if phone else (WIDTH, HEIGHT)
        self._send("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)
        self._send("Emulation.setEmulatedMedia",
                   features=[{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}])

    def close(self) -> None:
        self._send("Page.close")

    def save_screenshot(self, path, whole=False):
        """With `whole`, also of what is below the window."""
        self.evaluate("new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))")
        width, height = self.evaluate("[innerWidth, Math.min(document.documentElement.scrollHeight, 6000)]")
        area = {"clip": {"x": 0, "y": 0, "width": width, "height": height, "scale": 1}, "captureBeyondViewport": True}
        picture = self._send("Page.captureScreenshot", format="png", **(area if whole else {}))["data"]
        pathlib.Path(path).write_bytes(base64.b64decode(picture))
