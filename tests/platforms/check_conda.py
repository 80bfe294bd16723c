# SPDX-License-Identifier: Apache-2.0
"""./dev in a clone of the last commit, for a user without root on a system without a compiler."""

import contextlib
import unittest

import roots
from programs import DEV_OPTIONS, endpoints_of, request, serving
from roots import ROOT, Root, run

USER = "1000:1000"
IN_CLONE = "export HOME=/home/user; cd ~/skerry; "


@contextlib.contextmanager
def clone_of_a_user():
    with roots.with_micromamba("bookworm") as root:
        run("git", "clone", ROOT, root.path / "home/user/skerry")
        root.run("chown", "-R", USER, "/home/user")
        yield root


def check_library(root: Root) -> None:
    """grpc_conformance_test links grpc++ and Abseil beside Skerry."""
    root.run("bash", "-ec", f"{IN_CLONE}./dev test --quick ^grpc_conformance_test;"
             "source build/toolchain/activate; ninja -C build/quick -j$(nproc) skerry/all;"
             "ctest --test-dir build/quick/skerry -j$(nproc) --output-on-failure --no-tests=error"
             " --exclude-regex '[.]postgres$'", user=USER)


class Conda(unittest.TestCase):
    def check(self, root: Root) -> None:
        with serving(root, "bash", "-ec", f"{IN_CLONE}exec ./dev run --quick {' '.join(DEV_OPTIONS)}", user=USER,
                     limit=3600):
            order = {"user_id": "u1", "items": [{"sku": "SKU-0001", "quantity": 1}]}
            answer = request(endpoints_of(root)["gateway"], "POST", "/api/orders", order)
            self.assertEqual(answer.status, 201, answer.body)
            self.assertIn(b"/assets/", request(endpoints_of(root)["dashboard"], "GET", "/").body)

    def test_the_shop_runs_and_the_tests_of_the_library_pass(self) -> None:
        with clone_of_a_user() as root:
            self.check(root)
            check_library(root)
