# SPDX-License-Identifier: Apache-2.0
"""Seven web applications behind the gateway, at the root and below a prefix, in Chromium.

Routes and settings are those of docs/operate/gateway/routing.md. An `unaware` application has its default settings.
"""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.parse

import chromium
import express_peer
import running

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "spring"))
import spring_peers  # noqa: E402

SITE = HERE / "frameworks"
PACKAGES = running.ROOT / "build/peers/frameworks"
VITE = running.ROOT / "web/node_modules/.bin/vite"
VARIABLES = {"PYTHONPATH": f"{PACKAGES}:{SITE}", "NODE_PATH": str(express_peer.FETCHED / "node_modules"),
             "DJANGO_SUPERUSER_PASSWORD": "secret"}
PYTHON = (sys.executable, "-B")
ROOT = {"path_prefix": "/"}
MOUNTED = {"path_prefix": "/app", "rewrite": {"prefix": "/", "mount": True}}
NOT_REWRITTEN = {"path_prefix": "/app"}
# Chromium asks every host for it, whatever the page's path.
ICON = {"path": "/favicon.ico", "respond": {"status": 204}}
GREEN, BLUE = "rgb(0, 128, 0)", "rgb(0, 0, 255)"


class Behind(unittest.TestCase):
    """A case fails if a request fails or leaves the route, or if the console shows an error."""

    # What the application's page also reports without a gateway.
    OWN_ERRORS = ()

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-")))

    def serve(self, route, *command, others=(), **service):
        """Starts the gateway, the command unless the route has a `url`, and a browser."""
        routes = [route | ({"service": "web"} if command else {}), ICON, *others]
        project = self.folder / "skerry.yaml"
        project.write_text(json.dumps({"gateway": {"routes": routes},
                                       "services": [{"name": "web", "command": command, **service}] * bool(command)}))
        dev = self.enterContext(running.Running(project, running.EndToEnd.binaries, environment=VARIABLES))
        self.origin = dev.endpoints["gateway"]
        self.prefix = route["path_prefix"].rstrip("/")
        self.browser = self.enterContext(chromium.Browser(chromium.program()))
        self.page = self.browser.open("about:blank")
        self.page.wait_for("the empty page", lambda: self.page.evaluate("document.readyState") == "complete")
        self.page.watch_network()
        self.addCleanup(self.assert_all_requests_were_good, dev)

    def assert_all_requests_were_good(self, dev):
        self.page.text()  # reads the last events
        self.assertEqual([text for text in self.page.problems if text not in self.OWN_ERRORS], [], dev.output())
        host = urllib.parse.urlsplit(self.origin).netloc
        for url in map(urllib.parse.urlsplit, self.page.requested):
            if url.scheme != "data" and url.path != ICON["path"]:
                self.assertTrue(f"{url.netloc}{url.path}/".startswith(f"{host}{self.prefix}/"), url.geturl())

    def visit(self, path):
        with self.page.loading():
            self.page.go_to(self.origin + self.prefix + path)

    def fill(self, selector, text):
        self.page.click(selector)
        self.page.insert(text)

    def submit(self, selector):
        """Presses Enter in a field, or on a button or a link."""
        self.page.evaluate(f"document.querySelector({json.dumps(selector)}).focus()")
        with self.page.loading():
            self.page.press("Enter")

    def colour(self):
        return self.page.evaluate("getComputedStyle(document.body).color")

    def assert_at(self, path):
        self.assertEqual(self.page.evaluate("location.origin + location.pathname"), self.origin + self.prefix + path)

    def assert_cookies(self, *names):
        """The browser has exactly these, and sends them to no other application of the host."""
        cookies = {(cookie["name"], cookie["path"]) for cookie in self.browser.send("Storage.getCookies")["cookies"]}
        self.assertEqual(cookies, {(name, self.prefix or "/") for name in names})


class Site:
    """The cases for the site that frameworks/apps.py describes."""

    def log_in_and_out(self, path):
        self.visit(path)
        self.assertEqual(self.colour(), GREEN, "the style sheet is missing")
        self.fill("input", "Ada")
        self.submit("input")
        self.assert_at("/account/")
        self.assertEqual(self.page.text("h1"), "Hello, Ada")
        self.assert_cookies(self.COOKIE)
        self.submit("button")
        self.assert_at("/")
        self.assert_cookies()

    def test_at_the_root(self):
        self.start(ROOT, aware=False)
        self.log_in_and_out("/generated")

    def test_below_a_prefix(self):
        self.start(MOUNTED, aware=True)
        self.log_in_and_out("/generated")

    def test_unaware_below_a_prefix(self):
        self.start(MOUNTED, aware=False)
        self.log_in_and_out("/")


class Flask(Site, Behind):
    COOKIE = "session"

    def start(self, route, aware):
        app = "apps:flask_with_proxy_fix()" if aware else "apps:flask_app"
        self.serve(route, *PYTHON, "-m", "flask", "--app", app, "run", "--port", "${PORT}")


class FastApi(Site, Behind):
    COOKIE = "session"

    def start(self, route, aware):
        flags = ["--root-path", "/app"] if aware else []
        self.serve(route, *PYTHON, "-m", "uvicorn", "apps:fastapi_app", "--port", "${PORT}", *flags)


