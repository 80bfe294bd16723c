# SPDX-License-Identifier: Apache-2.0
"""Builds on Debian 13 with clang 22, with GCC 16, and for arm64. Debian 12 is what all other tests use.

The builds are in build/roots/NAME/build and continue where the last run ended. The core modules are optimised and
tested. The programs are built with CMake's default flags, which do not optimise, to save time.
"""

import os
import unittest

import roots
from programs import platform, request
from roots import ROOT, Root

CORE = ("base", "disk", "async", "telemetry", "resilience", "net")
JOBS = f"-j{len(os.sched_getaffinity(0))}"
CROSS_PACKAGES = ("binutils-aarch64-linux-gnu", "libc6-dev:arm64", "pkgconf:arm64", "qemu-user")
# Libraries that serve every architecture.
PORTABLE_PACKAGES = ("libcli11-dev",)


def builder(name: str) -> tuple[Root, list[str]]:
    """A root with the sources, and the packages that a build needs."""
    root = roots.cached(name, "trixie")
    root.shared[ROOT] = "/source"
    root.add_cmake()
    root.add_python()
    root.add_gcc()
    return root, [*root.run("/source/dev", "packages", "build").split(), "libnghttp2-dev"]


def build(root: Root, name: str, targets: list[str], *options: str) -> None:
    root.run("cmake", "-S", "/source", "-B", f"/build/{name}", "-GNinja", "-DSKERRY_UNITY_BUILD=ON", *options)
    root.run("ninja", "-C", f"/build/{name}", JOBS, "-k0", "--quiet", *targets)


def check_core(root: Root, toolchain: str, *options: str) -> None:
    name = f"{toolchain}-core"
    build(root, name, [f"{module}_test" for module in CORE], "-DCMAKE_BUILD_TYPE=Release",
          "-DCMAKE_CXX_FLAGS_RELEASE=-O2 -g1", *options)
    for module in CORE:
        output = root.run("ctest", "--test-dir", f"/build/{name}/skerry/{module}", JOBS, "--output-on-failure",
                          "--no-tests=error", "--tests-regex", rf"^{module}_test\.")
        print(name, module, next(line for line in output.splitlines() if "tests passed" in line), flush=True)


class Compilers(unittest.TestCase):
    def check(self, name: str, *options: str) -> None:
        root, packages = builder("builder")
        root.install(*packages)
        check_core(root, name, *options)
        build(root, name, ["skerry", "shop"], *options)
        root.run("rm", "-rf", "/tmp/data")
        with platform(root, f"/build/{name}/bin/skerry", "/source/examples/shop/skerry.yaml") as endpoints:
            order = {"user_id": "u1", "items": [{"sku": "SKU-0001", "quantity": 1}]}
            answer = request(endpoints["gateway"], "POST", "/api/orders", order)
            self.assertEqual(answer.status, 201, answer.body)

    def test_clang_22(self) -> None:
        self.check("clang", "--toolchain=/source/cmake/clang.cmake")

    def test_gcc_16(self) -> None:
        self.check("gcc", "-DCMAKE_CXX_COMPILER=g++", "-DSKERRY_WARNINGS_AS_ERRORS=ON")

    def test_arm64(self) -> None:
        root, packages = builder("cross")
        root.run("dpkg", "--add-architecture", "arm64")
        root.install(*CROSS_PACKAGES, *(f"{name}:arm64" if name.endswith("-dev") and name not in PORTABLE_PACKAGES
                                        else name for name in packages))
        libraries = root.share_tool("libstdcxx-devel_linux-aarch64=16", "libgcc-devel_linux-aarch64=16")
        (gcc,) = libraries.glob("lib/gcc/aarch64-conda-linux-gnu/16*")
        options = ("--toolchain=/source/cmake/arm64.cmake", f"-DSKERRY_ARM64_GCC={gcc}")
        check_core(root, "arm64", *options)
        build(root, "arm64", ["skerry", "hello"], *options)
        self.assertIn("--listen", root.run("qemu-aarch64", "/build/arm64/bin/hello", "--help"))
        self.assertIn("valid", root.run("qemu-aarch64", "/build/arm64/bin/skerry", "gateway", "check",
                                        "/source/examples/shop/skerry.yaml"))
