# SPDX-License-Identifier: Apache-2.0
"""skopeo and umoci read what `skerry image` writes. cluster_test.py runs such images."""

import json
import pathlib
import shutil
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "e2e"))

import running  # noqa: E402
import standalone  # noqa: E402
from pod_network import run  # noqa: E402

PROGRAM = pathlib.Path("/bin/echo").read_bytes()


class Images(standalone.Standalone):
    def setUp(self):
        super().setUp()
        (self.folder / "skerry.yaml").write_text(
            "services: [{name: a, program: /bin/echo}, {name: b, program: b}, {name: web, command: node app.js}]")
        shutil.copy("/bin/true", self.folder / "b")

    def image(self, *words):
        return subprocess.run([standalone.binary("skerry"), "image", "skerry.yaml", *words], cwd=self.folder, text=True,
                              capture_output=True, check=False, timeout=running.LIMIT_SECONDS)

    def test_other_tools_read_the_image_and_a_second_build_is_the_same(self):
        page = pathlib.Path("static", "ü" * 100, "index one.html")
        (self.folder / page).parent.mkdir(parents=True)
        (self.folder / page).write_text("hello")
        (self.folder / page).chmod(0o600)
        words = ("a", "b", "--image", "registry.example:5000/{name}:1", "--copy", "static:/srv/static")
        done = self.image(*words)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        a, b = (json.loads(run("skopeo", "inspect", f"oci-archive:{self.folder}/images/{name}.tar")) for name in "ab")
        self.assertIn(f"images/a.tar registry.example:5000/a:1 {a['Digest']}\n", done.stdout)
        self.assertEqual([x == y for x, y in zip(a["Layers"], b["Layers"], strict=True)], [True, True, True, False])
        for kind, name in (("oci", "1"), ("docker", "registry.example:5000/a:1")):
            run("skopeo", "--insecure-policy", "copy", f"{kind}-archive:images/a.tar:{name}", "oci:store:a",
                cwd=self.folder)
            run("umoci", "unpack", "--rootless", "--image", "store:a", kind, cwd=self.folder)
            root = self.folder / kind / "rootfs"
            process = json.loads(root.with_name("config.json").read_text())["process"]
            self.assertEqual((process["args"], process["user"]["uid"]), (["/usr/bin/a"], 65532))
            self.assertEqual((root / "usr/bin/a").read_bytes(), PROGRAM)
            self.assertEqual(((root / "srv" / page).read_text(), (root / "srv" / page).stat().st_mode),
                             ("hello", 0o100644))
            for path in ("usr/share/zoneinfo/Asia/Shanghai", "etc/ssl/certs/ca-certificates.crt", "usr/lib/libc.so.6"):
                self.assertTrue((root / path).is_file(), path)
        (self.folder / page).touch()
        self.assertEqual(self.image(*words).stdout, done.stdout)

    def assert_refused(self, expected, *words):
        done = self.image(*words)
        self.assertIn(done.returncode, (1, 2), words)
        self.assertIn(expected, done.stderr)
        self.assertFalse((self.folder / "images").exists())

    def test_a_program_that_would_not_run_is_refused_before_anything_is_written(self):
        amd64, arm64 = 62, 183
        for program, expected in ((b"#!/bin/sh\n", "interpreter"), (PROGRAM[:5000], "cut short"),
                                  (PROGRAM[:18] + bytes([amd64 + arm64 - PROGRAM[18]]) + PROGRAM[19:],
                                   "libraries are for"),
                                  (PROGRAM.replace(b"libc.so.6", b"libq.so.6"), "libq.so.6")):
            (self.folder / "b").write_bytes(program)
            self.assert_refused(expected, "a", "b")

    def test_wrong_arguments_are_refused(self):
        (self.folder / "loop").mkdir()
        (self.folder / "loop/again").symlink_to(".")
        (self.folder / "app").mkdir()
        (self.folder / "app/.env").write_text("KEY=1")
        for expected, words in (("is a command", "web"), ("no service", "c"), ("lower case", "a --image A"),
                                ("{name}", "a b --image x"), ("SOURCE:/PATH", "a --copy b"),
                                ("SOURCE:/PATH", "a --copy b:/etc"), ("absent", "a --copy absent:/x"),
                                ("symbolic links", "a --copy loop:/x"), ("hide", "a --copy b:/data/b"),
                                ("b/out", "a --output b/out"), ("earlier ones", "a --copy .:/app"),
                                ("deleted file", "a --copy b:/srv/.wh.b"), ("program", "a --copy b:/usr/bin/a"),
                                ("could read /srv/.env", "a --copy app:/srv")):
            self.assert_refused(expected, *words.split())


if __name__ == "__main__":
    if not (shutil.which("skopeo") and shutil.which("umoci")):
        print("skipped: skopeo or umoci is missing; ./dev conformance installs them")
        sys.exit(running.SKIPPED)
    running.main()