class Express(Site, Behind):
    COOKIE = "connect.sid"

    def start(self, route, aware):
        """Express has no setting for a prefix; the page /generated reads the header itself."""
        self.serve(route, "node", "app.mjs", working_directory=str(SITE))

    def test_unaware_at_the_prefix_without_a_slash(self):
        """A browser resolves the relative links of /app against /, so it has to be sent to /app/."""
        self.start(MOUNTED, aware=False)
        self.log_in_and_out("")


class SpringBoot(Site, Behind):
    COOKIE = "JSESSIONID"

    def start(self, route, aware):
        settings = {"site.folder": SITE, "spring.mvc.static-path-pattern": "/static/**",
                    "spring.web.resources.static-locations": f"file:{SITE}/static/"}
        if aware:
            settings["server.forward-headers-strategy"] = "framework"
        self.serve(route | {"url": self.enterContext(spring_peers.Spring("peer.Site", [], settings)).url})


class Django(Behind):
    def create_project(self, settings=""):
        self.python("-m django startproject web .")
        with (self.folder / "web/settings.py").open("a") as file:
            file.write(settings)
        self.python("manage.py migrate")
        self.python("manage.py createsuperuser --noinput --username admin --email admin@example.com")

    def python(self, words):
        subprocess.run([*PYTHON, *words.split()], cwd=self.folder, env=os.environ | VARIABLES, check=True,
                       stdout=subprocess.DEVNULL)

    def use_the_admin_site(self):
        self.visit("/admin")
        self.assert_at("/admin/login/")
        self.fill("#id_username", "admin")
        self.fill("#id_password", "secret")
        self.submit("#id_password")
        self.assert_at("/admin/")
        self.assert_cookies("csrftoken", "sessionid")
        self.submit(".model-group .addlink")
        self.fill("#id_name", "Cooks")
        self.submit("#id_name")
        self.assert_at("/admin/auth/group/")
        self.assertIn("“Cooks” was added", self.page.text(".messagelist"))
        self.submit("#logout-form button")
        self.assert_cookies("csrftoken")

    def test_at_the_root(self):
        self.create_project()
        self.serve(ROOT, *PYTHON, "manage.py", "runserver", "${PORT}")
        self.use_the_admin_site()

    def test_below_a_prefix(self):
        self.create_project('FORCE_SCRIPT_NAME = "/app"\nSTATIC_URL = "/app/static/"\nSTATIC_ROOT = "static"\n')
        self.python("manage.py collectstatic")
        self.serve(MOUNTED, *PYTHON, "manage.py", "runserver", "${PORT}",
                   others=[{"path_prefix": "/app/static", "files": {"root": "static"}}])
        self.use_the_admin_site()


class Vite(Behind):
    def edit_while_the_page_is_open(self, route, *flags):
        source = shutil.copytree(SITE / "vite", self.folder / "source")
        self.serve(route, str(VITE), "--host", "127.0.0.1", "--port", "${PORT}", *flags, working_directory="source")
        self.visit("/")
        self.assertEqual((self.page.text("h1"), self.colour()), ("Tea", GREEN))
        self.page.wait_for("Vite's greeting", lambda: self.page.text() and '{"type":"connected"}' in self.page.frames)
        for name, old, new in (("main.js", "Tea", "Coffee"), ("style.css", GREEN, BLUE)):
            (source / name).write_text((source / name).read_text().replace(old, new))
        self.page.wait_for("both edits", lambda: (self.page.text("h1"), self.colour()) == ("Coffee", BLUE))
        # A reload of the whole page would open another one.
        self.assertEqual(sum(url.startswith("ws:") for url in self.page.requested), 1)

    def test_at_the_root(self):
        self.edit_while_the_page_is_open(ROOT)

    def test_below_a_prefix(self):
        self.edit_while_the_page_is_open(NOT_REWRITTEN, "--base", "/app/")


class Prometheus(Behind):
    """Debian's build has the classic page only, which loads the ES module of Popper as a plain script."""

    OWN_ERRORS = ("SyntaxError: Unexpected token 'export'",)

    def run_a_query(self, route, *flags):
        (self.folder / "prometheus.yml").touch()
        self.serve(route, "prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=series",
                   "--web.listen-address=127.0.0.1:${PORT}", *flags, health_check="http:/-/ready")
        self.visit("")
        self.assert_at("/classic/graph")
        self.fill(".expression_input", "vector(6 * 7)")
        self.page.click(".execute_btn")
        self.page.wait_for_text("42", ".console_table")
        self.submit(".nav-link[href$=alerts]")
        self.assert_at("/classic/alerts")

    def test_at_the_root(self):
        self.run_a_query(ROOT)

    def test_below_a_prefix(self):
        self.run_a_query(MOUNTED, "--web.external-url=/app", "--web.route-prefix=/")


if __name__ == "__main__":
    if not os.environ.get("SKERRY_FRAMEWORKS"):
        print("skipped: these cases take minutes; run ./dev conformance gateway, or set SKERRY_FRAMEWORKS=1")
        sys.exit(running.SKIPPED)
    if not all((chromium.program(), shutil.which("prometheus"), PACKAGES.is_dir(), VITE.exists(),
                express_peer.is_fetched())):
        print("skipped: Chromium or an application is missing; ./dev conformance gateway fetches them")
        sys.exit(running.SKIPPED)
    spring_peers.require()
    running.main()
