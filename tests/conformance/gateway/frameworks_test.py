# SPDX-License-Identifier: Apache-2.0
"""Django, Flask, FastAPI and Vite with their default settings, as commands behind a gateway with `preserve_host`."""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.parse
import urllib.request

import running

PACKAGES = running.ROOT / "build/peers/frameworks"
VITE = running.ROOT / "web/node_modules/.bin/vite"
VARIABLES = {"PYTHONPATH": f"{PACKAGES}:{pathlib.Path(__file__).resolve().parent / 'frameworks'}",
             "DJANGO_SUPERUSER_PASSWORD": "secret"}
PYTHON = (sys.executable, "-B")


class Frameworks(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-")))
        self.browser = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                                   urllib.request.HTTPCookieProcessor())

    def serve(self, *command):
        project = self.folder / "skerry.yaml"
        project.write_text(json.dumps({
            "gateway": {"defaults": {"preserve_host": True}, "routes": [{"path_prefix": "/", "service": "web"}]},
            "services": [{"name": "web", "command": command}]}))
        self.dev = self.enterContext(running.Running(project, running.EndToEnd.binaries, environment=VARIABLES))
        self.origin = self.dev.endpoints["gateway"]

    def visit(self, path, **form):
        """The page at the end of all redirects."""
        request = urllib.request.Request(self.origin + path, urllib.parse.urlencode(form).encode() or None,
                                         {"origin": self.origin})
        try:
            with self.browser.open(request, timeout=running.LIMIT_SECONDS) as response:
                return response.read().decode()
        except urllib.error.HTTPError as error:
            self.fail(f"{error.url}: {error}\n{error.headers}{error.read()}\n{self.dev.output()}")

    def assert_links_lead_to_the_gateway(self):
        self.assertEqual(self.visit("/items"), f"{self.origin}/items/")
        self.assertEqual(self.visit("/form", name="tea"), f"{self.origin}/items/?name=tea")

    def test_flask(self):
        self.serve(*PYTHON, "-m", "flask", "--app", "apps:flask_app", "run", "--port", "${PORT}")
        self.assert_links_lead_to_the_gateway()

    def test_fastapi(self):
        self.serve(*PYTHON, "-m", "uvicorn", "apps:fastapi_app", "--port", "${PORT}")
        self.assert_links_lead_to_the_gateway()

    def test_django(self):
        for words in ("-m django startproject web .", "manage.py migrate",
                      "manage.py createsuperuser --noinput --username admin --email admin@example.com"):
            subprocess.run([*PYTHON, *words.split()], cwd=self.folder, env=os.environ | VARIABLES, check=True)
        self.serve(*PYTHON, "manage.py", "runserver", "${PORT}")
        (token,) = re.findall(r'name="csrfmiddlewaretoken" value="(\w+)"', self.visit("/admin"))
        page = self.visit("/admin/login/?next=/admin/", csrfmiddlewaretoken=token, username="admin", password="secret")
        self.assertIn("Site administration", page)

    def test_vite(self):
        (self.folder / "index.html").write_text("<h1>Tea</h1>")
        self.serve(str(VITE), "--host", "127.0.0.1", "--port", "${PORT}")
        self.assertIn("/@vite/client", self.visit("/"))
        self.assertIn("WebSocket", self.visit("/@vite/client"))


if __name__ == "__main__":
    if not PACKAGES.is_dir() or not VITE.exists():
        print("skipped: the frameworks are missing; ./dev conformance gateway fetches them")
        sys.exit(running.SKIPPED)
    running.main()
