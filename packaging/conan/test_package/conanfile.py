# SPDX-License-Identifier: Apache-2.0
"""Builds tests/install/consumer, which has a .proto file and a database, with the package."""

from conan import ConanFile
from conan.tools.build import can_run
from conan.tools.cmake import CMake, cmake_layout
from conan.tools.files import copy


class Consumer(ConanFile):
    settings = ("os", "arch", "compiler", "build_type")
    generators = ("CMakeDeps", "CMakeToolchain", "PkgConfigDeps")

    def requirements(self) -> None:
        self.requires(self.tested_reference_str)

    def layout(self) -> None:
        cmake_layout(self)

    def build(self) -> None:
        # The project writes its contract beside its sources.
        source = f"{self.build_folder}/source"
        copy(self, "*", f"{self.recipe_folder}/../../../tests/install/consumer", source)
        cmake = CMake(self)
        cmake.configure(build_script_folder=source)
        cmake.build(target="greeter_proto_contract")
        cmake.build()

    def test(self) -> None:
        if can_run(self):
            self.run("rm -f data.db* && ./consumer data.db && ./greeter --help && skerry --version", env="conanrun")
