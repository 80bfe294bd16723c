# SPDX-License-Identifier: Apache-2.0
"""From the archive to a service that answers, for a user without root on a system without a compiler."""

import shutil
import time
import unittest

import roots
from programs import CONSUMER, DEV_OPTIONS, beyond_glibc, endpoints_of, request, serving
from roots import ROOT

USER = "1000:1000"
AT_HOME = "export HOME=/home/user; cd; "
WITH_KIT = AT_HOME + "source kit/activate; "


class Kit(unittest.TestCase):
    def test_a_new_service_answers_through_the_gateway_and_runs_on_glibc_2_28(self) -> None:
        with roots.with_micromamba("trixie") as root:
            (archive,) = ROOT.glob("build/package/*.tar.gz")
            shutil.copy(archive, root.path / "tmp/skerry.tar.gz")
            start = time.monotonic()
            root.run("bash", "-ec", AT_HOME + "mkdir kit; tar xf /tmp/skerry.tar.gz -C kit --strip-components=1;"
                     "kit/bin/skerry-toolchain", user=USER)
            script = WITH_KIT + f"skerry new demo; cd demo; exec skerry dev --watch skerry.yaml {' '.join(DEV_OPTIONS)}"
            with serving(root, "bash", "-ec", script, user=USER, limit=600):
                answer = request(endpoints_of(root)["gateway"], "GET", "/hello/world")
                self.assertEqual(answer.json, {"text": "Hello, world!"})
            print(f"from the archive to the first answer: {time.monotonic() - start:.0f} s", flush=True)
            root.run("bash", "-ec", WITH_KIT + "cd demo; ninja -C build/debug -j2; build/debug/demo_test", user=USER)

            # This project has a .proto file and a database, and uses the default linker.
            shutil.copytree(CONSUMER, root.path / "tmp/consumer")
            root.run("bash", "-ec", WITH_KIT + "cp -r /tmp/consumer .; cd consumer; cmake -B build;"
                     "ninja -C build greeter_proto_contract; ninja -C build -j2", user=USER)
            with roots.old_glibc() as old:
                for program in ("demo/build/debug/demo", "consumer/build/greeter"):
                    shutil.copy(root.path / "home/user" / program, old.path / "service")
                    self.assertEqual(beyond_glibc(old.path / "service"), [])
                    self.assertIn("--listen", old.run("/service", "--help"))
